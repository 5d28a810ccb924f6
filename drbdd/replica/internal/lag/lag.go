// Package lag decides when one copy of a mirror is so much slower than the other that it is evicted, and when it may
// return. The package is pure: the replication core passes it a Sample of each copy every Interval.
//
// A copy collects delay while its requests are slow and those of the other copy are not, and loses the delay at half
// that rate. It is evicted when the delay reaches a limit, but only if a recent probe shows that the other copy works.
// Without the probe, an idle copy on the same stalled storage would look healthy.
package lag

import "time"

const (
	// Interval is the time between two samples.
	Interval = 250 * time.Millisecond
	// Slow is the age from which a request is slow.
	Slow = 500 * time.Millisecond

	ratio         = 10              // An evicted copy is at least this many times slower than the remaining copy.
	probeValidity = 2 * time.Second // This counts from the start of the probe.

	// A copy that completes busyRate bytes a second has a long queue because it is busy, which is not a fault.
	busyRate    = 1 << 20
	requestCost = 32 << 10         // A smaller request counts as this many bytes.
	maxCredit   = 2 * time.Second  // Completed work excuses at most this much later waiting.
	hung        = 30 * time.Second // Other work does not excuse a request of this age.
)

// Copy is the recent speed of one copy. The zero value is that of a healthy copy.
type Copy struct {
	wait   time.Duration // the age of its oldest request in the last sample
	peak   time.Duration // the longest recent wait; it halves in about a second
	delay  time.Duration
	credit time.Duration
	probed time.Time // when the last successful probe began
}

// Completed records that the copy has completed a request of that many bytes. Work beyond maxCredit reduces the delay.
// A saturated disk with a write cache alternates between bursts and long flushes, and the flushes would otherwise add up.
func (c *Copy) Completed(size uint32) {
	c.credit += time.Duration(max(size, requestCost)) * time.Second / busyRate
	if surplus := c.credit - maxCredit; surplus > 0 && c.wait < hung {
		c.delay = max(c.delay-surplus, 0)
	}
	c.credit = min(c.credit, maxCredit)
}

// Probed records a successful probe.
func (c *Copy) Probed(began, now time.Time) { c.probed, c.peak = began, max(c.peak, now.Sub(began)) }

// Sample takes the age of the oldest request of this copy (wait) and of its mirror (other). The delay does not grow beyond limit.
func (c *Copy) Sample(wait, other, limit time.Duration) {
	busy := c.credit >= Interval && wait < hung
	switch {
	case wait < Slow || other >= Slow:
		c.delay -= Interval / 2
	case busy:
		c.delay -= Interval / 4
	case c.wait < Slow:
		c.delay += Slow // The request has waited this long before it counted.
	default:
		c.delay += Interval // The real time may be longer, if the whole process was paused.
	}
	c.delay = min(max(c.delay, 0), limit)
	c.wait, c.peak, c.credit = wait, max(wait, c.peak*5/6), max(c.credit-Interval, 0)
}

// Waiting reports whether the last sample had a slow request.
func (c *Copy) Waiting() bool { return c.wait >= Slow }

// Delay returns the delay that the copy has collected.
func (c *Copy) Delay() time.Duration { return c.delay }

// Outruns reports whether this copy is known to work, and to be much faster than the given copy.
func (c *Copy) Outruns(other *Copy, now time.Time) bool {
	return !c.Waiting() && now.Sub(c.probed) <= probeValidity && c.peak*ratio <= other.peak
}

const (
	// FirstPause is how long a copy stays out after its first eviction.
	FirstPause = 10 * time.Second
	// MaxPause is the limit up to which each further eviction doubles that time.
	MaxPause = 5 * time.Minute

	probation = time.Minute // A copy that has been in sync for this long is trusted again.
)

// Backoff is the history of a copy's evictions. The zero value is that of a trusted copy.
type Backoff struct {
	pause   time.Duration
	healthy time.Duration
}

// Evicted records an eviction, and returns how long the copy stays out.
func (b *Backoff) Evicted() time.Duration {
	*b = Backoff{pause: min(max(2*b.pause, FirstPause), MaxPause)}
	return b.pause
}

// Healthy records that the copy was in sync and without delay for one Interval.
func (b *Backoff) Healthy() {
	if b.healthy += Interval; b.healthy >= probation {
		*b = Backoff{}
	}
}

// Limit returns the delay at which the copy is evicted. It is a quarter of the usual one after a recent eviction, so that
// a failed readmission costs the applications little.
func (b *Backoff) Limit(usual time.Duration) time.Duration {
	if b.pause > 0 {
		return usual / 4
	}
	return usual
}
