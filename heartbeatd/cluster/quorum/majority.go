package quorum

import (
	"slices"
	"time"
)

// Policy is the word of no_quorum.
type Policy uint8

const (
	Ignore Policy = iota // goes on, and takes over
	Freeze               // keeps what it runs, takes nothing
	Stop                 // stops everything in time
)

func (p Policy) String() string { return [...]string{"ignore", "freeze", "stop"}[p] }

// Right is what a node may do without one that it has lost.
type Right uint8

const (
	Unasked  Right = iota // no_quorum is ignore, or rests
	Nothing               // it is not decided yet, or others go on
	GoesOn                // with what it runs
	Inherits              // it may take over at once: the other one has stopped
)

// Confirmed is when a node sent its last packet that more than half of all nodes have got, this node included. others has
// such a time for each of the others; zero: none.
func Confirmed(others []time.Time) time.Time {
	newest := append(make([]time.Time, 0, 8), others...) // on the stack
	slices.SortFunc(newest, func(a, b time.Time) int { return b.Compare(a) })
	need := (len(others) + 1) / 2 // with this node that is more than half
	if need == 0 {
		return time.Time{}
	}
	return newest[need-1]
}

// A node has stopped everything within a time from the sending of its last packet that others confirmed. They wait a
// tenth longer from the receipt of its last packet, which was later. So the one is over before the other, if no clock
// runs ten per cent faster than another.

// These margins do not depend on the timings.
const (
	leastMargin = 800 * time.Millisecond // A node may act a little late.
	// resetMargin also covers a hung daemon that is killed in its last second. Linux then restarts the watchdog's timer,
	// whose shortest timeout is 1 s.
	resetMargin = 1100 * time.Millisecond
)

// WithMargin is how long others wait for a right of a node to end, which lasts for that time by its own clock.
func WithMargin(within time.Duration) time.Duration { return within + max(within/10, leastMargin) }

// Waits is how long others wait for a node that has to stop within a time.
func Waits(within time.Duration) time.Duration { return max(WithMargin(within), within+resetMargin) }
