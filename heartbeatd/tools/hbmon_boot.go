package tools

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// bootWait explains that heartbeat has not started because DRBD's boot script waits for the peer. It returns "" if no
// such process is in proc, which is /proc.
func bootWait(proc fs.FS) string {
	names, _ := fs.Glob(proc, "[0-9]*/comm")
	for _, name := range names {
		// The command line of another process may be unreadable while that process waits for a disk.
		if comm, _ := fs.ReadFile(proc, name); !strings.HasPrefix(string(comm), "drbdadm") {
			continue
		}
		pid := path.Dir(name)
		if args, _ := fs.ReadFile(proc, pid+"/cmdline"); slices.Contains(strings.Split(string(args), "\x00"), "wait-con-int") {
			return fmt.Sprintf("heartbeat has not started, because DRBD is waiting for the peer, which may have newer data; start the peer, "+
				`or accept the loss of its last writes: make sure that it is off, and run "drbdadm primary --force all" and "kill %s"`, pid)
		}
	}
	return ""
}
