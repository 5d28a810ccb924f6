package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/internal/reload"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/writer"
)

// This file finds out what an earlier incarnation of the daemon has left running.

func (p Paths) running() string { return filepath.Join(p.Run, "running") }

// saveRunning replaces the file in the background.
func (d *Daemon) saveRunning() {
	path := d.paths.running()
	b, err := json.Marshal(d.ledger.Entries())
	if err == nil {
		d.runningSaved = d.persistRunning(path, b)
	} else {
		d.log.Warnf("the list of running groups cannot be saved: %v", err)
	}
}

// readRunning reads what saveRunning has written.
func (p Paths) readRunning() (scripts.Record, error) {
	var entries []string
	b, err := writer.ReadFile(p.running())
	if err == nil {
		err = json.Unmarshal(b, &entries)
	}
	return scripts.Parse(entries), err
}

// statusOf reports whether some resource of a group runs or has no answer, and whether all of them run. The first
// resource is not enough: drbddisk is stopped if drbdd was killed too, while the file system is still mounted.
func (d *Daemon) statusOf(g state.HeldGroup) (some, all bool) {
	all = true
	for i, r := range g.Resources {
		if slices.ContainsFunc(g.Absent, func(a plan.Absent) bool { return a.Resource == i }) {
			continue
		}
		running, _, err := d.runner.Status(d.ctx, resource.Resource{Word: r.Word, Script: r.Script, Args: r.Args})
		some, all = some || running || err != nil, all && running
		if some && !all {
			break
		}
	}
	return some, all
}

// leftBehind looks for the groups of a killed daemon.
func (d *Daemon) leftBehind() (s cluster.Saved) {
	record, err := d.paths.readRunning()
	if errors.Is(err, os.ErrNotExist) {
		return s
	}
	if err != nil {
		d.log.Warnf("%s is damaged: resources started by an earlier heartbeat process may still run here", d.paths.running())
		return s
	}
	s, d.scripts.Leftovers = record.Recover(reload.Lines(d.conf), d.statusOf)
	for _, key := range s.Groups {
		d.log.Warnf("group %s is still running here: an earlier heartbeat process was killed", d.names.Label(key))
	}
	return s
}

// resumeGroups takes over what the previous incarnation has handed over.
func (d *Daemon) resumeGroups(h state.Held) (s cluster.Saved) {
	lines := reload.Lines(d.conf)
	if len(h.Lines) == 0 { // An earlier release has saved only the keys.
		for _, key := range h.Groups {
			if !slices.ContainsFunc(lines, func(l plan.Line) bool { return l.Key() == key }) {
				d.log.Warnf("group %s is running here but is no longer in haresources: heartbeat will not stop it, so stop it by hand", key)
			}
		}
	}
	record, _ := d.paths.readRunning() // Without it, all groups count as whole.
	record.Mark(&h)
	s, d.scripts.Leftovers = reload.Resume(h, lines)
	return s
}

// heldBy returns what the next incarnation must know.
func (d *Daemon) heldBy(s cluster.Saved) state.Held {
	return reload.Save(reload.Lines(d.conf), s, d.scripts.Leftovers)
}

// startedGroups returns the started resources of the groups that run, by the index of the group.
func (d *Daemon) startedGroups(s cluster.Saved) map[int]resource.Group {
	groups := map[int]resource.Group{}
	for i, line := range s.Lines {
		var absent []cluster.ResourceAt
		for _, a := range line.Absent {
			absent = append(absent, cluster.ResourceAt{Group: i, Resource: a.Resource})
		}
		if line.Runs {
			groups[i], _ = d.scripts.Present(i, absent)
		}
	}
	return groups
}

// reportUnstopped names the groups that a daemon which has just ended could not stop, and returns the exit code of -k.
func reportUnstopped(p Paths, stderr io.Writer) int {
	record, _ := p.readRunning() // without the file, no group was ever started
	left := record.Unfinished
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

// forgetStopped corrects what a daemon left running in maintenance mode if /run has been emptied since. That happens at
// a boot, also of a container, where the boot ID stays the same.
func (d *Daemon) forgetStopped(left *state.Held) {
	if _, err := d.paths.readRunning(); !errors.Is(err, os.ErrNotExist) {
		return
	}
	for i := range left.Lines {
		line := &left.Lines[i]
		if !line.Runs {
			continue
		}
		if some, _ := d.statusOf(*line); !some {
			line.Runs, left.Idle = false, append(left.Idle, line.Key())
			left.Groups = slices.DeleteFunc(left.Groups, func(key string) bool { return key == line.Key() })
		}
	}
}
