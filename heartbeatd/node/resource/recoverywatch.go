package resource

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/proc"
)

// This file tells a crash recovery that makes progress from one that hangs. Progress is any I/O of the processes
// that do the work. The package reads only /proc, so it works while the service accepts no connections.

// RecoverySample is the state of a recovery at one time. Without workers there is none.
type RecoverySample struct {
	IO   map[int]string // These are the I/O counters of each worker, by PID.
	Busy bool           // A worker is running or waits for the disk, as in a long fsync.
}

// SampleRecovery finds the recovery of a service in the cgroups of units, or anywhere if there are no units. starting says that
// systemd waits for the server to become ready.
func SampleRecovery(service *services.Service, units []string, starting bool) RecoverySample {
	rule := service.Recovery
	if rule.Sign == "" && !starting {
		return RecoverySample{}
	}
	var candidates []int
	recovers, replica := map[int]bool{}, map[int]bool{} // The parent of a process stands for its server.
	sign, workers, unless := regexp.MustCompile(rule.Sign), regexp.MustCompile(rule.Workers), regexp.MustCompile(rule.Unless)
	for _, pid := range Processes(service.Process, units) {
		title := readProcFile(pid, "cmdline")
		_, server := proc.Stat(pid)
		replica[server] = replica[server] || rule.Unless != "" && unless.MatchString(title)
		if workers.MatchString(title) {
			candidates, recovers[server] = append(candidates, pid), recovers[server] || sign.MatchString(title)
		}
	}
	s := RecoverySample{IO: map[int]string{}}
	for _, pid := range candidates {
		if state, server := proc.Stat(pid); recovers[server] && !replica[server] {
			s.IO[pid], s.Busy = readProcFile(pid, "io"), s.Busy || state == "R" || state == "D"
		}
	}
	return s
}

// HasProcess reports whether any process runs in the cgroups of units.
func HasProcess(units []string) bool { return len(Processes(".*", units)) > 0 }

// Processes returns those whose name matches a regular expression, in the cgroups of units, or anywhere if there are no units.
func Processes(name string, units []string) (pids []int) {
	named := regexp.MustCompile("^(" + name + ")\n")
	entries, _ := os.ReadDir("/proc") // Without /proc, no recovery is seen.
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		inUnit := func(unit string) bool { return strings.Contains(readProcFile(pid, "cgroup"), "/"+unit) }
		if err == nil && named.MatchString(readProcFile(pid, "comm")) && (len(units) == 0 || slices.ContainsFunc(units, inUnit)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// readProcFile returns "" if the process has ended.
func readProcFile(pid int, file string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	return string(text)
}

// RecoveryWatch follows a recovery through its samples.
type RecoveryWatch struct {
	last     RecoverySample
	at       time.Time // This is the time of the last sample.
	Progress time.Time // This is when the recovery was first seen, or last did I/O.
}

// Add takes a sample, and reports whether it shows a recovery. One whose workers have all been replaced does not count,
// so that a service that crashes in each recovery does not seem to make progress.
func (w *RecoveryWatch) Add(now time.Time, s RecoverySample) bool {
	w.at = now
	if len(s.IO) == 0 {
		return false
	}
	same := w.last.IO == nil
	for pid := range s.IO {
		_, known := w.last.IO[pid]
		same = same || known
	}
	if same && !maps.Equal(s.IO, w.last.IO) {
		w.Progress = now
	}
	w.last = s
	return same
}

// Stalled reports whether there had been no progress for limit at the last sample.
func (w *RecoveryWatch) Stalled(limit time.Duration) bool { return w.at.Sub(w.Progress) > limit }
