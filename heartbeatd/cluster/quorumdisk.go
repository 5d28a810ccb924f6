package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

// This file brings the quorum state of this node (hb_quorum) to its disk. A disk that fails or hangs must not stop a
// failover, so the node acts on a new state at once where quorum.Mind.MayPrecedeDisk allows it, and the disk follows.

// Unwritten is a quorum state that a node has acted on while its disk may hold another one.
type Unwritten struct {
	Mind     quorum.Mind
	Harmless bool // every state that the disk may hold is quorum.Mind.Harmless
}

// NoteUnwritten keeps State in memory that outlives the daemon but not a reboot, for the next daemon's Quorum.Unwritten.
// It must be done before the actions that follow it. A nil State means that the disk has caught up.
type NoteUnwritten struct{ State *Unwritten }

func (NoteUnwritten) action() {}

// quorumDisk is what this node knows about hb_quorum. A write that failed or hangs may still reach the disk.
type quorumDisk struct {
	mind     quorum.Mind // the last state that was written successfully
	exact    bool        // no write has begun since
	harmless bool        // mind and all states that were tried since are Harmless
	tested   time.Time   // when the last write succeeded

	wanted  *quorum.Mind // a state that the node cannot act on before it is written; renewed in every step
	writing *quorum.Mind // the write in progress
	id      uint64
	retryAt time.Time
	behind  time.Time // since when writes have not succeeded; zero if the last one did

	noted *Unwritten
}

const (
	diskSlow    = 2 * time.Second // A disk that has not completed a write of hb_quorum in this time is reported.
	goodbyeWait = time.Second     // A node that has stopped its services waits this long for the write before its goodbye.
)

func (n *Node) initQuorumDisk() {
	q, b := &n.cfg.Quorum, &n.baton
	b.mind, b.disk = q.Mind, quorumDisk{mind: q.Mind, exact: true, harmless: q.Mind.Harmless()}
	if u := q.Unwritten; u != nil {
		b.mind, b.disk.noted = u.Mind, u
		b.disk.exact, b.disk.harmless = false, b.disk.harmless && u.Harmless
	}
}

func (d *quorumDisk) holds(m quorum.Mind) bool { return d.exact && d.mind == m }

// become changes the quorum state if that is safe now. Otherwise it requests the write, and a later step calls it again.
func (b *baton) become(next quorum.Mind) {
	if b.disk.holds(next) || b.mind.MayPrecedeDisk(next, b.disk.harmless) {
		b.setMind(next)
	} else {
		b.disk.wanted = &next
	}
}

func (b *baton) setMind(next quorum.Mind) {
	n := b.n
	if b.mind.Word != next.Word {
		n.log(Info, "quorum: %s -> %s", b.mind.Word, next.Word)
		b.held, b.elected, b.changedAt = false, false, n.now
	}
	b.mind = next
	b.noteUnwritten()
	if p := n.partner(); p.vote.known && p.vote.mind.Word == quorum.Both && next.Word == quorum.Both {
		p.vote.joined = true
	}
	if n.shutdown.phase != lingering && !n.stopping {
		n.sendStatus() // the peer follows
	}
}

// syncQuorumDisk starts the next write, if one is needed and none is in progress.
func (b *baton) syncQuorumDisk() {
	n := b.n
	d, next := &b.disk, b.mind
	if d.wanted != nil {
		next, d.wanted = *d.wanted, nil
	}
	if n.partner() == nil || d.writing != nil || d.holds(next) || n.now.Before(d.retryAt) {
		return
	}
	if d.harmless && !next.Harmless() && (!d.exact || n.now.After(d.tested)) {
		// Test the disk with its present content first. If a write of next failed, next might be on the disk all the
		// same, and this node could not rejoin its peer until the disk is repaired.
		next = d.mind
	}
	d.id++
	d.writing, d.exact, d.harmless = &next, false, d.harmless && next.Harmless()
	if d.behind.IsZero() {
		d.behind = n.now
	}
	b.noteUnwritten()
	n.do(KeepMind{ID: d.id, Mind: next})
}

func (n *Node) mindKept(ev MindKept) {
	d := &n.baton.disk
	if d.writing == nil || ev.ID != d.id {
		return
	}
	written := *d.writing
	d.writing = nil
	if !ev.OK {
		d.retryAt = n.now.Add(batonAgain)
		return
	}
	d.mind, d.exact, d.harmless = written, true, written.Harmless()
	d.tested, d.behind = n.now, time.Time{}
	n.baton.noteUnwritten()
	if n.shutdown.goodbye && n.shutdown.phase == releasing {
		n.shutdown.at = n.now
	}
}

func (b *baton) noteUnwritten() {
	d := &b.disk
	var state *Unwritten
	if !d.holds(b.mind) {
		state = &Unwritten{Mind: b.mind, Harmless: d.harmless}
	}
	if state == d.noted || state != nil && d.noted != nil && *state == *d.noted {
		return
	}
	d.noted = state
	b.n.do(NoteUnwritten{State: state})
}

// behindFor reports whether writes of hb_quorum have failed or hung for the given time.
func (d *quorumDisk) behindFor(now time.Time, limit time.Duration) bool {
	return !d.behind.IsZero() && now.Sub(d.behind) >= limit
}
