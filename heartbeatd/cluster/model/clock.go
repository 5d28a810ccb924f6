package model

import (
	"time"
)

// Clock is the time of the current step and of the first one.
type Clock struct {
	Now     time.Time
	Started time.Time
}

func (c *Clock) Advance(now time.Time) { c.Now = now }
func (c *Clock) Start()                { c.Started = c.Now }

// Earliest collects the smallest non-zero time.
type Earliest struct{ At time.Time }

func (e *Earliest) Add(t time.Time) {
	if !t.IsZero() && (e.At.IsZero() || t.Before(e.At)) {
		e.At = t
	}
}

// Due reports whether the deadline t has been reached. The zero deadline is never reached.
func (c *Clock) Due(t time.Time) bool { return Due(c.Now, t) }

// Format formats a time of the past by the clock as it is set now.
func (c *Clock) Format(at time.Time) string {
	return c.Now.Add(at.Sub(c.Now)).UTC().Format(time.DateTime) + " UTC"
}
