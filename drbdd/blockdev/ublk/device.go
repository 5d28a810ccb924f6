package ublk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

// Options of Attach and Resume.
type Options struct {
	Name string // in messages: "drbd0"
	// File names the device for a successor, "/run/drbdd/drbd0". There is no such file; beside it stands one with the name
	// of the kernel's device, and in it that of the node: so udev knows what it is for.
	File string
	Node string // the node that applications open: "/dev/drbd0"

	Ring *uring.Thread // serves the device
	Log  func(format string, args ...any)
	// Lost is called in the ring's thread when somebody else has removed the device. It must not block.
	Lost func()
}

// Device is a front end: see blockdev.FrontEnd.
type Device struct {
	opt     Options
	k       driver
	backend blockdev.Backend
	q       *queue
	dev     uint32   // of /dev/ublkbN
	number  uint64   // as stat has it
	made    []string // nodes that the kernel does not remove

	mu      sync.Mutex // of the life of the device: Close, Abort, Handover, Resize
	size    int64      // as the kernel has it
	gone    bool
	aborted bool
}

func newDevice(k driver, b blockdev.Backend, opt Options) (*Device, error) {
	if opt.Ring == nil {
		return nil, errors.New("ublk needs io_uring, which is not available to drbdd; see PLATFORMS in drbdd(8)")
	}
	if opt.Log == nil {
		opt.Log = func(string, ...any) {}
	}
	return &Device{opt: opt, k: k, backend: b}, nil
}

// Attach makes a new device of b. What a predecessor left of the same name is removed first.
func Attach(b blockdev.Backend, opt Options) (*Device, error) { return attach(kernel{}, b, opt) }

func attach(k driver, b blockdev.Backend, opt Options) (*Device, error) {
	if err := b.Info().Valid(); err != nil {
		return nil, fmt.Errorf("%s: %w", opt.Name, err)
	}
	if err := clean(k, opt); err != nil {
		return nil, err
	}
	d, err := newDevice(k, b, opt)
	if err != nil {
		return nil, err
	}
	i, err := add(k, markOf(opt.File), depth, maxIO)
	if err != nil {
		return nil, fmt.Errorf("cannot create a ublk device: %w", explain(err))
	}
	d.dev = i.dev
	if err := d.bring(i); err != nil {
		_ = d.Abort(context.Background())
		return nil, fmt.Errorf("%s: %w", blockPath(d.dev), err)
	}
	return d, nil
}

// clean removes a device of ours that nobody serves.
func clean(k driver, opt Options) error {
	i, ok := find(k, markOf(opt.File))
	if !ok {
		return nil
	}
	return discard(k, i, notePath(opt.File, i.dev), opt.Node)
}

// bring does the rest of attach, from the parameters to the node.
func (d *Device) bring(i info) error {
	about := d.backend.Info()
	if err := d.k.do(cmdSetParams, ctrl{dev: d.dev}, putParams(about, i.maxIO), patience); err != nil {
		return fmt.Errorf("cannot set the device's parameters: %w", err)
	}
	d.size = about.Size
	if err := d.k.serve(d, i); err != nil {
		return err
	}
	// Before the device appears, for udev looks at once.
	if err := d.note(); err != nil {
		return err
	}
	if err := d.k.do(cmdStart, ctrl{dev: d.dev, data: uint64(os.Getpid())}, nil, patience); err != nil {
		return fmt.Errorf("cannot start the device: %w", err)
	}
	return d.appear()
}

func (kernel) serve(d *Device, i info) error {
	n, err := numbersOf(d.k, d.dev)
	if err == nil {
		err = d.place(charPath(d.dev), unix.S_IFCHR, n.char)
	}
	if err != nil {
		return err
	}
	if d.q, err = openQueue(i, d.backend, &d.opt); err != nil {
		return err
	}
	return d.q.begin()
}

// appear makes the node.
func (d *Device) appear() error {
	n, err := numbersOf(d.k, d.dev)
	if err != nil {
		return err
	}
	d.number = n.block
	if err := d.place(blockPath(d.dev), unix.S_IFBLK, n.block); err != nil {
		return err
	}
	return devnode.Make(d.opt.Node, d.number, blockPath(d.dev), d.opt.Log)
}

// place makes a node of the kernel's where nobody does it for it: in a container.
func (d *Device) place(path string, kind uint32, number uint64) error {
	var st unix.Stat_t
	if unix.Stat(path, &st) == nil && st.Mode&unix.S_IFMT == kind && st.Rdev == number {
		return nil
	}
	_ = os.Remove(path)
	if err := unix.Mknod(path, kind|0o600, int(number)); err != nil {
		return fmt.Errorf("make %s: %w", path, err)
	}
	d.made = append(d.made, path)
	return nil
}

