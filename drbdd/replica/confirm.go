package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/wire"
)

// Two drbdd confirm the state of their disks to each other in rounds (section 21). In a round, each node advances a counter,
// writes it to its super block, and only then sends it. A crash can therefore never leave a disk behind the counter that
// its peer remembers; only reverting it can. No write waits for a round. reverted.go acts on the counters.

const (
	// confirmInterval is the time between two rounds while applications write.
	confirmInterval = time.Second
	// lastRoundLimit is how long a round may delay a disconnect or a detach.
	lastRoundLimit = time.Second
	// maxUnconfirmed bounds the memory for writes if the peer does not reply.
	maxUnconfirmed = 1 << 19
)

// confirmer runs the rounds for a disk.
type confirmer struct {
	b        *backing
	advanced bool         // a round has begun since the attach
	heardAt  uint64       // when the peer's last P_CONFIRM arrived, in nanoseconds since 1970
	next     *sched.Timer // begins the next round; nil while the applications are idle
	waiting  func()       // for the reply to the last round

	splitBy     string // see VolumeView.Reverted
	direct      bool   // see VolumeView.WrittenDirectly
	behindShell bool   // the shell has stored a later counter than the disk has

	// The mirrored writes since the peer's last confirmation, and those before it, which may have been in flight then.
	recent, earlier []metadata.Difference
}

// possible reports whether the nodes agree on what their disks are worth. Until then, the counters are evidence.
func (c *confirmer) possible() bool {
	v := c.b.v
	s := v.st
	agreed := s.Conn == wire.Connected || s.Conn >= wire.SyncSource || s.Verifying()
	disks := min(s.Disk, s.PDisk) >= wire.Inconsistent && max(s.Disk, s.PDisk) == wire.UpToDate
	return v.r.peer.up && v.peer.confirmations != nil && !c.b.gone() && agreed && disks && !v.peer.disputed
}

// follow begins a round when the nodes meet, when a resync begins or ends, and when the role changes.
func (c *confirmer) follow() {
	v := c.b.v
	if v.st.SyncTarget() {
		v.peer.disputed = false
	}
	v.r.sched.Soon(func() { c.advance(wire.ConfirmRequest) })
}

// wrote notes a write that goes to both disks.
func (c *confirmer) wrote(sector uint64, size uint32) {
	first, end := sector/8, (sector+uint64(size/512)+7)/8
	switch n := len(c.recent); {
	case n > 0 && c.recent[n-1].First <= first && first <= c.recent[n-1].First+c.recent[n-1].N:
		last := &c.recent[n-1]
		last.N = max(last.N, end-last.First)
	case n < maxUnconfirmed:
		c.recent = append(c.recent, metadata.Difference{First: first, N: end - first})
	}
}

// mirroring is called for each write of an application that is sent to the peer.
func (v *volume) mirroring(sector uint64, size uint32) {
	if v.peer.confirmations == nil || v.dsk.gone() {
		return
	}
	c := &v.dsk.confirmer
	c.wrote(sector, size)
	if c.next == nil {
		c.next = v.r.sched.After(0, c.repeat)
	}
}

func (c *confirmer) unconfirmed() bool { return len(c.recent)+len(c.earlier) > 0 }

// repeat begins rounds until the peer has confirmed all writes.
func (c *confirmer) repeat() {
	c.next = nil
	if c.unconfirmed() && c.possible() {
		c.next = c.b.v.r.sched.After(confirmInterval, c.repeat)
		c.advance(wire.ConfirmRequest)
	}
}

// advance persists a new counter, and then sends it.
func (c *confirmer) advance(kind wire.ConfirmKind) {
	if !c.possible() {
		return
	}
	b, v := c.b, c.b.v
	next := b.meta.Confirmations()
	own, peer := &next.Own, v.peer.confirmations
	if own.Disk != 0 && own.Disk == peer.Own.Disk && (v.st.SyncSource() || !v.st.SyncTarget() && !v.r.peer.resolve) {
		return // Of two clones, one keeps the number, so that the image is recognized if it is used again. The other begins.
	}
	if own.Disk == 0 || own.Disk == peer.Own.Disk {
		own.Disk = v.r.randomUUID()
	}
	// With the time in it, a reverted disk cannot count up to the same number again. It is the time of the peer's last
	// message, because a node that resumes from a snapshot with memory can get here with its clock set forward.
	own.Counter = max(own.Counter+1, peer.Peer.Counter+1, c.heardAt)
	b.meta.SetConfirmations(next)
	c.advanced = true
	persisted := *own
	b.meta.SyncSuper(b.connectedScope().do(func() {
		record := b.meta.Confirmations()
		record.Own = persisted
		v.sendConfirm(kind, &record)
		v.recordConfirmation(persisted)
	}))
}

