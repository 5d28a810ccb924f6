package watchdog

import (
	"cmp"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// Shortest is the shortest timeout that is requested from a measured driver. With less, Measure itself could reset a busy machine.
const Shortest = arbiter.ShortestWatchdog

// Measure finds the driver's shortest timeout, so that PetWithin never exceeds its limit. Finding it only when it is needed
// would be too late, because a driver that raises a timeout also restarts its timer with it.
func (d *Device) Measure() {
	if !d.Armed() || d.granted == 0 {
		return
	}
	d.least = d.granted
	for seconds := int(Shortest / time.Second); seconds < d.granted; seconds++ {
		if d.setTimeout(seconds) == nil {
			d.least = d.seconds
			break
		}
	}
	_ = d.setTimeout(d.usual) // Unguarded reports a refusal.
}

// Fixed returns the timeout that Measure has found, or 0.
func (d *Device) Fixed() time.Duration {
	if d == nil {
		return 0
	}
	return d.resetAfter(d.least)
}

// resetAfter returns the time from a feed to the reset, for a timeout in seconds.
func (d *Device) resetAfter(seconds int) time.Duration {
	return time.Duration(seconds*d.expiries) * time.Second
}

const writesFail = "writes to the watchdog fail or hang"

// Unguarded says why a machine that hangs would not surely be reset within limit, or returns "". A device that was
// disarmed for a stop of the daemon has no problem.
func (d *Device) Unguarded(limit time.Duration) string {
	switch {
	case d == nil:
		return "no watchdog is open"
	case d.failed:
		return writesFail
	case d.granted == 0 && d.refused:
		return "the watchdog refused its timeout and reports none"
	case d.granted == 0:
		return "the watchdog does not report its timeout"
	case time.Duration(cmp.Or(d.least, d.granted))*time.Second > limit:
		return fmt.Sprintf("the watchdog needs %d s, but only %d s are allowed", cmp.Or(d.least, d.granted), limit/time.Second)
	case d.refused:
		return fmt.Sprintf("the watchdog refused its timeout and keeps %d s", d.granted)
	}
	return ""
}
