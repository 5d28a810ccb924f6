package machines

import (
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ioctlListener receives the watchdog ioctls of a machine's processes. See seccomp_unotify(2).
type ioctlListener int

// ioctlCall is struct seccomp_notif.
type ioctlCall struct {
	id   uint64
	pid  uint32
	_    [20]byte // flags, system call, architecture and instruction pointer
	args [6]uint64
}

// ioctlResult is struct seccomp_notif_resp.
type ioctlResult struct {
	id    uint64
	_     int64  // return value
	errno int32  // negative
	_     uint32 // flags
}

// watchdogFilter selects three ioctls. Its offsets are those of struct seccomp_data on a little-endian CPU.
var watchdogFilter = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 0}, // the system call
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_IOCTL, Jf: 4},
	{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 24}, // its second argument
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.WDIOC_SETTIMEOUT, Jt: 3},
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.WDIOC_GETTIMEOUT, Jt: 2},
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.WDIOC_KEEPALIVE, Jt: 1},
	{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
}

// startWithListener starts a command with watchdogFilter, which all its descendants inherit.
//
// A filter cannot be removed, so the command starts on a thread that never runs anything else. That thread is parked
// for good: if it ended, the kernel would send Pdeathsig to the processes that other tests had started on it before.
func startWithListener(cmd *exec.Cmd) (ioctlListener, error) {
	var listener ioctlListener
	start := func() error {
		program := unix.SockFprog{Len: uint16(len(watchdogFilter)), Filter: &watchdogFilter[0]}
		const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
		if errno != 0 {
			return fmt.Errorf("install the seccomp filter for /dev/watchdog: %w", errno)
		}
		listener = ioctlListener(fd)
		if err := cmd.Start(); err != nil {
			return errors.Join(err, listener.close())
		}
		return nil
	}
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		started <- start()
		select {}
	}()
	err := <-started
	return listener, err
}

func (l ioctlListener) close() error { return unix.Close(int(l)) }

// serve answers one call, if one arrives within the timeout. It ignores errors, which mean that a signal has
// interrupted or killed the caller.
func (l ioctlListener) serve(timeout time.Duration, answer func(ioctlCall) unix.Errno) {
	ready := []unix.PollFd{{Fd: int32(l), Events: unix.POLLIN}}
	if _, err := unix.Poll(ready, int(timeout.Milliseconds())); err != nil || ready[0].Revents&unix.POLLIN == 0 {
		return
	}
	var call ioctlCall
	if l.control(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) {
		l.control(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&ioctlResult{id: call.id, errno: -int32(answer(call))}))
	}
}

// control sends a request to the listener, and reports whether it has succeeded.
func (l ioctlListener) control(request uintptr, argument unsafe.Pointer) bool {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(l), request, uintptr(argument)); errno != unix.EINTR {
			return errno == 0
		}
	}
}

func (c ioctlCall) request() uint32 { return uint32(c.args[1]) }

// isFor reports whether the call's descriptor refers to the file.
func (c ioctlCall) isFor(file *unix.Stat_t) bool {
	var st unix.Stat_t
	return unix.Stat(fmt.Sprintf("/proc/%d/fd/%d", c.pid, int32(c.args[0])), &st) == nil && st.Dev == file.Dev && st.Ino == file.Ino
}

// copyArgument reads or writes the memory to which the call's argument points.
func (c ioctlCall) copyArgument(transfer func(int, []unix.Iovec, []unix.RemoteIovec, uint) (int, error), data []byte) unix.Errno {
	local := unix.Iovec{Base: &data[0]}
	local.SetLen(len(data))
	if _, err := transfer(int(c.pid), []unix.Iovec{local}, []unix.RemoteIovec{{Base: uintptr(c.args[2]), Len: len(data)}}, 0); err != nil {
		return unix.EFAULT
	}
	return 0
}
