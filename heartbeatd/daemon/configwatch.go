package daemon

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/fsnotify/fsnotify"
)

// This file tells the daemon that configuration files changed, once they
// are quiet. It watches the directory, since a watch on a file is lost when an
// editor or a package manager replaces it by rename.

// configQuiet is how long nothing must happen before a change is reported:
// editors write, rename and change modes in several steps.
const configQuiet = 200 * time.Millisecond

// configNames are the files of /etc/ha.d that the daemon reads.
var configNames = []string{"ha.cf", "haresources", "authkeys", "haext.cf"}

// dirWatcher watches one directory with one goroutine.
type dirWatcher struct {
	w    *fsnotify.Watcher
	done chan struct{}
}

// watchDir watches dir and calls changed with the sorted names, out of names, of the
// files that were written, created, removed or renamed since the last call; a mere
// change of access time or mode is no change, but for authkeys, whose mode
// matters. changed is called from the watcher's goroutine; errors of the
// kernel's queue go to failed (may be nil): events were lost, so all names are reported.
func watchDir(dir string, names []string, quiet time.Duration, changed func([]string), failed func(error)) (*dirWatcher, error) {
	fw, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, fmt.Errorf("watch %s: %w", dir, err)
	}
	if err := fw.Add(dir); err != nil {
		fw.Close()
		return nil, fmt.Errorf("watch %s: %w", dir, err)
	}
	w := &dirWatcher{w: fw, done: make(chan struct{})}
	go w.run(slices.Clone(names), quiet, changed, failed)
	return w, nil
}

// Close ends the goroutine; changed is not called after it returns.
func (w *dirWatcher) Close() error {
	err := w.w.Close()
	<-w.done
	return err
}

func (w *dirWatcher) run(names []string, quiet time.Duration, changed func([]string), failed func(error)) {
	defer close(w.done)
	pending := map[string]bool{}
	timer := time.NewTimer(quiet)
	defer timer.Stop()
	timer.Stop()
	errs := w.w.Errors
	for {
		select {
		case ev, ok := <-w.w.Events:
			if !ok {
				return
			}
			name := filepath.Base(ev.Name)
			if !slices.Contains(names, name) || (ev.Op == fsnotify.Chmod && name != "authkeys") {
				continue
			}
			pending[name] = true
			timer.Reset(quiet)
		case err, ok := <-errs:
			if !ok {
				errs = nil
				continue
			}
			if failed != nil {
				failed(err)
			}
			for _, n := range names {
				pending[n] = true
			}
			timer.Reset(quiet)
		case <-timer.C:
			list := slices.Sorted(maps.Keys(pending))
			clear(pending)
			changed(list)
		}
	}
}
