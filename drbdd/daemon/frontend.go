package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/drbdd/blockdev/export"
	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/blockdev/ublk"
	"example.org/classicha.git/drbdd/replica"
)

// Kinds of front ends, as drbdd.cf has them.
const (
	frontAuto   = "auto"
	frontUblk   = "ublk"
	frontFuse   = "fuse"
	frontExport = "export"
)

// choose is which kinds to try, one after the other: what drbdd.cf says, else what the machine has. ublk comes first
// where it can do all that fuse can.
func choose(setting string, fuse bool, ublk, preferred func() bool) (kinds []string) {
	switch {
	case setting != frontAuto:
		return []string{setting}
	case fuse && preferred() && ublk():
		return []string{frontUblk, frontFuse}
	case fuse:
		return []string{frontFuse}
	case ublk():
		return []string{frontUblk, frontExport}
	}
	return []string{frontExport}
}

// ublkPreferred reports whether a ublk device grows while it is open, refuses to go while it is open, and cannot
// outlive a container. It is asked once: to load the driver takes a second.
var ublkPreferred = sync.OnceValue(func() bool { return !inPIDNamespace() && ublk.Grows() && ublk.SeesOpeners() })

// inPIDNamespace reports whether drbdd runs outside the first PID namespace. When such a namespace ends, its last
// process unmounts the file systems, and on a ublk device it would wait for ever for a server.
func inPIDNamespace() bool {
	const first = "pid:[4026531836]" // PROC_PID_INIT_INO
	ns, err := os.Readlink("/proc/self/ns/pid")
	return err == nil && ns != first
}

// attachFront makes the device of a volume appear, or goes on with the one that a predecessor left: that stays what it
// is, whatever would be chosen now.
func (s *Server) attachFront(ctx context.Context, v *volume) (blockdev.FrontEnd, error) {
	kinds := choose(s.set.FrontEnd, hasFuse(), func() bool { return !v.ublkLost && s.hasUblk(v) }, ublkPreferred)
	if kinds[0] != frontExport {
		if f, err := s.goesOnWith(ctx, v); f != nil || err != nil {
			return f, err
		}
	}
	for i, kind := range kinds {
		f, err := s.makeFront(v, kind)
		if err == nil {
			return f, nil
		}
		if i+1 == len(kinds) {
			return nil, err
		}
		s.logf(replica.Warn, v, "front end %s does not work (%v); using %s instead", kind, err, kinds[i+1])
	}
	return nil, nil
}

// makeFront makes a new device.
func (s *Server) makeFront(v *volume, kind string) (blockdev.FrontEnd, error) {
	switch kind {
	case frontExport:
		return export.Listen(v, export.Options{
			Path: filepath.Join(s.set.RunDir, v.name()+".sock"), Name: v.name(), Log: s.sink(v),
		})
	case frontUblk:
		var err error
		if s.set.FrontEnd == frontUblk { // else it was asked already
			err = ublk.Available()
		}
		if err == nil {
			var d *ublk.Device
			if d, err = ublk.Attach(v, s.ublkOptions(v)); err == nil {
				s.logf(replica.Info, v, "front end ublk: %s is %s", d.Device(), d.Kernel())
				if !ublk.SeesOpeners() {
					s.logf(replica.Notice, v, "before Linux 7.0, ublk does not report every user inside the kernel, such as a Xen guest: stop those before a demotion, or set front-end fuse")
				}
				return d, nil
			}
		}
		if s.set.FrontEnd == frontUblk {
			err = fmt.Errorf("%w; set front-end auto in drbdd.cf to fall back to another front end", err)
		}
		return nil, err
	}
	d, err := fuse.Attach(v, s.fuseOptions(v))
	if err != nil {
		return nil, err
	}
	if !d.Resumable() {
		s.logf(replica.Warn, "block "+v.name(), "with this kernel or configuration the device does not survive a crash or restart of drbdd: applications would get I/O errors")
	}
	return d, nil
}