func (v *volume) recordConfirmation(own metadata.Confirmation) {
	if v.r.records {
		v.r.do(RecordConfirmation{v.nr, own})
	}
}

// announce sends the counters for a handshake. The peer does not remember them.
func (c *confirmer) announce() {
	kind := wire.ConfirmAttached
	if c.advanced {
		kind = wire.ConfirmContinued
	}
	c.b.v.sendConfirm(kind, new(c.b.meta.Confirmations()))
}

func (v *volume) sendConfirm(kind wire.ConfirmKind, record *metadata.Confirmations) {
	if v.r.peer.dialect.Confirms {
		v.r.do(Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: wire.CmdConfirm, Extra: record.Append([]byte{byte(kind)})})
	}
}

func (v *volume) gotConfirm(payload []byte) {
	record, ok := metadata.ParseConfirmations(payload[min(1, len(payload)):])
	if !ok || !v.r.peer.dialect.Confirms {
		v.r.protocolError("P_CONFIRM is too short, or was not agreed")
		return
	}
	if v.dsk != nil {
		v.dsk.confirmer.heardAt = uint64(v.r.sched.Now().UnixNano())
	}
	switch kind := wire.ConfirmKind(payload[0]); kind {
	case wire.ConfirmAttached, wire.ConfirmContinued:
		v.peer.confirmations, v.peer.reattached = &record, kind == wire.ConfirmAttached
	case wire.ConfirmRequest, wire.ConfirmReply, wire.ConfirmLastRequest, wire.ConfirmLastReply:
		if b := v.dsk; !b.gone() && v.st.Disk >= wire.Inconsistent && v.peer.confirmations != nil {
			b.confirmer.confirmed(kind, &record)
		}
	}
}

// confirmed takes the peer's part of a round.
func (c *confirmer) confirmed(kind wire.ConfirmKind, record *metadata.Confirmations) {
	b, v := c.b, c.b.v
	v.peer.confirmations, v.peer.disputed = record, false // after a dispute, only the target begins a round
	next := b.meta.Confirmations()
	next.Peer = record.Own
	b.meta.SetConfirmations(next)
	c.recent, c.earlier = c.earlier[:0], c.recent
	switch kind {
	case wire.ConfirmRequest:
		c.advance(wire.ConfirmReply)
	case wire.ConfirmLastRequest:
		c.earlier = c.earlier[:0]
		c.advance(wire.ConfirmLastReply)
	case wire.ConfirmLastReply:
		c.earlier = c.earlier[:0]
		b.meta.SyncSuper(c.waiting)
	case wire.ConfirmReply:
		if c.next == nil || !c.unconfirmed() { // otherwise the next round persists it
			b.meta.SyncSuper(nil)
		}
	}
}

// afterLastRound calls f when the latest writes to the volumes are confirmed, or when that takes too long.
func (r *Resource) afterLastRound(vols []*volume, f func()) {
	i := slices.IndexFunc(vols, func(v *volume) bool {
		return !v.dsk.gone() && v.dsk.confirmer.unconfirmed() && v.dsk.confirmer.possible() && v.dsk.confirmer.waiting == nil
	})
	if i < 0 {
		f()
		return
	}
	c, rest := &vols[i].dsk.confirmer, slices.Clone(vols[i+1:])
	limit := r.sched.After(lastRoundLimit, func() {
		c.waiting = nil
		f()
	})
	c.waiting = func() {
		if limit.Pending() {
			limit.Stop()
			c.waiting = nil
			r.afterLastRound(rest, f)
		}
	}
	c.advance(wire.ConfirmLastRequest)
}

// markUnconfirmed is called when a handshake has decided. A disk that was reverted to a moment after its last
// confirmation looks like one that has crashed, so the resync also copies what was written since then.
func (c *confirmer) markUnconfirmed(conn wire.ConnState) {
	b, v := c.b, c.b.v
	resyncs := conn != wire.Connected || v.st.Role == wire.Primary && !v.r.twoPrimaries() // see syncMarked
	if !v.peer.reattached || !resyncs {
		return
	}
	for _, x := range slices.Concat(c.earlier, c.recent) {
		const piece = 1 << 18 // its size in bytes fits 32 bits
		for first, end := x.First, min(x.First+x.N, b.meta.Bitmap().Bits()); first < end; first += piece {
			b.oos(v.blockRange(first, min(piece, end-first)))
		}
	}
	c.recent, c.earlier = nil, nil
}
