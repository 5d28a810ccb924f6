package flusher

import (
	"os"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file sets a thread attribute for a whole process that was built with cgo, where
// syscall.AllThreadsSyscall is not available. It sets the attribute on one thread and executes the program again from
// that thread, so that all threads of the new image inherit it.

// nameEnv marks the second execution. Its value is the process name, which executing /proc/self/exe changes to "exe".
const nameEnv = "DRBDD_PROCESS_NAME"

// MustInherit reports whether this build lacks syscall.AllThreadsSyscall.
func MustInherit() bool {
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_GETPID, 0, 0, 0)
	return errno == unix.ENOTSUP
}

// InheritPrctl turns a prctl option on and executes the program again, with the same PID, arguments and environment.
// It returns nil in the second execution. Call it before the program has had any effect.
func InheritPrctl(option int) error {
	if name, again := os.LookupEnv(nameEnv); again {
		_ = os.Unsetenv(nameEnv)
		return os.WriteFile("/proc/self/comm", []byte(name), 0)
	}
	name, err := os.ReadFile("/proc/self/comm")
	if err != nil {
		return err
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(option, 1, 0, 0, 0); err != nil {
		return err
	}
	return unix.Exec("/proc/self/exe", os.Args, append(os.Environ(), nameEnv+"="+strings.TrimSuffix(string(name), "\n")))
}
