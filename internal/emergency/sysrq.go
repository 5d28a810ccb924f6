package emergency

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	sysrqTrigger = "/proc/sysrq-trigger"
	// initialPIDNamespace is the inode number that Linux reserves for that namespace.
	initialPIDNamespace = 0xEFFFFFFC
	// announceLimit is how long the last log line may delay the reset. The log's disk may be the cause of the emergency.
	announceLimit = 250 * time.Millisecond
)

// ownsMachine reports whether reboot(2) would reset the machine. In a container that call ends only the container, or is
// refused, whereas SysRq would reset the host.
func ownsMachine() bool {
	var namespace unix.Stat_t
	if unix.Stat("/proc/self/ns/pid", &namespace) != nil || namespace.Ino != initialPIDNamespace {
		return false
	}
	var caps [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0])
	return err == nil && caps[0].Effective&(1<<unix.CAP_SYS_BOOT) != 0
}

// resetAtOnce returns only if SysRq is unavailable. Unlike reboot(2), SysRq neither runs the reboot notifiers, which stop
// the watchdogs, nor shuts the devices down, which can hang. The setting kernel.sysrq does not restrict the trigger file.
func resetAtOnce(trigger string, announce func()) {
	announced := make(chan struct{})
	go func() {
		defer close(announced)
		announce()
	}()
	select {
	case <-announced:
	case <-time.After(announceLimit):
	}
	if f, err := os.OpenFile(trigger, os.O_WRONLY, 0); err == nil {
		_, _ = f.WriteString("b")
		_ = f.Close()
	}
}
