// Package tracetest adds all that a replication core shows to a trace hash. Only tests use it.
package tracetest

import (
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/tests/kit/tracehash"
)

// Core is a replica.Resource, or a test's wrapper around one.
type Core interface {
	Next() time.Time
	Changes() uint64
	View() replica.View
}

// Recorder hashes the steps of one core.
type Recorder struct {
	Trace  *tracehash.Trace // If it is nil, nothing is hashed.
	Daemon int              // It distinguishes the cores that share a trace.

	viewed time.Time
}

// Add hashes the actions of a step, which it returns. It also hashes Next and Changes, and once per second the View.
func (c *Recorder) Add(core Core, now time.Time, actions []replica.Action) []replica.Action {
	if c.Trace == nil {
		return actions
	}
	for _, a := range actions {
		effect, text := splitText(a)
		c.Trace.Add(c.Daemon, now, effect, text)
	}
	c.Trace.Add(c.Daemon, now, []any{core.Next(), core.Changes()}, nil)
	if now.Sub(c.viewed) >= time.Second {
		c.viewed = now
		c.Trace.Add(c.Daemon, now, nil, core.View())
	}
	return actions
}

// splitText separates the effect of an action from its text for people. Either one can be nil.
func splitText(a replica.Action) (effect, text any) {
	switch a := a.(type) {
	case replica.Log:
		return nil, a
	case replica.Emergency:
		return replica.Emergency{}, a.Reason
	case replica.Reply:
		if info := a.Info; len(info) > 0 {
			a.Info = nil
			return a, info
		}
	}
	return a, nil
}
