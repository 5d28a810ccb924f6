package evidence

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/internal/proc"
)

// This file collects the files that the services write and close between two observations.

const (
	// closesLease ends the watch when the observations have ended, as after a switchover.
	closesLease = 5 * time.Minute
	maxCloses   = 64
)

// closeWatch is the child of one group, and what it has reported since the last observation.
type closeWatch struct {
	cgroups [][]string
	lease   *time.Timer
	stop    context.CancelFunc

	mu    sync.Mutex
	files map[int][]string // by service
}

// Strays has the files that each service has written outside its mirror and closed. Nothing shows them a second time, so
// they must outlast a reload. It is safe for concurrent use.
type Strays struct {
	mu        sync.Mutex
	byService map[string][]string
}

// Set replaces the files of a service.
func (s *Strays) Set(service string, files []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byService == nil {
		s.byService = map[string][]string{}
	}
	if s.byService[service] = files; len(files) == 0 {
		delete(s.byService, service)
	}
}

// All returns a copy, by service.
func (s *Strays) All() map[string][]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.byService)
}

// renewWatch keeps the watch running.
func (h *Host) renewWatch(w *closeWatch, list []writes.Service) {
	var cgroups [][]string
	for _, s := range list {
		cgroups = append(cgroups, slices.DeleteFunc(slices.Clone(s.Cgroups), func(cgroup string) bool { return len(cgroup) < 2 }))
	}
	runs := w.lease != nil && w.lease.Reset(closesLease)
	if h.Spawn != nil && len(slices.Concat(cgroups...)) > 0 && (!runs || !slices.EqualFunc(cgroups, w.cgroups, slices.Equal)) {
		if w.lease != nil {
			w.lease.Stop()
			w.stop()
		}
		leased, stop := context.WithCancel(context.Background())
		w.cgroups, w.stop, w.lease = cgroups, stop, time.AfterFunc(closesLease, stop)
		h.Spawn(func(daemon context.Context) {
			defer context.AfterFunc(daemon, stop)()
			h.followCloses(leased, w, cgroups)
		})
	}
}

// take returns the new files of each service.
func (w *closeWatch) take() map[int][]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	files := w.files
	w.files = nil
	return files
}

func (w *closeWatch) add(c writes.Close) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.files == nil {
		w.files = map[int][]string{}
	}
	if list := w.files[c.Service]; len(list) < maxCloses && !slices.Contains(list, c.Path) {
		w.files[c.Service] = append(list, c.Path)
	}
}

// followCloses returns at once where the kernel refuses fanotify, as in a container.
func (h *Host) followCloses(ctx context.Context, w *closeWatch, cgroups [][]string) {
	argument, _ := json.Marshal(request{Closes: cgroups})
	cmd := exec.CommandContext(ctx, "/proc/self/exe", string(argument)) //nolint:gosec // It is this program.
	cmd.Args[0], cmd.Dir = observerName, "/"
	_, noInput := cmd.StdinPipe()
	output, err := cmd.StdoutPipe()
	if noInput != nil || err != nil || h.start(cmd) != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { _ = output.Close() })()
	for events, e := json.NewDecoder(output), (writes.Close{}); events.Decode(&e) == nil; {
		if !services.Within(e.Path, slices.Concat(h.Compared, h.plan.Exclude)...) {
			w.add(e)
		}
	}
	_ = proc.Wait(ctx, cmd)
}

// reportCloses is the child. It ends with the daemon, even if that is killed.
func reportCloses(cgroups [][]string, out *json.Encoder) error {
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		syscall.Exit(0)
	}()
	w, err := writes.WatchCloses()
	if err != nil {
		return err
	}
	return w.Run(writes.InCgroups(cgroups), func(c writes.Close) { _ = out.Encode(c) })
}
