package ublk

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/drbdd/blockdev/internal/child"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

const (
	controlPath = "/dev/ublk-control"
	// patience is how long a command may take that waits for nobody but the kernel.
	patience = 30 * time.Second
)

// driver is the kernel's side: /dev/ublk-control, or what tests have in its place.
type driver interface {
	// do carries out a command; the driver reads or fills buf.
	do(command uint32, c ctrl, buf []byte, limit time.Duration) error
	// all lists the devices that there are, whosoever they are.
	all() []uint32
	// serve begins to take requests of a device.
	serve(d *Device, i info) error
	// claim fails with EBUSY while a device has an exclusive user.
	claim(ctx context.Context, dev uint32) error
}

// kernel is the real driver.
type kernel struct{}

func (kernel) do(command uint32, c ctrl, buf []byte, limit time.Duration) error {
	if command == cmdStop || command == cmdTryStop {
		if err := stopInChild(command, c, limit); !errors.Is(err, child.ErrStart) {
			return err
		}
	}
	fd, err := unix.Open(controlPath, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", controlPath, err)
	}
	defer func() { _ = unix.Close(fd) }()
	addr := uint64(0)
	if len(buf) > 0 {
		late.hold(buf)
		addr = uint64(uintptr(unsafe.Pointer(&buf[0])))
	}
	res, err := uring.Command(fd, command, c.put(addr, len(buf)), limit)
	if errors.Is(err, unix.ETIMEDOUT) {
		return err // it may still write to buf
	}
	if len(buf) > 0 {
		late.free(buf)
	}
	switch {
	case err != nil:
		return &ringError{err}
	case res < 0:
		return unix.Errno(-res)
	}
	return nil
}

// ringError is one of io_uring, not of the driver.
type ringError struct{ error }

func (e *ringError) Unwrap() error { return e.error }

// late has the buffers that the kernel may write to: they are neither moved nor used for anything else.
var late held

type held struct {
	mu sync.Mutex
	m  map[*byte][]byte
}

func (h *held) hold(b []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.m == nil {
		h.m = map[*byte][]byte{}
	}
	h.m[&b[0]] = b
}

func (h *held) free(b []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.m, &b[0])
}

func (kernel) all() (devs []uint32) {
	names, _ := filepath.Glob("/sys/class/ublk-char/ublkc*")
	for _, name := range names {
		if n, err := strconv.ParseUint(strings.TrimPrefix(filepath.Base(name), "ublkc"), 10, 32); err == nil {
			devs = append(devs, uint32(n))
		}
	}
	return devs
}

// add makes a device that has not begun to be one.
func add(k driver, mark uint64, depth uint16, maxIO uint32) (info, error) {
	b := info{depth: depth, maxIO: maxIO, dev: anyNumber, flags: needed, mark: mark}.put()
	if err := k.do(cmdAdd, ctrl{dev: anyNumber}, b, patience); err != nil {
		return info{}, err
	}
	i, err := parseInfo(b)
	if err == nil && i.flags&needed != needed {
		err = errOld
	}
	if err != nil {
		_ = remove(k, i.dev)
	}
	return i, err
}

// errOld is why a kernel that has ublk is of no use.
var errOld = errors.New("this kernel's ublk driver does not support recovery or does not report its features; drbdd needs Linux 6.5 or later for ublk")

func look(k driver, dev uint32) (info, error) {
	b := make([]byte, infoSize)
	if err := k.do(cmdInfo, ctrl{dev: dev}, b, patience); err != nil {
		return info{}, err
	}
	return parseInfo(b)
}

// features are those of the driver.
func features(k driver) (uint64, error) {
	b := make([]byte, 8)
	err := k.do(cmdFeatures, ctrl{dev: anyNumber}, b, patience)
	// An old driver does not know the command. Linux 6.1 looks for the device first, and answers ENODEV.
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENODEV) {
		return 0, errOld
	}
	return ne.Uint64(b), err
}

// numbersOf are those of a device, for its nodes.
func numbersOf(k driver, dev uint32) (numbers, error) {
	b := askNumbers()
	if err := k.do(cmdGetParams, ctrl{dev: dev}, b, patience); err != nil {
		return numbers{}, err
	}
	return parseNumbers(b)
}

// stop ends I/O: what has begun is served to its end, later I/O fails.
func stop(k driver, dev uint32) error { return gone(k.do(cmdStop, ctrl{dev: dev}, nil, patience)) }

// remove deletes a device, now or when the last one who has it open ends.
func remove(k driver, dev uint32) error {
	err := k.do(cmdDeleteLater, ctrl{dev: dev}, nil, patience)
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINVAL) { // before Linux 6.9 a deletion waits for that
		err = k.do(cmdDelete, ctrl{dev: dev}, nil, time.Second)
		if errors.Is(err, unix.ETIMEDOUT) {
			err = nil
		}
	}
	return gone(err)
}

// gone takes what is not there any more for removed.
func gone(err error) error {
	if errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

// find looks for the device with a mark. One that was removed is there until the last one who has it open ends, beside
// the one that took its place.
func find(k driver, mark uint64) (found info, ok bool) {
	for _, n := range k.all() {
		if i, err := look(k, n); err == nil && i.mark == mark && (!ok || found.state == dead) {
			found, ok = i, true
		}
	}
	return found, ok
}

// Left tells whether a predecessor left the device whose server keeps its things at file. I/O on it waits.
func Left(file string) bool { return left(kernel{}, file) }

func left(k driver, file string) bool {
	i, ok := find(k, markOf(file))
	return ok && i.state != dead
}

// Users lists who has a device open that a predecessor left.
func Users(file string) ([]blockdev.Holder, error) {
	i, ok := find(kernel{}, markOf(file))
	if !ok || i.state == dead {
		return nil, nil
	}
	n, err := numbersOf(kernel{}, i.dev)
	if err != nil {
		return nil, err
	}
	return devnode.Holders(n.block, nil)
}

// Forget removes a device that a predecessor left and nobody will go on with.
func Forget(opt Options) error { return clean(kernel{}, opt) }

// devDir is where the kernel's nodes are.
var devDir = "/dev"

// charPath is what a server talks to the kernel by, blockPath the device itself.
func charPath(dev uint32) string  { return fmt.Sprintf("%s/ublkc%d", devDir, dev) }
func blockPath(dev uint32) string { return fmt.Sprintf("%s/ublkb%d", devDir, dev) }
