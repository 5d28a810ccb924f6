package ublk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
)

// Close implements blockdev.FrontEnd. While somebody has the device open or mounted it
// returns a *blockdev.BusyError.
func (d *Device) Close(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone {
		return nil
	}
	if !d.aborted {
		if err := d.claim(ctx); err != nil {
			return err
		}
		d.aborted = true // it is stopped: a later call has only to finish
	}
	return d.finish(ctx)
}

// claim stops the device if nobody has it open, and takes its node away. udev and blkid open a device that
// changed, and close it again: they get a moment.
func (d *Device) claim(ctx context.Context) error {
	for tries, began := 1, time.Now(); ; tries++ {
		h, err := devnode.Holders(d.number, nil)
		if err != nil {
			return err
		}
		// A request in flight has a user, perhaps one that is in its last close and has no descriptor any more.
		if len(h) == 0 && d.q.gate.InFlight() == 0 {
			if err := d.stopUnused(ctx); !errors.Is(err, unix.EBUSY) {
				return err
			}
		}
		if tries > 1 && time.Since(began) > 500*time.Millisecond {
			return &blockdev.BusyError{Device: d.opt.Node, Holders: h}
		}
		time.Sleep(30 * time.Millisecond)
	}
}

func (d *Device) stopUnused(ctx context.Context) error {
	// From here on nobody finds the device by its name.
	devnode.Leave(d.opt.Node, d.number)
	d.q.mode.CompareAndSwap(serving, closing)
	err := stopUnused(ctx, d.k, d.dev)
	if err != nil {
		d.q.mode.CompareAndSwap(closing, serving)
		if e := devnode.Make(d.opt.Node, d.number, blockPath(d.dev), d.opt.Log); e != nil {
			d.opt.Log("%s: %v", d.opt.Name, e)
		}
	}
	return err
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
		devnode.Leave(d.opt.Node, d.number)
		if d.q != nil {
			d.q.fail()
		}
	}
	return d.finish(ctx)
}

// started reports whether the device has appeared. One that has not is "dead" to the kernel, too, but keeps
// its tags until it is stopped.
func (d *Device) started() bool { return d.number != 0 }

// finish removes the device, which nobody uses or which fails, and frees what is left when nothing is in flight any
// more.
func (d *Device) finish(ctx context.Context) error {
	if d.q != nil {
		d.q.mode.CompareAndSwap(serving, closing)
	}
	var err error
	if i, e := look(d.k, d.dev); e != nil || i.state != dead || !d.started() {
		err = stop(d.k, d.dev)
	}
	if err == nil && d.q != nil {
		if err = d.q.ended(patience); err == nil {
			err = d.q.gate.Drain(ctx)
		}
	}
	if err != nil {
		return err
	}
	d.gone = true
	if d.q != nil {
		d.q.close()
	}
	_ = os.Remove(notePath(d.opt.File, d.dev))
	err = remove(d.k, d.dev)
	for _, path := range d.made {
		_ = os.Remove(path)
	}
	return err
}

// Handover ends this process's part: requests that were taken are completed, the others stay in the
// kernel, and the device waits for a successor. Applications see a pause. The kernel lets a successor begin when this
// process has ended.
func (d *Device) Handover(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone || d.aborted {
		return fmt.Errorf("%s: the device is gone, so the next drbdd cannot resume it", d.opt.Name)
	}
	if err := d.q.leave(ctx); err != nil {
		return err
	}
	d.gone = true
	return nil
}
