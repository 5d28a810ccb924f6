package freezer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"example.org/classicha.git/internal/proc"
)

// thawed reports whether the target is a cgroup whose processes may run. cgroup.events cannot show that: it has
// "frozen 0" for as long as one process is blocked on the mirror.
func (t Target) thawed() bool {
	text, err := os.ReadFile(filepath.Join(string(t), freezeFile))
	return err == nil && strings.TrimSpace(string(text)) != "1"
}

// CheckContained fails if one of the main processes, or a child of a process in the cgroups, runs outside the cgroups.
func (h Host) CheckContained(cgroups []Target, mainPIDs []int) error {
	inside, related := map[int]bool{}, slices.Clone(mainPIDs)
	for _, t := range cgroups {
		for _, pid := range t.Processes() {
			inside[pid], related = true, append(related, children(pid)...)
		}
	}
	for _, pid := range related {
		if inside[pid] {
			continue
		}
		// The lists of the cgroups lack a process that has just begun, or that is exiting.
		_, name, _ := strings.Cut("\n"+procFile(pid, "cgroup"), "\n0::")
		name, _, _ = strings.Cut(name, "\n")
		contains := func(t Target) bool { return strings.HasPrefix(filepath.Join(h.Cgroups, name)+"/", string(t)+"/") }
		if !slices.ContainsFunc(cgroups, contains) && alive(pid) {
			return fmt.Errorf("process %d (%s) has left the cgroup of its service for %s, and %w", pid, strings.TrimSpace(procFile(pid, "comm")), name, ErrEscaped)
		}
	}
	return nil
}

// ErrEscaped is a result of CheckContained.
var ErrEscaped = errors.New("cannot be frozen")

// KillTree kills processes and all their descendants, in whatever cgroup. Each is stopped first, so that it starts no other.
func KillTree(pids []int) {
	var all []int
	for queue := slices.Clone(pids); len(queue) > 0; queue = queue[1:] {
		if pid := queue[0]; pid > 1 && !slices.Contains(all, pid) {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // It may have ended.
			all, queue = append(all, pid), append(queue, children(pid)...)
		}
	}
	for _, pid := range all {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

func children(pid int) (pids []int) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // The process may have ended.
	for _, thread := range threads {
		pids = append(pids, parsePIDs(procFile(pid, "task/"+thread.Name()+"/children"))...)
	}
	return pids
}

func parsePIDs(text string) (pids []int) {
	for word := range strings.FieldsSeq(text) {
		if pid, _ := strconv.Atoi(word); pid > 0 {
			pids = append(pids, pid)
		}
	}
	return pids
}

func alive(pid int) bool {
	state, _ := proc.Stat(pid)
	return state != "" && state != "Z" && state != "X"
}
