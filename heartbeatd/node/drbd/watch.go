package drbd

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// These are the intervals between two readings.
const (
	mirrorEvery = 5 * time.Second
	mirrorSoon  = time.Second            // It applies while a mirror is degraded, and always with drbdd.
	mirrorStall = 250 * time.Millisecond // It applies while requests wait, because the node may have to give way.
	mirrorClose = 100 * time.Millisecond // It applies while a node is silent, because fencing may depend on the result.
)

// Options is what a Watch needs.
type Options struct {
	Node         string
	Groups       []resource.Group
	Backups      []config.Backup
	Conf         func() config.Mirrors // It reads drbd.conf.
	Post         func(cluster.Event)
	DisksChanged func() // It is called when Disks has a new result.
}

// Watch polls the mirrors. Its methods may be called concurrently.
type Watch struct {
	o         Options
	uses      []Use
	readings  chan []control.Resource
	lookAgain chan struct{}
	lookNow   chan chan struct{} // What is sent is closed when the core has been sent a new reading.
	volumes   atomic.Pointer[[]volume]
}

// NewWatch returns a Watch that knows of no mirror until it runs.
func NewWatch(o Options) *Watch {
	w := &Watch{o: o, uses: Uses(o.Groups...), readings: make(chan []control.Resource), lookAgain: make(chan struct{}, 1), lookNow: make(chan chan struct{})}
	w.volumes.Store(new([]volume))
	return w
}

// Run reports the mirrors to the core whenever they change, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	go w.watchSettings(ctx)
	reported := cluster.Mirrors{PingTimeout: -1} // The first report is sent even if it is empty.
	reader, untold := Reader{uses: w.uses}, false
	var waiting []chan struct{}
	for {
		waiting = append(waiting, w.lookRequests()...)
		volumes, err := w.read(ctx)
		now, wait := reader.report(time.Now(), volumes, err)
		now.Unassigned = slices.DeleteFunc(now.Unassigned, func(m model.MirrorView) bool { return isBeingAdded(m.Resource()) })
		if old := w.volumes.Swap(&volumes); !slices.Equal(diskViews(*old), diskViews(volumes)) {
			w.o.DisksChanged()
		}
		if !untold && len(w.uses) > 0 && errors.Is(err, errUntold) {
			untold = true
			w.o.Post(untoldMirrors(w.o.Node))
		}
		if !reflect.DeepEqual(now, reported) {
			reported = now
			w.o.Post(now)
		}
		for _, done := range waiting {
			close(done)
		}
		waiting = nil
		if wait >= mirrorSoon { // The quick readings are counted, so they need their full intervals.
			wait = pace.Aligned(wait)
		}
		select {
		case <-time.After(wait):
		case done := <-w.lookNow:
			waiting = append(waiting, done)
		case <-w.lookAgain:
			reader.LookClosely()
		case <-ctx.Done():
			return
		}
	}
}

// interval returns the time until the next reading.
func interval(last cluster.Mirrors, stalling bool) time.Duration {
	drbdd := last.PingTimeout > 0
	watched := func(m model.MirrorView) bool {
		return !m.Whole() || m.Suspended != "" || m.Slow != "" || drbdd
	}
	switch {
	case stalling:
		return mirrorStall
	case slices.ContainsFunc(last.List, watched), slices.ContainsFunc(last.Unassigned, watched):
		return mirrorSoon
	}
	return mirrorEvery
}

// lookRequests takes all waiting requests, so that one reading serves them.
func (w *Watch) lookRequests() (list []chan struct{}) {
	for {
		select {
		case done := <-w.lookNow:
			list = append(list, done)
		default:
			return list
		}
	}
}

// Refresh returns when the core has been sent the present state of the mirrors, or when ctx ends.
func (w *Watch) Refresh(ctx context.Context) {
	done := make(chan struct{})
	select {
	case w.lookNow <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// LookClosely makes the Watch poll quickly until a ping of DRBD would have timed out. It does not wait.
func (w *Watch) LookClosely() {
	select {
	case w.lookAgain <- struct{}{}:
	default:
	}
}

// Disks returns the last reading of all volumes, including those that no group uses.
func (w *Watch) Disks() []cluster.DiskView { return diskViews(*w.volumes.Load()) }

// IsPrimary reports whether r promotes mirrors, and all of them were Primary at the last reading.
func (w *Watch) IsPrimary(r resource.Resource) (primary bool) {
	u := Use{resource: r.Spec().Mirror}
	for _, v := range *w.volumes.Load() {
		if u.has(v) {
			if primary = v.role == "Primary"; !primary {
				break
			}
		}
	}
	return primary
}

func diskViews(volumes []volume) []cluster.DiskView {
	list := []cluster.DiskView{}
	for _, v := range volumes {
		list = append(list, cluster.DiskView{Resource: v.name(volumes), Role: v.role, Disk: v.disk, PeerDisk: v.peer, Connection: v.conn})
	}
	return list
}

func longestPingTimeout(volumes []volume) (longest time.Duration) {
	for _, v := range volumes {
		longest = max(longest, v.pingTimeout)
	}
	return longest
}
