package machines

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

const (
	watchdogDefault = 60    // seconds, as in softdog
	watchdogMaximum = 65535 // seconds, as in softdog
	watchdogTick    = 50 * time.Millisecond
)

// watchdog emulates /dev/watchdog for one boot of a machine. A real driver would reset the host.
//
// heartbeatd requires a character device that answers the timeout ioctls. FUSE cannot provide a character device, and
// many kernels lack CUSE. So the device is a pseudo-terminal, and a seccomp filter passes those ioctls to the test.
type watchdog struct {
	master int         // of the pseudo-terminal
	device unix.Stat_t // of its slave
	ioctls ioctlListener

	seconds uint32    // the timeout
	expires time.Time // zero while the watchdog is disarmed
	open    bool
	magic   bool // The last byte written was V, so closing the device disarms the watchdog.
}

// attachWatchdog creates /dev/watchdog, and emulates it until ctx ends. It takes over the listener.
func (m *Machine) attachWatchdog(ctx context.Context, pid int, ioctls ioctlListener) error {
	master, slave, err := newTerminal(pid, "watchdog")
	if err != nil {
		return errors.Join(err, ioctls.close())
	}
	w := &watchdog{master: master, ioctls: ioctls, seconds: watchdogDefault}
	err = errors.Join(unix.Fstat(slave, &w.device), unix.Close(slave))
	m.lab.background.Go(func() error {
		defer func() { _, _ = unix.Close(master), ioctls.close() }()
		for last := time.Now(); ctx.Err() == nil; {
			w.ioctls.serve(watchdogTick, w.ioctl)
			now := time.Now() // Reading the clock first ensures that a delay of the test cannot cause a reset.
			if m.paused.Load() && !w.expires.IsZero() {
				w.expires = w.expires.Add(now.Sub(last))
			}
			last = now
			w.readDevice()
			if !w.expires.IsZero() && now.After(w.expires) {
				return m.reset(pid, Watchdog)
			}
		}
		return nil
	})
	return err
}

func (w *watchdog) restart() { w.expires = time.Now().Add(time.Duration(w.seconds) * time.Second) }

// readDevice notices that the machine has opened, written or closed the device.
func (w *watchdog) readDevice() {
	var data [4096]byte
	switch n, err := unix.Read(w.master, data[:]); {
	case n > 0:
		w.open, w.magic = true, bytes.HasSuffix(bytes.TrimSpace(data[:n]), []byte("V"))
		w.restart()
	case errors.Is(err, unix.EAGAIN):
		w.open = true
	case errors.Is(err, unix.EIO) && w.open:
		if w.magic {
			w.expires = time.Time{}
		} else if !w.expires.IsZero() {
			w.restart() // Linux does this after an unexpected close.
		}
		w.open, w.magic = false, false
	}
}

// ioctl answers WDIOC_SETTIMEOUT, WDIOC_GETTIMEOUT and WDIOC_KEEPALIVE.
func (w *watchdog) ioctl(call ioctlCall) unix.Errno {
	if !call.isFor(&w.device) {
		return unix.ENOTTY
	}
	switch call.request() {
	case unix.WDIOC_GETTIMEOUT:
		return call.copyArgument(unix.ProcessVMWritev, binary.NativeEndian.AppendUint32(nil, w.seconds))
	case unix.WDIOC_SETTIMEOUT:
		argument := make([]byte, 4)
		if errno := call.copyArgument(unix.ProcessVMReadv, argument); errno != 0 {
			return errno
		}
		seconds := binary.NativeEndian.Uint32(argument)
		if seconds < 1 || seconds > watchdogMaximum {
			return unix.EINVAL
		}
		w.seconds = seconds
	}
	w.open = true
	w.restart()
	return 0
}
