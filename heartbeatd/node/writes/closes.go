package writes

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// This file sees the files that are open only for a moment, which a look at /proc misses.

const (
	// renameTime lets a writer rename or delete its temporary file before the name is read.
	renameTime = time.Second
	maxWaiting = 256
	// restShare keeps each reader at a twentieth of a CPU while other programs write many files. The kernel drops the excess.
	restShare = 20
	// startTime is how long a service may write the files that it makes again at each start.
	startTime = 10 * time.Second
)

// Close is a file on a local disk that a service has written and closed.
type Close struct {
	Service int // This is an index.
	Path    string
}

// CloseWatch receives an event for each file that any process has closed after writing.
type CloseWatch struct {
	*os.File
	waiting  atomic.Int32
	creators creators
}

// WatchCloses covers the local disks that are mounted now. It needs CAP_SYS_ADMIN.
func WatchCloses() (*CloseWatch, error) {
	fd, err := unix.FanotifyInit(unix.FAN_CLASS_NOTIF|unix.FAN_CLOEXEC|unix.FAN_NONBLOCK, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC|unix.O_LARGEFILE)
	if err != nil {
		return nil, fmt.Errorf("fanotify: %w", err)
	}
	w, disks := &CloseWatch{File: os.NewFile(uintptr(fd), "fanotify")}, newStorage(nil) //nolint:gosec // A descriptor is positive.
	w.creators.open()
	for _, m := range disks.own {
		if disks.kindOf(m) == localDisk && !disks.isLayer(m) {
			_ = unix.FanotifyMark(fd, unix.FAN_MARK_ADD|unix.FAN_MARK_FILESYSTEM, unix.FAN_CLOSE_WRITE, unix.AT_FDCWD, m.Mountpoint) // The others are still watched.
			w.creators.mark(m.Mountpoint)
		}
	}
	return w, nil
}

// InCgroups returns the index of the service that has a process in one of its cgroups, or -1. It misses a process that
// has already ended.
func InCgroups(cgroups [][]string) func(pid int) int {
	return func(pid int) int { return slices.IndexFunc(cgroups, process{pid: pid}.withCgroups().isIn) }
}

// Run reports the files of the services' processes, from several goroutines, until the watch is closed.
func (w *CloseWatch) Run(serviceOf func(pid int) int, report func(Close)) error {
	go w.creators.run(serviceOf)
	defer w.creators.close()
	budget := newThrottle()
	for buffer := make([]byte, 64*unix.FAN_EVENT_METADATA_LEN); ; {
		n, err := w.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return nil
		}
		began, service := time.Now(), map[int32]int{}
		events := make([]unix.FanotifyEventMetadata, n/unix.FAN_EVENT_METADATA_LEN)
		_, _ = binary.Decode(buffer[:n], binary.NativeEndian, events) // The kernel returns whole events.
		for _, e := range events {
			if _, known := service[e.Pid]; !known {
				service[e.Pid] = w.creators.serviceOf(e.Pid, serviceOf)
			}
			if e.Fd >= 0 {
				w.judge(os.NewFile(uintptr(e.Fd), ""), service[e.Pid], report)
			}
		}
		if budget.spend(time.Since(began)); err != nil { // The file of one event could not be opened.
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// throttle has a token for each microsecond of work. It allows a short burst, because a process may end before a pause does.
type throttle struct{ tokens *rate.Limiter }

func newThrottle() throttle { return throttle{rate.NewLimiter(1e6/restShare, 10_000)} }

func (t throttle) spend(work time.Duration) {
	_ = t.tokens.WaitN(context.Background(), min(int(work.Microseconds()), t.tokens.Burst())) // Only more than the burst fails.
}

func (w *CloseWatch) judge(f *os.File, service int, report func(Close)) {
	if service < 0 || w.waiting.Load() >= maxWaiting {
		_ = f.Close()
		return
	}
	w.waiting.Add(1)
	time.AfterFunc(renameTime, func() {
		name, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", f.Fd()))
		_ = f.Close()
		if w.waiting.Add(-1); isNamed(name) && !isScratch(name) && !services.BelongsToNode(name) {
			report(Close{service, name})
		}
	})
}

func (p process) withCgroups() process {
	for line := range strings.Lines(p.read("cgroup")) {
		if fields := strings.SplitN(strings.TrimSpace(line), ":", 3); len(fields) == 3 && (fields[1] == "" || fields[1] == "name=systemd") {
			p.cgroups = append(p.cgroups, fields[2])
		}
	}
	return p
}

// isIn reports whether the process belongs to one of the units with these cgroups.
func (p process) isIn(units []string) bool {
	return slices.ContainsFunc(p.cgroups, func(own string) bool {
		return slices.ContainsFunc(units, func(unit string) bool { return len(unit) > 1 && strings.HasPrefix(own+"/", unit+"/") })
	})
}

// judgeClosed keeps those of Service.Closed that still have data on a local disk.
func (o *observation) judgeClosed(began time.Time) {
	var list []File
	for _, name := range o.Closed {
		if o.storage.resolve(name) != name || services.Within(name, o.exclude...) {
			continue
		}
		info, err := os.Lstat(name)
		if err == nil && info.Mode().IsRegular() && info.Size() > 0 && (info.ModTime().Before(began.Add(-time.Second)) || info.ModTime().After(began.Add(startTime))) {
			list = append(list, File{Path: name, Dir: dirOf(name)})
		}
	}
	o.usage.Closed = abridge(list)
}
