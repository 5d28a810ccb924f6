package daemon

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/redact"
)

// This file lets the next daemon know which of the groups in leftbehind.go are not whole. They have a second entry in
// the list of running groups:
//
//	unfinished KEY                  a job was starting or stopping it
//	stop-failed KEY SECONDS REASON  its stop failed at this Unix time
//
// A key contains no spaces, so an older release finds no group for these entries and ignores them.

const (
	entryUnfinished = "unfinished"
	entryStopFailed = "stop-failed"
)

// unfinished holds these entries by group key. The value is nil unless the stop has failed.
type unfinished map[string]*cluster.SavedStuck

func (u unfinished) entries() (list []string) {
	for _, key := range slices.Sorted(maps.Keys(u)) {
		if s := u[key]; s != nil {
			list = append(list, fmt.Sprintf("%s %s %d %s", entryStopFailed, key, s.Time.Unix(), s.Reason))
		} else {
			list = append(list, entryUnfinished+" "+key)
		}
	}
	return list
}

func parseUnfinished(entries []string) unfinished {
	u := unfinished{}
	for _, entry := range entries {
		switch f := strings.SplitN(entry, " ", 4); {
		case len(f) == 2 && f[0] == entryUnfinished:
			u[f[1]] = nil
		case len(f) == 4 && f[0] == entryStopFailed:
			seconds, _ := strconv.ParseInt(f[2], 10, 40) // a damaged time does not make the stop succeed
			u[f[1]] = &cluster.SavedStuck{Group: f[1], Time: time.Unix(seconds, 0), Reason: f[3]}
		}
	}
	return u
}

// reportUnstopped names the groups that a daemon which has just ended could not stop, and returns the exit code of -k.
func reportUnstopped(p Paths, stderr io.Writer) int {
	entries, _ := p.readRunning() // without the file, no group was ever started
	left := parseUnfinished(entries)
	if len(left) == 0 {
		return 0
	}
	for _, key := range slices.Sorted(maps.Keys(left)) {
		why := "heartbeat exited before the stop scripts finished"
		if stuck := left[key]; stuck != nil {
			why = stuck.Reason
		}
		_, _ = fmt.Fprintf(stderr, "ERROR: group %s could not be stopped: %s\n", redact.Word(key), why)
	}
	_, _ = fmt.Fprintln(stderr, "ERROR: heartbeat has ended, but resources may still run here while another node takes over. Stop them by hand or power this node off.")
	return exitUnstopped
}

// recallUnfinished adds to s which of its groups are not whole, after any kind of start.
func (d *Daemon) recallUnfinished(s *cluster.Saved) {
	entries, _ := d.paths.readRunning() // leftBehind reports a damaged file
	was := parseUnfinished(entries)
	for _, stuck := range s.Stuck {
		was[stuck.Group] = &stuck
	}
	s.Stuck = nil
	for _, key := range s.Groups {
		stuck, listed := was[key]
		switch {
		case stuck != nil:
			s.Stuck = append(s.Stuck, *stuck)
		case listed || slices.Contains(s.Interrupted, key):
			s.Interrupted = append(s.Interrupted, key)
		default:
			continue
		}
		d.unfinished[key] = stuck
	}
}

// forgetStopped corrects what a daemon left running in maintenance mode if /run has been emptied since. That happens at
// a boot, also of a container, where the boot ID stays the same.
func (d *Daemon) forgetStopped(left *state.Held) {
	if _, err := d.paths.readRunning(); !errors.Is(err, os.ErrNotExist) {
		return
	}
	for i := range left.Lines {
		line := &left.Lines[i]
		var g resource.Group
		for _, r := range line.Resources {
			g.Resources = append(g.Resources, resource.Resource{Word: r.Word, Script: r.Script, Args: r.Args})
		}
		if !line.Runs {
			continue
		}
		if some, _ := d.statusOf(g); !some {
			line.Runs, left.Idle = false, append(left.Idle, line.Key())
			left.Groups = slices.DeleteFunc(left.Groups, func(key string) bool { return key == line.Key() })
		}
	}
}
