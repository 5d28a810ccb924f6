package proc

import (
	"time"

	"golang.org/x/sys/unix"
)

// Uptime returns the time since the boot. All processes share this clock, and it cannot be set.
func Uptime() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // It cannot fail for this clock.
	return time.Duration(ts.Nano())
}
