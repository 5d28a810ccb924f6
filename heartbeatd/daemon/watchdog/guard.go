package watchdog

import (
	"fmt"
	"time"
)

// Fixed returns the timeout of a driver that has refused or raised the usual one, and otherwise 0.
func (d *Device) Fixed() time.Duration {
	if d == nil || !d.refused && d.granted <= d.usual {
		return 0
	}
	return time.Duration(d.granted) * time.Second
}

// Unguarded says why a machine that hangs would not surely be reset within limit, or returns "". A device that was
// disarmed for a stop of the daemon has no problem.
func (d *Device) Unguarded(limit time.Duration) string {
	switch {
	case d == nil:
		return "no watchdog is open"
	case d.failed:
		return "the watchdog was closed after a failed write"
	case d.granted == 0 && d.refused:
		return "the watchdog refused its timeout and reports none"
	case d.granted == 0:
		return "the watchdog does not report its timeout"
	case d.Fixed() > limit:
		return fmt.Sprintf("the watchdog needs %d s, but only %d s are allowed", d.granted, limit/time.Second)
	case d.refused:
		return fmt.Sprintf("the watchdog refused its timeout and keeps %d s", d.granted)
	}
	return ""
}
