package probe

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/internal/proc"
)

// This file tells the process of a service from another one that was given its PID later.

// identity describes a process and the PID file that names it.
type identity struct {
	pid     int
	name    string        // of its program
	started time.Duration // since boot; 0 if /proc does not say
	written time.Time     // modification time of the PID file
}

const (
	// clockTick is the unit of times in /proc (USER_HZ).
	clockTick = 10 * time.Millisecond
	// fileTimeSlack allows for file systems that store whole seconds.
	fileTimeSlack = 1100 * time.Millisecond
)

func identify(pid int, written time.Time) identity {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	id := identity{pid: pid, written: written}
	id.name, id.started = parseStat(string(stat))
	return id
}

// parseStat returns fields 2 and 22 of /proc/PID/stat (proc(5)). The name may contain spaces and parentheses.
func parseStat(stat string) (name string, started time.Duration) {
	const startField = 22 - 3 // among those after the name
	open, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')')
	fields := strings.Fields(stat[end+1:])
	if open < 0 || end < open || len(fields) <= startField {
		return "", 0
	}
	ticks, _ := strconv.ParseUint(fields[startField], 10, 39)
	return stat[open+1 : end], time.Duration(ticks) * clockTick
}

// youngerThanFile reports that the process began after its PID file was written. A step of the clock can look the same.
func (id identity) youngerThanFile() bool {
	age := proc.Uptime() - id.started
	return time.Since(id.written) > age+fileTimeSlack
}

// confirm decides whether the living process id is the service, and remembers it if so.
func (p *Prober) confirm(ctx context.Context, q Question, id identity) Result {
	h := p.history(q.Turn)
	known, file := h.service, q.Check.Target
	switch {
	case id.started == 0:
		return Result{} // it has just ended, which is noticed at once, or /proc is not there to say more
	case id.pid == known.pid && id.started == known.started:
	case id.pid == known.pid && id.written.Equal(known.written):
		// The script is not asked: most scripts would be misled by the same PID.
		return bad("process %d of %s has ended, and its PID now belongs to %s", id.pid, file, id.name)
	case id.youngerThanFile():
		if works(p.statusOnly(ctx, q)) {
			return unknown("process %d (%s) is younger than %s; if it is the service, touch that file", id.pid, id.name, file)
		}
		return bad("%s is stale: process %d (%s) started after the file was written", file, id.pid, id.name)
	case known.pid != 0 && id.name != known.name:
		if r := p.statusOnly(ctx, q); r.Answer == monitor.Bad {
			return r
		}
	}
	h.service = id
	return Result{}
}
