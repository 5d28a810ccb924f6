package freezer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// SessionsUsing returns the login sessions in which a process uses one of the directories. su, sudo and runuser move a
// daemon from the cgroup of its service to such a session. A session with a terminal is an operator's, and is left out.
func (h Host) SessionsUsing(dirs []string) (sessions []Target) {
	if h.Cgroups == "" {
		return nil
	}
	scopes, _ := filepath.Glob(filepath.Join(h.Cgroups, "user.slice/user-*.slice/session-*.scope")) // The pattern is valid.
	for _, scope := range scopes {
		pids := Target(scope).Processes()
		if !slices.ContainsFunc(pids, hasTerminal) && !slices.Contains(pids, os.Getpid()) && slices.ContainsFunc(pids, func(pid int) bool { return uses(pid, dirs) }) {
			sessions = append(sessions, Target(scope))
		}
	}
	return sessions
}

func hasTerminal(pid int) bool {
	stat := procFile(pid, "stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:]) // These are the state, the parent, the group, the session and the terminal.
	return len(fields) > 4 && fields[4] != "0"
}

// uses reads only links, because a stat of their targets would wait for a suspended mirror.
func uses(pid int, dirs []string) bool {
	links := []string{"cwd", "exe"}
	descriptors, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid)) // The process may have ended.
	for _, fd := range descriptors {
		links = append(links, "fd/"+fd.Name())
	}
	return slices.ContainsFunc(links, func(link string) bool {
		file, _ := os.Readlink(fmt.Sprintf("/proc/%d/%s", pid, link))
		return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(file+"/", dir+"/") })
	})
}
