package fuse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/internal/mounts"
)

// selfOpen says whether this process has the device open a second time: a test, or a
// tool in the daemon.
func (d *Device) selfOpen() bool {
	fds, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return false
	}
	n := 0
	for _, fd := range fds {
		if devnode.IsDevice("/proc/self/fd/"+fd.Name(), d.lp.dev) {
			n++
		}
	}
	return n > 1
}

// lostWrites is the log line for cached writes that cannot be written.
const lostWrites = "unsynced writes to %s are lost: %v"

// Close implements blockdev.FrontEnd. While somebody has the device open or mounted it
// returns a *BusyError. It needs the backend only for writes that wait in the page cache: see Flow.
//
// If ctx ends after the loop device was detached, Close returns nil although the backend still has requests.
func (d *Device) Close(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone {
		return nil
	}
	if d.lp != nil {
		if err := d.detach(ctx); err != nil {
			return err
		}
	}
	d.disconnect()
	d.gone = true
	err := unmount(d.st.File)
	if d.drain(ctx) == nil {
		d.pool.Close()
		return err
	}
	go func() {
		_ = d.drain(context.Background())
		d.pool.Close()
	}()
	return err
}

// detach takes the loop device away from applications. If it fails, the device is as it was.
func (d *Device) detach(ctx context.Context) error {
	h, err := d.holders()
	if err != nil {
		return err
	}
	if len(h) > 0 {
		return &blockdev.BusyError{Device: d.st.Node, Holders: h}
	}
	// udev and blkid open a device that changed, and close it again: they get a moment.
	for tries, began := 0, time.Now(); tries < 2 || time.Since(began) < 500*time.Millisecond; tries++ {
		if err = d.detachOnce(ctx); !errors.Is(err, unix.EBUSY) {
			return err
		}
		time.Sleep(30 * time.Millisecond)
	}
	h, _ = d.holders()
	return &blockdev.BusyError{Device: d.st.Node, Holders: h}
}

func (d *Device) detachOnce(ctx context.Context) error {
	err := d.writeBack(ctx)
	frozen := errors.Is(err, errFrozen)
	if err != nil && !frozen {
		return fmt.Errorf("write back the page cache of %s: %w", d.st.Node, err)
	}
	// From here on nobody finds the device by its name; the kernel has the last word.
	devnode.Leave(d.st.Node, d.lp.dev)
	if err := d.lp.detach(); err != nil {
		if e := d.node(); e != nil {
			d.opt.Log("%s: %v", d.opt.Name, e)
		}
		return err
	}
	if frozen {
		d.opt.Log(lostWrites, d.st.Node, errFrozen)
	}
	return nil
}

// disconnect ends the FUSE connection and then closes the loop device. In the other order that close, which
// waits for the device's requests, would wait for this process. Requests in the backend go on, for their
// buffers are ours; their answers go nowhere.
func (d *Device) disconnect() {
	d.drop()
	if err := d.s.close(); err != nil {
		d.opt.Log("%s: close /dev/fuse: %v", d.opt.Name, err)
	}
	awaitEnd(d.writing)
	awaitEnd(d.limiting)
	if d.lp != nil {
		if err := d.lp.clear(); err != nil {
			d.opt.Log("%s: %v", d.opt.Name, err)
		}
		d.lp.close()
		go d.lp.remove() // The kernel takes tens of milliseconds for it, which would delay a switchover.
		d.lp = nil
	}
}

// drain waits for the requests that the backend still has of a detached device: readahead, or a writeback.
func (d *Device) drain(ctx context.Context) error {
	for d.s.gate.InFlight() > 0 {
		if err := ctx.Err(); err != nil {
			return err
		}
		d.opt.Abandon()
		wait, cancel := context.WithTimeout(ctx, flowInterval)
		_ = d.s.gate.Drain(wait)
		cancel()
	}
	return nil
}

// Abort implements blockdev.FrontEnd: everything that waits in the kernel fails with EIO.
func (d *Device) Abort(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone {
		return nil
	}
	if !d.aborted {
		d.aborted = true
		if d.lp != nil {
			devnode.Leave(d.st.Node, d.lp.dev)
		}
		d.disconnect()
	}
	if err := d.s.gate.Drain(ctx); err != nil {
		return err
	}
	return d.finish()
}

// Handover ends this process's part: requests that were taken are completed, the others stay in the
// kernel, and the device stays with the keeper for a successor. Applications see a pause.
func (d *Device) Handover(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone || !d.kept {
		return fmt.Errorf("%s: the device is gone or is not held by the keeper, so the next drbdd cannot resume it", d.opt.Name)
	}
	if err := d.s.pause(ctx); err != nil {
		return err
	}
	d.gone = true
	d.s.close()
	_ = d.lp.f.Close() // the keeper has it open, too
	d.lp = nil
	d.pool.Close()
	return d.opt.Keeper.Release(d.opt.Name)
}

// drop takes the copies back from the keeper: after that our end is the device's end.
func (d *Device) drop() {
	if !d.kept {
		return
	}
	d.kept = false
	if err := d.opt.Keeper.Drop(d.opt.Name); err != nil {
		d.opt.Log("%s: cannot remove the file descriptors from the keeper: %v", d.opt.Name, err)
	}
}

// finish frees what is left when nothing is in flight any more.
func (d *Device) finish() error {
	d.gone = true
	err := unmount(d.st.File)
	d.s.close()
	d.pool.Close()
	return err
}

// Clean removes what a predecessor that was killed without a keeper left at these places: a dead
// mount, the loop device on it, the node. Applications that still hold the loop device keep
// it until they end. A mount whose server lives is left alone, with an error.
func Clean(file, node string) error {
	there := mounted(file)
	if there && alive(file) {
		return fmt.Errorf("%s is served by another process", file)
	}
	for _, attached := range devnode.Loops() {
		if !backing(attached.File, file) {
			continue
		}
		if l, err := openLoop(attached.Number); err == nil {
			devnode.Leave(node, l.dev)
			l.clear()
			l.release()
		}
	}
	if there {
		return unmount(file)
	}
	return nil
}

// alive says whether somebody serves the mount. A server that is stuck counts: its
// requests hang, and so would ours. Only statfs is never answered from memory.
func alive(file string) bool {
	answer := make(chan error, 1)
	go func() {
		var st unix.Statfs_t
		answer <- unix.Statfs(file, &st)
	}()
	select {
	case err := <-answer:
		return err == nil
	case <-time.After(time.Second):
		return true
	}
}

// backing compares the name of a loop device's file; the kernel marks removed ones.
func backing(name, file string) bool {
	name = strings.TrimSuffix(strings.TrimSpace(name), " (deleted)")
	abs, err := filepath.Abs(file)
	return err == nil && name == abs
}

// mounted says whether something of ours is mounted on the file, without touching the mount.
func mounted(file string) bool {
	abs, err := filepath.Abs(file)
	if err != nil {
		return false
	}
	table, err := mounts.Read(mounts.Self)
	return err == nil && slices.ContainsFunc(table, func(m *mounts.Mount) bool {
		return m.Mountpoint == abs && m.FSType == "fuse.drbdd"
	})
}
