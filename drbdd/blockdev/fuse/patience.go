package fuse

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
)

// patience takes the limits for requests to FUSE that the administrator has set (fs.fuse, in seconds, 0: none) and
// returns what to ask for: the longest time there is, where a default would be shorter. I/O may be frozen for as
// long as a peer cannot be fenced. warning says what is left of the limit.
func patience(byDefault, most uint64) (ask uint16, warning string) {
	limit := most
	if byDefault != 0 {
		ask = math.MaxUint16
		if limit == 0 || limit > math.MaxUint16 {
			limit = math.MaxUint16
		}
	}
	if limit == 0 {
		return ask, ""
	}
	return ask, fmt.Sprintf("the kernel's FUSE request timeout makes this device fail if I/O waits for more than %d s, including frozen I/O. "+
		"To disable the timeout, run sysctl fs.fuse.default_request_timeout=0 fs.fuse.max_request_timeout=0 before the node is promoted", limit)
}

// readLimit is a setting of fs.fuse, 0 where the kernel has none.
func readLimit(name string) uint64 {
	b, err := os.ReadFile("/proc/sys/fs/fuse/" + name)
	if err != nil {
		return 0
	}
	n, err := strconv.ParseUint(strings.TrimSpace(string(b)), 10, 64)
	if err != nil {
		return 0
	}
	return n
}
