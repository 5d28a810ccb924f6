package fuse

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/devnode"
)

// Forget removes a device that a predecessor left with the keeper; st and files are as for Resume.
// While the device is open, the error is a *blockdev.BusyError and the keeper keeps it. Its page cache
// must not wait for the next promotion, because the peer may write in the meantime.
func Forget(opt Options, st []byte, files []*os.File) error {
	opt.defaults()
	s, l, err := inherit(st, files)
	if err != nil {
		return errors.Join(err, opt.Keeper.Drop(opt.Name))
	}
	closeFiles(files[2:])
	dirty, _ := l.dirty()
	if err = l.detach(); err != nil {
		_, _ = files[0].Close(), l.f.Close()
		if errors.Is(err, unix.EBUSY) {
			err = &blockdev.BusyError{Device: s.Node}
		}
		return errors.Join(err, opt.Keeper.Release(opt.Name))
	}
	if dirty {
		opt.Log(lostWrites, s.Node, "the previous drbdd did not write them")
	}
	devnode.Leave(s.Node, l.dev)
	err = opt.Keeper.Drop(opt.Name)
	_ = files[0].Close() // ends the connection, so the close of the loop device waits for nothing
	l.release()
	if err != nil {
		return fmt.Errorf("cannot remove the file descriptors from the keeper: %w", err)
	}
	return unmount(s.File)
}
