package probe

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file recognizes faults of a check's own surroundings. They make the health of the service unknown: a restart
// would interrupt a service that may work, and would probably fail for the same reason.

const systemctlHangs = "systemctl does not answer"

// ownFaults matches what shells, the loader and common tools print when they cannot do their own work. The patterns
// are narrow because a check may also quote the service, and "cannot fork" from a database is a real failure.
var ownFaults = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(strings.Join([]string{
		`^\S+: (line \d+: |\d+: )?(Cannot fork|fork: |Pipe call failed|pipe error|cannot make pipe|Out of (memory|space)|x[mr]e?alloc: )`,
		`^\S+: (line )?\d+: .*: (not found|command not found|Too many open files( in system)?|Cannot allocate memory)$`,
		`^\S*(env|timeout|sudo): .*: (No such file or directory|command not found)$`,
		`^\S+: error while loading shared libraries: `,
		`^\S+: memory exhausted$`,
		`^(\S+: (line )?\d+: cannot create temp file|mktemp: failed to create)`,
		`^Failed to (connect to (system scope )?bus|get D-Bus connection|get properties|retrieve unit state)`,
		`^(curl: \(6\) |wget: unable to resolve host address|check_\w+: Invalid hostname/address)`,
		`^(\S+: .*)?(Temporary failure in name resolution|Name or service not known)$`,
	}, "|"))
})

// writeFaults matches the report of a failed write. Dash calls each one an I/O error.
var writeFaults = regexp.MustCompile(`No space left on device|: I/O error$|^curl: \(23\) `)

// blame turns the failure r into unknown if the check failed for a reason of its own.
func (p *Prober) blame(h *history, o outcome, r Result) Result {
	switch {
	case works(r):
		h.noise = noiseOf(o)
	case r.Answer != monitor.Bad:
	case o.outOfMemory:
		return unknown("the kernel killed the check, because memory ran out")
	default:
		if fault := p.complaint(h.noise.without(o.lines())); fault != "" {
			return unknown("the check cannot be carried out: %s", fault)
		}
	}
	return r
}

// complaint returns the first line in which a check reports a fault of its surroundings, or "".
func (p *Prober) complaint(lines []string) string {
	for _, l := range lines {
		if ownFaults().MatchString(l) {
			return l
		}
		if writeFaults.MatchString(l) {
			if i := slices.IndexFunc(p.scratch, p.isFull); i >= 0 {
				return p.scratch[i] + " is full: " + l
			}
		}
	}
	return ""
}

func isFull(dir string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(dir, &fs) == nil && (fs.Blocks > 0 && fs.Bavail == 0 || fs.Files > 0 && fs.Ffree == 0)
}

// oomKills is the kernel's count of processes that it has killed for lack of memory, as text. It is "" if unknown.
func oomKills() string {
	b, _ := os.ReadFile("/proc/vmstat")
	_, rest, _ := strings.Cut(string(b), "\noom_kill ")
	count, _, _ := strings.Cut(rest, "\n")
	return count
}

// runsSystemctl reports whether a process, or a descendant up to depth levels below it, is systemctl.
func runsSystemctl(pid, depth int) bool {
	if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(name) == "systemctl\n" {
		return true
	}
	return depth > 0 && slices.ContainsFunc(children(pid), func(word string) bool {
		child, err := strconv.Atoi(word)
		return err == nil && runsSystemctl(child, depth-1)
	})
}

func children(pid int) []string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))
	return strings.Fields(string(text))
}
