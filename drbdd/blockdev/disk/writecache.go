package disk

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// WriteThrough reports whether the disk is a block device for which the kernel knows of no volatile write cache. The
// kernel then drops flushes and ignores FUA. For a file it is false, because its file system has work to do for both.
func (d *Disk) WriteThrough() bool {
	var st unix.Stat_t
	if !d.block || unix.Fstat(d.fd, &st) != nil {
		return false
	}
	for _, queue := range []string{"queue", "../queue"} { // a partition has its disk's queue
		mode, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/%s/write_cache", unix.Major(st.Rdev), unix.Minor(st.Rdev), queue))
		if err == nil {
			return strings.TrimSpace(string(mode)) == "write through"
		}
	}
	return false
}
