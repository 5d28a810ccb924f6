// Package views offers snapshots as block devices and as NBD exports.
//
//	mount ── loop device ── FUSE ──► overlay ──► snapstore.Reader ──► store, disk
//	NBD client ── Unix socket ─────►    └──────► scratch space (writes to a block device)
//
// A view has its own goroutines and buffers, and never enters the replication loop. It also gives way to the mirror:
// when its snapshot is dropped, its resource goes down or the daemon ends, its users get I/O errors.
package views

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/export"
	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/internal/private"
)

// Spec describes the view to open.
type Spec struct {
	Store      *snapstore.Store
	Snapshots  []snapstore.Snapshot // the one that is shown, and then the one of Since
	Source     control.Snapshot     // describes the one that is shown
	Warnings   []string
	Salvage    bool   // return suspect data, and zeros for what is unreadable
	Refusal    error  // if it is set, all reads fail with it
	NBD        bool   // a read-only NBD export instead of block devices
	Since      string // with NBD: the name of the dirty bitmap, if any
	ScratchDir string
	Scratch    int64 // bytes; 0 selects the default
	Dirs       Dirs
	// Mirrored returns the minor and the logical block size of a volume.
	Mirrored func(vol int) (minor, blockSize int)
	// Released is called for each snapshot that the view has stopped using.
	Released func(snapstore.Snapshot)
	Warn     func(format string, args ...any)
}

// View is an open view of all volumes of a snapshot.
type View struct {
	Description
	spec     Spec
	opened   time.Time
	readers  []*snapstore.Reader
	scratch  *scratch
	overlays []*overlay
	fronts   []blockdev.FrontEnd

	ioError atomic.Pointer[error] // the first one
	ending  sync.Once
	cause   string // set before done is closed
	done    chan struct{}
}

// open creates the devices. If it fails, release undoes what it has done.
func (v *View) open() (err error) {
	if err := private.Dir(v.spec.Dirs.files()); err != nil {
		return err
	}
	if !v.spec.NBD {
		if v.scratch, err = newScratch(v.spec.ScratchDir, v.spec.Scratch); err != nil {
			return fmt.Errorf("cannot create scratch space in %s: %w", v.spec.ScratchDir, err)
		}
	}
	for _, vol := range v.spec.Snapshots[0].Volumes {
		if err := v.openVolume(vol.Number); err != nil {
			return fmt.Errorf("volume %d: %w", vol.Number, err)
		}
	}
	return present(v.spec.Store, v.spec.Snapshots...)
}

func (v *View) openVolume(vol int) (err error) {
	first := len(v.readers)
	for _, s := range v.spec.Snapshots {
		r, err := v.spec.Store.OpenReader(s.Name, vol)
		if err != nil {
			return fmt.Errorf("snapshot %s: %w", s.Name, err)
		}
		v.readers = append(v.readers, r)
	}
	base := v.readers[first]
	minor, blockSize := v.spec.Mirrored(vol)
	o := newOverlay(v.spec.content(base), base.Size(), blockSize, v.scratch, v.failed)
	v.overlays = append(v.overlays, o)

	var front blockdev.FrontEnd
	name := fmt.Sprintf("%s-%d", v.ID, vol)
	file, path := filepath.Join(v.spec.Dirs.files(), name), v.spec.Dirs.node(name)
	if v.spec.NBD {
		file += ".sock"
		path = "nbd+unix:///?socket=" + strings.NewReplacer("%2F", "/", "+", "%20").Replace(url.QueryEscape(file))
		front, err = export.Listen(o, export.Options{Path: file, ForBackup: true, Name: name, Contexts: v.contexts(o.base, vol), Log: v.spec.Warn})
	} else {
		// Unlike ublk, FUSE without a keeper fails all I/O when the daemon dies, so no user is left waiting.
		front, err = fuse.Attach(o, fuse.Options{Name: "view " + name, File: file, Node: path, PoolSize: 8 << 20, Log: v.spec.Warn})
	}
	if err != nil {
		return err
	}
	v.fronts = append(v.fronts, front)
	v.Volumes = append(v.Volumes, Device{Volume: vol, Minor: minor, Path: path})
	return nil
}

