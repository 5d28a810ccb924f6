package fuse

import (
	"context"
	"os"
	"strconv"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/internal/child"
)

// The loop driver passes on no other request during a discard. So its discard limit must follow Info.MaxRange, which
// shrinks when either node gets a snapshot store.
//
// A change of the limit holds a kernel lock while it waits for the requests in flight, and the loop driver takes that
// lock when FALLOCATE is answered with EOPNOTSUPP. Together they would hang the device for ever (block-device 3).

// limitGuard keeps a change of the limit and a refusal apart.
type limitGuard struct{ state atomic.Int32 }

const (
	limitIdle = iota
	limitChanging
	limitRefused // This is final, because nothing shows when the kernel has processed the refusal.
)

// enter reports whether the guard is now in that state.
func (g *limitGuard) enter(state int32) bool {
	for !g.state.CompareAndSwap(limitIdle, state) {
		if now := g.state.Load(); now != limitIdle {
			return now == state
		}
	}
	return true
}

func (g *limitGuard) changing() bool { return g.state.Load() == limitChanging }
func (g *limitGuard) endChange()     { g.state.CompareAndSwap(limitChanging, limitIdle) }

// changeMarker names a file that exists during a change. The change can outlive drbdd, so a successor must know of it.
func changeMarker(file string) string { return file + ".limit" }

// inheritLimitChange must be called before the session starts. lowerDiscardLimit then repeats the predecessor's change,
// and thereby waits for it.
func (d *Device) inheritLimitChange() {
	if _, err := os.Stat(changeMarker(d.st.File)); err == nil {
		d.s.limit.enter(limitChanging)
	}
}

// lowerDiscardLimit starts a change if one is needed. It does not wait, because I/O may be suspended. The caller holds d.mu.
func (d *Device) lowerDiscardLimit() {
	info := d.backend.Info()
	if d.limiting != nil || info.ReadOnly || info.MaxRange <= 0 {
		return
	}
	path := d.lp.queueDir() + "discard_max_bytes"
	want := max(info.MaxRange&^(1<<20-1), 1<<20)
	if !d.s.limit.changing() { // During a change, the read would wait for the kernel's lock.
		now, _ := strconv.ParseInt(d.lp.queueSetting("discard_max_bytes"), 10, 64)
		if now <= want || unix.Access(path, unix.W_OK) != nil || !d.s.limit.enter(limitChanging) {
			return
		}
		if err := makeFile(changeMarker(d.st.File)); err != nil {
			d.endLimitChange(err)
			return
		}
	}
	call := child.Set(path, strconv.FormatInt(want, 10))
	d.limiting = call
	go func() {
		err := call.Wait(context.Background())
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.lp == nil {
			return
		}
		d.endLimitChange(err)
		if d.backend.Info().MaxRange < info.MaxRange {
			d.lowerDiscardLimit()
		}
	}()
}

func (d *Device) endLimitChange(err error) {
	d.limiting = nil
	d.s.limit.endChange()
	_ = os.Remove(changeMarker(d.st.File))
	if err != nil {
		d.opt.Log("cannot lower the discard limit of %s, so fstrim can delay other requests until the next switchover: %v", d.lp.path(), err)
	}
}

// mayWriteInstead reports whether a request that cannot be refused at the moment is carried out as ordinary zeroes.
// A small hole may be a file system's request for zeroes. A large one could fill a snapshot store, so it fails with EIO.
func mayWriteInstead(r *blockdev.Request) bool {
	return r.Flags&blockdev.Fast != 0 && (r.Flags&blockdev.Hole == 0 || r.Len <= 2<<20)
}
