package model

import (
	"time"
)

// LateSteps are the limits of the buckets of Lateness.
var LateSteps = [...]time.Duration{10 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond,
	500 * time.Millisecond, time.Second, 2500 * time.Millisecond, 5 * time.Second}

// Lateness counts by how much the interval between two heartbeats has exceeded keepalive.
type Lateness struct {
	Counts [len(LateSteps) + 1]uint64 `json:"counts"` // at most the first step, at most the second, ..., more than the last
	SumUS  int64                      `json:"sum_us"`
}

// Add counts one heartbeat.
func (l *Lateness) Add(late time.Duration) {
	i := 0
	for i < len(LateSteps) && late > LateSteps[i] {
		i++
	}
	l.Counts[i]++
	l.SumUS += max(late, 0).Microseconds()
}

// Way is how a link carries messages, for advice.
type Way struct {
	Link string // the link's name
	Kind string // the directive of ha.cf: bcast, ucast, mcast, serial, ...
	Port int    // UDP
}
