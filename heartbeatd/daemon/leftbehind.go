package daemon

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/wording"
	"example.org/classicha.git/internal/writer"
)

// A daemon that is killed leaves its resources running. The next one on the same boot
// must know of them, or another node would be told that this one holds nothing and start
// them a second time. So the groups that may run are kept in a file below /run, which is
// empty after a boot, written before the first script of a job starts.

func (p Paths) running() string { return filepath.Join(p.Run, "running") }

// jobBegins notes that the groups of a job may run from now on, and are not whole until it has ended.
func (d *Daemon) jobBegins(a cluster.Run) {
	d.lastRun = a
	if a.Kind == cluster.Restore {
		return
	}
	for _, i := range a.Groups {
		key := d.groups[i].Key()
		if a.Kind == cluster.Acquire && !slices.Contains(d.mayRun, key) {
			d.mayRun = append(d.mayRun, key)
		}
		d.unfinished[key] = nil
	}
	d.saveRunning()
}

// jobEnded forgets the groups that surely do not run, and notes the stops that have failed.
func (d *Daemon) jobEnded(ev cluster.JobDone) {
	kind := d.lastRun.Kind
	if ev.Job != d.lastRun.Job || kind == cluster.Restore {
		return
	}
	for _, i := range d.lastRun.Groups {
		key, failed := d.groups[i].Key(), slices.Contains(ev.Failed, i)
		delete(d.unfinished, key)
		switch {
		case kind == cluster.Release && failed, slices.Contains(ev.Stuck, i):
			d.unfinished[key] = &cluster.SavedStuck{Group: key, Time: time.Now(), Reason: d.secrets.Output(wording.OneLine(ev.Reason))}
			if !slices.Contains(d.mayRun, key) {
				d.mayRun = append(d.mayRun, key)
			}
		case kind == cluster.Acquire && failed, kind == cluster.Release:
			d.mayRun = slices.DeleteFunc(d.mayRun, func(k string) bool { return k == key })
		}
	}
	d.saveRunning()
}

// saveRunning replaces the file in the background.
func (d *Daemon) saveRunning() {
	path := d.paths.running()
	b, err := json.Marshal(slices.Concat(d.mayRun, d.unfinished.entries()))
	if err == nil {
		d.runningSaved = d.persistRunning(path, b)
	} else {
		d.log.Warnf("the list of running groups cannot be saved: %v", err)
	}
}

// readRunning reads what saveRunning has written.
func (p Paths) readRunning() (entries []string, err error) {
	b, err := writer.ReadFile(p.running())
	if err == nil {
		err = json.Unmarshal(b, &entries)
	}
	return entries, err
}

// statusOf reports whether some resource of a group runs or has no answer, and whether all of them run. The first
// resource is not enough: drbddisk is stopped if drbdd was killed too, while the file system is still mounted.
func (d *Daemon) statusOf(g resource.Group) (some, all bool) {
	all = true
	for _, r := range g.Resources {
		running, _, err := d.runner.Status(d.ctx, r)
		some, all = some || running || err != nil, all && running
		if some && !all {
			break
		}
	}
	return some, all
}

// leftBehind looks for groups of a killed daemon: those of the list of which a resource says
// that it runs.
func (d *Daemon) leftBehind() cluster.Saved {
	var saved cluster.Saved
	keys, err := d.paths.readRunning()
	if errors.Is(err, os.ErrNotExist) || d.runner == nil {
		return saved
	}
	if err != nil {
		d.log.Warnf("%s is damaged: resources started by an earlier heartbeat process may still run here", d.paths.running())
		return saved
	}
	for _, g := range d.groups {
		if !slices.Contains(keys, g.Key()) {
			continue
		}
		some, all := d.statusOf(g)
		if !some {
			continue
		}
		d.log.Warnf("group %s is still running here: an earlier heartbeat process was killed", d.names.Label(g.Key()))
		saved.Groups, saved.Found = append(saved.Groups, g.Key()), true
		if !all {
			saved.Interrupted = append(saved.Interrupted, g.Key())
		}
	}
	d.mayRun = slices.Clone(saved.Groups)
	return saved
}