func (v *View) contexts(base io.ReaderAt, vol int) []export.MetaContext {
	list := []export.MetaContext{allocation(base)}
	if v.Since != "" {
		list = append(list, v.spec.dirtyBitmap(vol))
	}
	for i, c := range list {
		list[i].Extents = func(off, n int64, first bool) ([]export.Extent, error) {
			extents, err := c.Extents(off, n, first)
			if err != nil {
				v.failed(err)
			}
			return extents, err
		}
	}
	return list
}

// present returns an error unless the store still has the snapshots. It does no I/O.
func present(store *snapstore.Store, snapshots ...snapstore.Snapshot) error {
	if err := store.Err(); err != nil {
		return err
	}
	list := store.List()
	for _, want := range snapshots {
		if !slices.ContainsFunc(list, func(s snapstore.Snapshot) bool { return s.ID == want.ID }) {
			return fmt.Errorf("%s: %w", want.Name, snapstore.ErrDropped)
		}
	}
	return nil
}

func (v *View) failed(err error) {
	if v.ioError.CompareAndSwap(nil, &err) {
		v.spec.Warn("view %s of snapshot %s returns I/O errors: %v", v.ID, v.Snapshot, err)
	}
}

// IOError describes the first error that a user of the view has received, or is empty.
func (v *View) IOError() string {
	if err := v.ioError.Load(); err != nil {
		return (*err).Error()
	}
	return ""
}

// Status never waits for I/O.
func (v *View) Status() Status {
	s := Status{Description: v.Description, Opened: v.opened, Error: v.IOError()}
	if err := present(v.spec.Store, v.spec.Snapshots...); err != nil {
		s.Error = err.Error()
	}
	for _, o := range v.overlays {
		s.ReadBytes += o.read.Load()
	}
	if v.scratch != nil {
		s.ScratchBytes, s.ScratchLimit = v.scratch.used(), v.scratch.limit
	}
	return s
}

// AwaitIdle returns a *blockdev.BusyError if a volume stays mounted or open, or keeps an NBD client. It waits for a
// moment, because the server may not have noticed yet that its last client has left.
func (v *View) AwaitIdle() (err error) {
	for range 5 {
		if err = v.busy(); err == nil {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func (v *View) busy() error {
	for _, f := range v.fronts {
		holders, err := f.Holders()
		if err != nil {
			return err
		}
		if len(holders) > 0 {
			return &blockdev.BusyError{Device: f.Device(), Holders: holders}
		}
	}
	return nil
}

// End starts to remove the view, even if it is in use. It does not wait, because the view's I/O may hang.
// It reports whether this was the first call.
func (v *View) End(cause string) (first bool) {
	v.ending.Do(func() {
		v.cause, first = cause, true
		go v.release()
	})
	return first
}

// Done is closed when the view is gone.
func (v *View) Done() <-chan struct{} { return v.done }

// Cause returns the argument of the first End. It may be called after End, or once Done is closed.
func (v *View) Cause() string { return v.cause }

func (v *View) release() {
	defer close(v.done)
	var fronts sync.WaitGroup
	for _, f := range v.fronts {
		fronts.Go(func() {
			err := f.Abort(context.Background())
			if !v.spec.NBD {
				err = errors.Join(err, removeFile(f.Device()), DetachDevice(v.spec.Dirs.Mounts(), f.Device()))
			}
			if err != nil {
				v.spec.Warn("cannot remove %s: %v", f.Device(), err)
			}
		})
	}
	fronts.Wait()
	for _, o := range v.overlays {
		o.close()
	}
	if v.scratch != nil {
		_ = v.scratch.file.Close() // its content is discarded
	}
	for _, r := range v.readers {
		_ = r.Close()
	}
	for _, s := range v.spec.Snapshots {
		v.spec.Released(s)
	}
}
