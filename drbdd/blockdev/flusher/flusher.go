// Package flusher keeps a process that serves a block device out of its own way when memory is short.
//
// The kernel frees memory by writing dirty pages, and has whoever wants memory wait for that. If those pages belong
// to a device that we serve, a thread of ours that waits there waits for itself, and the device stands still for
// ever. PR_SET_IO_FLUSHER (Linux 5.6) keeps a thread from it, that one alone: threads and processes that it
// starts inherit the state, those that are there already do not get it.
package flusher

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// memallocNoIO is the flag of a task (PF_MEMALLOC_NOIO) by which PR_SET_IO_FLUSHER shows in /proc.
const memallocNoIO = 0x00080000

// Protect puts every thread of the process into that state, so those that the runtime starts later, by whichever of
// them, have it too, and so do programs that we run: one may be what frozen I/O waits for. It looks whether
// that is so; the error says what is missing.
func Protect() error {
	_, _, no := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0, 0)
	if no != 0 {
		if left, err := Exposed(os.Getpid()); err == nil && len(left) == 0 {
			return nil // inherited from who started us
		}
	}
	if no == unix.ENOTSUP {
		// A build with cgo has to inherit the state. Reading it fails for the same reasons as setting it.
		if _, _, refusal := unix.Syscall6(unix.SYS_PRCTL, unix.PR_GET_IO_FLUSHER, 0, 0, 0, 0, 0); refusal != 0 {
			no = refusal
		}
	}
	switch no {
	case 0:
	case unix.EPERM:
		return errors.New("the kernel refuses PR_SET_IO_FLUSHER: drbdd needs the capability CAP_SYS_RESOURCE; check the settings of its container or systemd unit")
	case unix.EINVAL:
		return errors.New("the kernel does not support PR_SET_IO_FLUSHER, which needs Linux 5.6 or later")
	case unix.ENOTSUP:
		return errors.New("cannot set PR_SET_IO_FLUSHER for all threads because drbdd was built with cgo; build it with CGO_ENABLED=0")
	default:
		return fmt.Errorf("PR_SET_IO_FLUSHER: %w", no)
	}
	left, err := Exposed(os.Getpid())
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("PR_SET_IO_FLUSHER is not set in threads %v", left)
	}
	return err
}

// Exposed lists the threads of a process that are not in that state.
func Exposed(pid int) (threads []int, err error) {
	tasks := fmt.Sprintf("/proc/%d/task/", pid)
	dir, err := os.ReadDir(tasks)
	if err != nil {
		return nil, err
	}
	for _, d := range dir {
		b, err := os.ReadFile(tasks + d.Name() + "/stat")
		if err != nil {
			continue // it ended
		}
		id, err := strconv.Atoi(d.Name())
		if err != nil {
			return nil, err
		}
		flags, err := taskFlags(string(b))
		if err != nil {
			return nil, err
		}
		if flags&memallocNoIO == 0 {
			threads = append(threads, id)
		}
	}
	slices.Sort(threads)
	return threads, nil
}

// taskFlags is field 9 of a stat file. Field 2, the name, may have blanks and parentheses.
func taskFlags(stat string) (uint64, error) {
	f := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(f) < 7 {
		return 0, fmt.Errorf("cannot parse the stat file of a thread: %q", stat)
	}
	return strconv.ParseUint(f[6], 10, 64)
}