// fuseOptions has a keeper, if there can be one.
func (s *Server) fuseOptions(v *volume) fuse.Options {
	opt := fuse.Options{
		Name: v.name(), File: filepath.Join(s.set.RunDir, v.name()), Node: s.node(v), Log: s.warn(v),
		Ring: v.r.ring, Flow: v.flow, Abandon: v.abandon,
	}
	k, err := s.keeperClient()
	if err != nil {
		s.logf(replica.Warn, "drbd", "the keeper process is not available (%v): if drbdd is killed, applications get I/O errors", err)
		return opt
	}
	opt.Keeper = k
	return opt
}

func (s *Server) ublkOptions(v *volume) ublk.Options {
	return ublk.Options{
		Name: v.name(), File: filepath.Join(s.set.RunDir, v.name()), Node: s.node(v), Log: s.warn(v),
		Ring: v.r.ring, Lost: func() { go v.lost() },
	}
}

// hasUblk tells whether ublk is worth a try. Where the kernel has none nothing is said of it.
func (s *Server) hasUblk(v *volume) bool {
	if v.r.ring == nil {
		return false
	}
	err := ublk.Available()
	if err != nil && !errors.Is(err, ublk.ErrNone) {
		s.noUblk.Do(func() { s.logf(replica.Notice, "drbd", "the ublk front end is not available: %v", err) })
	}
	return err == nil
}

func hasFuse() bool {
	for _, name := range []string{"/dev/fuse", "/dev/loop-control"} {
		if _, err := os.Stat(name); err != nil {
			return false
		}
	}
	return true
}

// lost follows the end of a device that somebody else has removed. Who had it open has errors already; who opens it from now on
// gets another kind of device, unless drbdd.cf wants this one.
func (v *volume) lost() {
	s := v.r.s
	v.mu.Lock()
	defer v.mu.Unlock()
	d, ok := v.front.(*ublk.Device)
	if !ok {
		return
	}
	s.logf(replica.Error, v, "another program removed %s (%s), so applications that have it open get I/O errors. Stop them and unmount the device, then run drbdadm secondary and drbdadm primary", d.Kernel(), d.Device())
	ctx, stop := context.WithTimeout(s.ctx, time.Minute)
	defer stop()
	if err := d.Abort(ctx); err != nil {
		s.logf(replica.Error, v, "%v", err)
		return
	}
	if s.set.FrontEnd != frontAuto {
		return
	}
	v.ublkLost = true
	f, err := s.attachFront(ctx, v)
	if err != nil {
		s.logf(replica.Error, v, "cannot create the device again: %v", err)
		return
	}
	v.show(f)
}

// node is where the device of a volume appears.
func (s *Server) node(v *volume) string { return filepath.Join(s.set.DevDir, v.name()) }

// reserve keeps the place of a device while there is none: a copy to it on the wrong machine fails. What is in
// the way is moved aside now, and not at a take-over.
func (s *Server) reserve(v *volume) {
	if s.set.FrontEnd == frontExport || s.set.FrontEnd == frontAuto && !hasFuse() && !s.hasUblk(v) {
		return
	}
	switch s.left(v.name()) {
	case frontUblk:
		return
	case frontFuse:
		if fuse.IsLoop(s.node(v)) {
			return
		}
	}
	if err := devnode.Reserve(s.node(v), s.warn(v)); err != nil {
		s.logf(replica.Warn, v, "%v: while this node is Secondary, writing to that path would create a regular file", err)
	}
}

func (s *Server) warn(v *volume) func(string, ...any) {
	return func(format string, args ...any) { s.logf(replica.Warn, v, format, args...) }
}

func (s *Server) sink(v *volume) func(string, ...any) {
	return func(format string, args ...any) {
		s.logf(replica.Info, "block "+v.name(), "%s", fmt.Sprintf(format, args...))
	}
}
