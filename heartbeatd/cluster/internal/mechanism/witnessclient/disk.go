package witnessclient

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file persists the quorum state in hb_quorum. A disk that fails or hangs must not stop a failover, so the node acts
// on a new state at once where quorum.Mind.MayPrecedeDisk allows it, and the disk follows.

// Unwritten is a quorum state that a node has acted on while its disk may hold another one.
type Unwritten struct {
	Mind     quorum.Mind
	Harmless bool // Every state that the disk may hold is quorum.Mind.Harmless.
}

// disk is what this node knows about hb_quorum. A write that failed or hangs may still reach the disk.
type disk struct {
	state    quorum.Mind // This is the last state that was written successfully.
	exact    bool        // No write has begun since.
	harmless bool        // That state and all that were tried since are Harmless.
	tested   time.Time   // The last write succeeded at this time.

	wanted  *quorum.Mind // The node cannot act on this state before it is written. Each step sets it again.
	writing *quorum.Mind
	id      uint64
	retryAt time.Time
	behind  time.Time // No write has succeeded since this time. It is zero if the last one did.

	noted *Unwritten
}

// diskSlow is the time after which an unfinished write is reported.
const diskSlow = 2 * time.Second

func (d *disk) holds(state quorum.Mind) bool { return d.exact && d.state == state }

// behindFor reports whether writes have failed or hung for the given time.
func (d *disk) behindFor(now time.Time, limit time.Duration) bool {
	return !d.behind.IsZero() && now.Sub(d.behind) >= limit
}

// OnDisk reports whether hb_quorum holds the present state.
func (c *Client) OnDisk() bool { return c.disk.holds(c.state) }

// Writing reports whether a write is in progress, and is not overdue.
func (c *Client) Writing() bool {
	return c.disk.writing != nil && !c.disk.behindFor(c.facts.Now(), diskSlow)
}

// Persist starts the next write, if one is needed and none is in progress. leaving says that Leave has been called.
func (c *Client) Persist(leaving bool) {
	now, d, next := c.facts.Now(), &c.disk, c.state
	if d.wanted != nil {
		next, d.wanted = *d.wanted, nil
	}
	if leaving {
		next = c.state.Left()
	}
	if d.writing != nil || d.holds(next) || now.Before(d.retryAt) {
		return
	}
	if d.harmless && !next.Harmless() && (!d.exact || now.After(d.tested)) {
		// Test the disk with its present content first. If a write of next failed, next might be on the disk all the
		// same, and this node could not rejoin its peer until the disk is repaired.
		next = d.state
	}
	d.id++
	d.writing, d.exact, d.harmless = &next, false, d.harmless && next.Harmless()
	if d.behind.IsZero() {
		d.behind = now
	}
	c.noteUnwritten()
	c.out.Store(d.id, next)
}

// Stored takes the result of a write, and reports whether the write in progress has succeeded.
func (c *Client) Stored(id uint64, ok bool) bool {
	now, d := c.facts.Now(), &c.disk
	if d.writing == nil || id != d.id {
		return false
	}
	written := *d.writing
	d.writing = nil
	if !ok {
		d.retryAt = now.Add(retryInterval)
		return false
	}
	d.state, d.exact, d.harmless = written, true, written.Harmless()
	d.tested, d.behind = now, time.Time{}
	c.noteUnwritten()
	return true
}

func (c *Client) noteUnwritten() {
	d := &c.disk
	var state *Unwritten
	if !c.OnDisk() {
		state = &Unwritten{Mind: c.state, Harmless: d.harmless}
	}
	if state == d.noted || state != nil && d.noted != nil && *state == *d.noted {
		return
	}
	d.noted = state
	c.out.NoteUnwritten(state)
}
