package proc

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// User returns the real user ID of a process, or -1 if the process is not visible. A user can choose the name of a
// process, but not this.
func User(pid int) int {
	if ids := statusNumbers(pid, "Uid:"); len(ids) > 0 {
		return ids[0]
	}
	return -1
}

// Groups returns all group IDs of a process.
func Groups(pid int) []int {
	return append(statusNumbers(pid, "Gid:"), statusNumbers(pid, "Groups:")...)
}

func statusNumbers(pid int, field string) (numbers []int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, line, _ := strings.Cut(string(status), "\n"+field)
	line, _, _ = strings.Cut(line, "\n")
	for word := range strings.FieldsSeq(line) {
		if n, err := strconv.Atoi(word); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
