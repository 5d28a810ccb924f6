package fuse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/drbdd/blockdev/internal/child"
)

const loopMajor = 7

// loop is an attached loop device. The descriptor stays open: so nobody else's detach
// (losetup -D) takes the device away while it is idle. When the last of those who hold it ends
// (we, the keeper, applications) the kernel detaches it (AUTOCLEAR).
type loop struct {
	f      *os.File
	number int
	dev    uint64 // as stat has it

	madeNode bool        // we created /dev/loopN, so the kernel does not remove it
	clearing *child.Call // the last LOOP_CLR_FD of detach
}

func (l *loop) path() string { return fmt.Sprintf("/dev/loop%d", l.number) }

// attachLoop puts a loop device on the file, with direct I/O.
func attachLoop(file string, info blockdev.Info) (*loop, error) {
	flags := uint32(unix.LO_FLAGS_DIRECT_IO | unix.LO_FLAGS_AUTOCLEAR)
	if info.ReadOnly {
		flags |= unix.LO_FLAGS_READ_ONLY
	}
	for range 50 {
		l, err := unusedLoop()
		if err != nil {
			return nil, err
		}
		err = child.ConfigureLoop(l.f, file, uint32(info.BlockSize), flags).Wait(context.Background())
		if errors.Is(err, unix.EBUSY) {
			l.f.Close() // somebody else was faster
			continue
		}
		if err == nil {
			err = l.wantDirect()
		}
		if err == nil {
			err = devnode.DeletePartitions(l.f, l.dev)
		}
		if err == nil && !info.ReadOnly { // a read-only loop device has no write cache
			err = l.resetQueue(info.MaxRange)
		}
		if err != nil {
			l.release()
			return nil, fmt.Errorf("attach %s: %w", l.path(), err)
		}
		return l, nil
	}
	return nil, errors.New("other programs took every free loop device before drbdd could attach it")
}

func openLoop(n int) (*loop, error) {
	dev, err := deviceNumber(n)
	if err != nil {
		return nil, err
	}
	l := &loop{number: n, dev: dev}
	if _, err := os.Stat(l.path()); os.IsNotExist(err) {
		// Where nobody makes nodes by himself (no devtmpfs).
		if err := unix.Mknod(l.path(), unix.S_IFBLK|0o660, int(dev)); err != nil {
			return nil, fmt.Errorf("make %s: %w", l.path(), err)
		}
		l.madeNode = true
	}
	if !devnode.IsDevice(l.path(), dev) { // one that was made by hand
		return nil, fmt.Errorf("%s is not loop device %d (device number %s); remove that file", l.path(), n, devnode.Number(dev))
	}
	l.f, err = os.OpenFile(l.path(), os.O_RDWR, 0)
	return l, err
}

// sysBlock has a directory for each block device; tests have one of their own.
var sysBlock = "/sys/block"

// deviceNumber is the number of loop device n. Its minor is not n where the loop devices have room for
// partitions (loop.max_part).
func deviceNumber(n int) (uint64, error) {
	b, err := os.ReadFile(fmt.Sprintf("%s/loop%d/dev", sysBlock, n))
	if err != nil {
		var st unix.Stat_t
		if unix.Stat(fmt.Sprintf("/dev/loop%d", n), &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK {
			return st.Rdev, nil
		}
		return 0, fmt.Errorf("cannot read the device number of loop device %d: %w", n, err)
	}
	var major, minor uint32
	if _, err := fmt.Sscanf(string(b), "%d:%d", &major, &minor); err != nil {
		return 0, fmt.Errorf("invalid device number of loop device %d: %q", n, b)
	}
	return unix.Mkdev(major, minor), nil
}

// wantDirect makes sure that direct I/O is on: through the page cache a killed server would
// lose what it acknowledged. It fails with ENXIO if the device is detached or going away.
//
// That makes it the way to ask for the state, too. LOOP_GET_STATUS may send a request to our own file.
func (l *loop) wantDirect() error {
	if err := unix.IoctlSetInt(int(l.f.Fd()), unix.LOOP_SET_DIRECT_IO, 1); err != nil {
		return fmt.Errorf("cannot enable direct I/O: %w", err)
	}
	return nil
}

// detach takes the device from the file if nobody but us has it open; the device is free
// when l.f is closed. Otherwise it returns EBUSY and nothing has changed. It does not wait for I/O.
//
// LOOP_CLR_FD succeeds on a busy device as well: it only marks it, as it is already. A device that is
// going away answers ENXIO, and nobody can open it any more. A mount, an open partition and any other
// opener count alike.
func (l *loop) detach() error {
	l.clearing = child.ClearLoop(l.f)
	for waiting := true; waiting; {
		select {
		case <-l.clearing.Done():
			waiting = false
		case <-time.After(flowInterval):
			if errors.Is(l.wantDirect(), unix.ENXIO) {
				return nil // an older kernel waits for the last requests, which end with the FUSE connection
			}
		}
	}
	err := l.clearing.Wait(context.Background())
	if errors.Is(err, child.ErrStart) { // a lack of memory must not keep the node Primary
		err = l.clear()
	}
	if err != nil && !errors.Is(err, unix.ENXIO) {
		return fmt.Errorf("detach %s: %w", l.path(), err)
	}
	switch err := l.wantDirect(); {
	case errors.Is(err, unix.ENXIO):
		return nil
	case err != nil:
		return fmt.Errorf("status of %s: %w", l.path(), err)
	}
	return unix.EBUSY
}

// clear detaches now or, while others have the device open, at their end. It may wait for the requests
// of the device, so the FUSE connection should have ended.
func (l *loop) clear() error {
	err := unix.IoctlSetInt(int(l.f.Fd()), unix.LOOP_CLR_FD, 0)
	if err != nil && !errors.Is(err, unix.ENXIO) {
		return fmt.Errorf("detach %s: %w", l.path(), err)
	}
	return nil
}

// size returns the size in bytes, or -1. Unlike lseek, it does not wait for a discard that this process has to answer.
func (l *loop) size() (n int64) {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, l.f.Fd(), unix.BLKGETSIZE64, uintptr(unsafe.Pointer(&n))); errno != 0 {
		return -1
	}
	return n
}
