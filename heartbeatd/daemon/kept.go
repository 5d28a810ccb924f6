package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/fencer"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
)

func (p Paths) left() string     { return filepath.Join(p.State, "hb_left") }
func (p Paths) promises() string { return filepath.Join(p.State, "hb_promises") }

// reserveState preallocates the state files, so that they can be written when the disk has filled up.
func (d *Daemon) reserveState() {
	p := d.paths
	writer.Reserve(
		state.SmallFile(p.mind()), state.SmallFile(p.lines()), state.SmallFile(p.peers()), p.counter(),
		state.JSONFile(p.left()), state.JSONFile(p.promises()), state.JSONFile(p.maintenance()),
		state.JSONFile(filepath.Join(p.State, fencer.FileName)), d.runningFile(p.running()),
	)
}

// runningFile is the list of the groups that may run, with room for all groups and a failed stop of each.
func (d *Daemon) runningFile(path string) durable.File {
	const perGroup = 1 << 10
	f := state.JSONFile(path)
	f.Size = max(f.Size, perGroup*len(d.groups))
	return f
}

// runningWait is how long a job waits for that list to be written before it runs its scripts.
const runningWait = time.Second

// persistRunning writes that list. The channel is closed when the write has ended or runningWait has passed.
func (d *Daemon) persistRunning(path string, list []byte) <-chan struct{} {
	result, over := writer.Keep(writer.Request{Op: writer.OpWrite, File: d.runningFile(path), Data: append(list, '\n')}), make(chan struct{})
	d.spawn(func() {
		defer close(over)
		select {
		case err := <-result:
			if err != nil && !errors.Is(err, writer.ErrReplaced) {
				d.often.Log(path, hlog.Warn, "the list of running groups cannot be saved: "+err.Error())
			}
		case <-time.After(runningWait):
		}
	})
	return over
}

// keep writes a value as JSON, as persist does.
func (d *Daemon) keep(path, what string, value any) {
	b, err := json.Marshal(value)
	if err != nil {
		d.log.Errorf("%s cannot be encoded: %v", what, err)
		return
	}
	d.persist(state.JSONFile(path), what, append(b, '\n'))
}

// persist writes a state file in the background. If the disk is sick, the content stays in memory, also across a restart
// in place, and is written when the disk has recovered.
func (d *Daemon) persist(f durable.File, what string, data []byte) {
	d.logUnsaved(what, writer.Keep(writer.Request{Op: writer.OpWrite, File: f, Data: data}))
}

// store writes a state file for the core, and posts the outcome. The daemon's end does not wait for the outcome: during a
// reload, a node that is silent for the writer's timeout would have to stop its groups (no_quorum stop).
func (d *Daemon) store(f durable.File, data []byte, level hlog.Level, outcome func(ok bool) cluster.Event) {
	d.spawn(func() {
		ctx, cancel := context.WithTimeout(d.ctx, writer.Timeout)
		defer cancel()
		err := writer.Do(ctx, writer.Request{Op: writer.OpWrite, File: f, Data: data})
		if d.ctx.Err() != nil {
			return
		}
		if err != nil {
			d.often.Log(f.Path, level, err.Error())
		}
		d.post(outcome(err == nil))
	})
}

// discard removes a state file in the same way as persist writes one.
func (d *Daemon) discard(f durable.File) {
	d.logUnsaved("the removal of "+f.Path, writer.Keep(writer.Request{Op: writer.OpRemove, File: f}))
}

func (d *Daemon) logUnsaved(what string, result <-chan error) {
	d.spawn(func() {
		select {
		case err := <-result:
			if err != nil && !errors.Is(err, writer.ErrReplaced) {
				d.often.Log(what, hlog.Warn, what+" cannot be saved: "+err.Error())
			}
		case <-d.done:
		}
	})
}

// recall reads back what keep has written.
func recall[T any](d *Daemon, path string) (none T) {
	var value T
	b, err := writer.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &value)
	}
	if err == nil {
		return value
	}
	if !errors.Is(err, os.ErrNotExist) {
		d.log.Warnf("%s is damaged and is ignored: %v", path, err)
	}
	return none
}