func notePath(file string, dev uint32) string {
	return filepath.Join(filepath.Dir(file), filepath.Base(blockPath(dev)))
}

func (d *Device) note() error {
	path := notePath(d.opt.File, d.dev)
	err := os.WriteFile(path, []byte(filepath.Base(d.opt.Node)+"\n"), 0o600)
	if errors.Is(err, unix.ENOSPC) && unix.Access(path, unix.F_OK) == nil {
		d.opt.Log("%v", err) // an empty note also keeps udev from probing, so a full /run does not prevent a promotion
		return nil
	}
	return err
}

// Resume goes on with the device that a predecessor left, if Left says so. That one's process may still be
// ending, which is waited for. When it fails nothing can be saved, and Attach makes a new device.
func Resume(ctx context.Context, b blockdev.Backend, opt Options) (*Device, error) {
	return resume(ctx, kernel{}, b, opt)
}

func resume(ctx context.Context, k driver, b blockdev.Backend, opt Options) (*Device, error) {
	i, ok := find(k, markOf(opt.File))
	if !ok {
		return nil, fmt.Errorf("%s: there is no device to resume", opt.Name)
	}
	d, err := newDevice(k, b, opt)
	if err != nil {
		return nil, err
	}
	d.dev = i.dev
	if err := d.takeOver(ctx, i); err != nil {
		if d.q != nil { // we have it, and cannot serve it: nobody can
			_ = d.Abort(context.Background())
		}
		return nil, fmt.Errorf("%s: %w", blockPath(i.dev), err)
	}
	if err := d.appear(); err != nil {
		d.opt.Log("%v", err)
	}
	if err := d.note(); err != nil {
		d.opt.Log("%v", err)
	}
	if d.size, err = sizeOf(d.dev); err != nil {
		d.opt.Log("%v", err)
	}
	if err := d.Resize(); err != nil { // it may have grown while nobody served it
		d.opt.Log("%v", err)
	}
	return d, nil
}

// retryEvery is how often the kernel is asked whether the last server is gone.
const retryEvery = 20 * time.Millisecond

func (d *Device) takeOver(ctx context.Context, i info) error {
	ctx, stop := context.WithTimeout(ctx, patience)
	defer stop()
	for {
		err := d.k.do(cmdStartRecovery, ctrl{dev: d.dev}, nil, patience)
		if err == nil || errors.Is(err, unix.EINVAL) { // EINVAL: a server had begun it, and died before it took requests
			err = d.k.serve(d, i)
		}
		if err == nil {
			break
		}
		if !errors.Is(err, unix.EBUSY) || d.q != nil {
			return fmt.Errorf("cannot start the recovery of the device: %w", err)
		}
		select { // EBUSY: the last server is ending
		case <-ctx.Done():
			return fmt.Errorf("the device is served by another process (PID %d)", i.server)
		case <-time.After(retryEvery):
		}
	}
	if err := d.k.do(cmdEndRecovery, ctrl{dev: d.dev, data: uint64(os.Getpid())}, nil, patience); err != nil {
		return fmt.Errorf("cannot finish the recovery of the device: %w", err)
	}
	return nil
}

// Resumable says that the device outlives this process.
func (d *Device) Resumable() bool { return true }

// Device is the path of the node.
func (d *Device) Device() string { return d.opt.Node }

// Kernel is the path of the kernel's device.
func (d *Device) Kernel() string { return blockPath(d.dev) }

// Holders lists who has the device open or mounted.
func (d *Device) Holders() ([]blockdev.Holder, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone || d.aborted {
		return nil, nil
	}
	return devnode.Holders(d.number, nil)
}

func sizeOf(dev uint32) (int64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/sys/block/ublkb%d/size", dev))
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	return n << 9, err
}

// Resize tells the kernel of a new size. Where it cannot take one for a device that is there the error is a
// *blockdev.FixedSizeError, and the device goes on with its old size.
func (d *Device) Resize() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	size := d.backend.Info().Size
	switch {
	case d.gone || d.aborted:
		return os.ErrClosed
	case size == d.size:
		return nil
	}
	if !has(d.k, featSize) {
		return &blockdev.FixedSizeError{Device: d.opt.Node, Size: d.size}
	}
	if err := d.k.do(cmdSize, ctrl{dev: d.dev, data: uint64(size) >> 9}, nil, patience); err != nil {
		return fmt.Errorf("cannot set the new size of %s: %w", blockPath(d.dev), err)
	}
	d.size = size
	return nil
}
