package daemon

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"example.org/classicha.git/heartbeatd/daemon/state"
)

func (p Paths) left() string     { return filepath.Join(p.State, "hb_left") }
func (p Paths) promises() string { return filepath.Join(p.State, "hb_promises") }

// keptFile orders the writes of something that the core knows of other nodes, and that its next run has to know.
type keptFile struct {
	version int        // the loop's
	mu      sync.Mutex // guards the file and written
	written int
}

// keep writes a value as JSON. The loop does not wait for it.
func (d *Daemon) keep(f *keptFile, path, what string, value any) {
	d.writeBehind(f, what, func() error {
		b, err := json.Marshal(value)
		if err != nil {
			return err
		}
		return state.WriteDurably(path, append(b, '\n'), 0o600)
	})
}

// writeBehind runs write outside of the loop, unless a later one for the same file was faster.
func (d *Daemon) writeBehind(f *keptFile, what string, write func() error) {
	f.version++
	version := f.version
	d.spawn(func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if version < f.written {
			return
		}
		f.written = version
		if err := write(); err != nil {
			d.log.Warnf("%s cannot be kept: %v", what, err)
		}
	})
}

// recall reads it back.
func recall[T any](d *Daemon, path string) (none T) {
	var value T
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &value)
	}
	if err == nil {
		return value
	}
	if !errors.Is(err, os.ErrNotExist) {
		d.log.Warnf("%s is damaged, and is not used: %v", path, err)
	}
	return none
}
