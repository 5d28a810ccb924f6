package replica

import (
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/sched"
	"example.org/classicha.git/drbdd/wire"
)

// A disk that fails while the nodes are connected involves no fence-peer handler, and its super block may be unwritable.
// After a power cut it would claim to be up to date, although the peer has continued without it. The failure is therefore
// also recorded outside the disk. Until the record or the super block is stable, a Primary acknowledges no write that
// the disk lacks, and a Secondary withholds its packets, so that its peer cannot either.

const (
	recordLimit = 3 * time.Second // after this time, the record counts as unwritable
	recordRetry = time.Second
)

// failureRecord is that record for one volume.
type failureRecord struct {
	v *volume
	// claims are the current UUIDs of the super blocks with WasUpToDate that may be on the last disk. There are several
	// while a write is under way, or after it has failed. The record applies only to these generations, so one that could
	// not be removed does not outdate the disk after a resync or a forced promotion.
	claims   []uint64
	next     []uint64 // the claims once the Meta action under way has succeeded
	behind   bool     // the claims are false
	corrects bool     // a super block is being written, and the disk has not fallen behind since that began
	exists   bool     // the shell may have a record
	stored   bool     // the shell has a record of the claims
	seen     bool     // a disk has been attached; until then, the claims are inferred from the peer's UUIDs
	standby  bool     // when last connected, this node was the Secondary of a Primary that may have continued since
	writing  uint64   // the ID of the action whose result counts
	counter  uint64   // the highest confirmation that may be on the last disk
	retry    *sched.Timer
	limit    *sched.Timer
}

// claimOf returns the claims of a disk that has exactly this super block.
func claimOf(s *metadata.Superblock) []uint64 {
	if !s.Flags.Has(metadata.WasUpToDate) {
		return nil
	}
	return []uint64{s.UUIDs.Current &^ 1}
}

// attaching outdates a disk to which the stored record applies, or one that is not stored yet.
func (f *failureRecord) attaching(d Attach) {
	current := d.Super.UUIDs.Current &^ 1
	stale := d.Outdated || f.behind && slices.Contains(f.claims, current)
	f.claims, f.exists = claimOf(&d.Super), f.exists || d.Recorded
	f.counter = d.Super.Confirmations.Own.Counter
	f.next, f.behind, f.stored, f.seen = f.claims, stale, d.Outdated, true
	if stale && len(f.claims) > 0 {
		f.v.logf(Warn, "%s is outdated: it failed earlier, and the peer continued without it", d.Name)
		f.v.data.OutdatedWhileDetached()
	}
}

// writingSuper is called for each super block that is about to be written.
func (f *failureRecord) writingSuper(s *metadata.Superblock) {
	f.counter = max(f.counter, s.Confirmations.Own.Counter)
	f.next, f.corrects = claimOf(s), f.v.st.Disk > wire.Failed
	if len(f.next) > 0 && !slices.Contains(f.claims, f.next[0]) {
		f.claims, f.stored = slices.Concat(f.claims, f.next), false
	}
}

// metaEnded is called at the end of each Meta action. A super block that tells the truth replaces the record.
func (f *failureRecord) metaEnded(ok bool) {
	corrects := f.corrects
	f.corrects = false
	if !ok {
		f.next = f.claims
		return
	}
	if f.claims = f.next; !corrects && len(f.claims) > 0 {
		return
	}
	if f.exists {
		f.v.r.do(RecordFailure{Vol: f.v.nr, ID: f.v.r.id()})
	}
	f.behind, f.exists, f.stored = false, false, false
	f.stop()
}

// follow is called after each change of the state, before the peer is notified. A disk that was the last good copy
// when it failed gets no record, unless a peer with its data, or a successor of that data, appears later.
// The disk of a disconnected standby gets its record at once: the Primary resumes as soon as a handshake shows the failure.
func (f *failureRecord) follow(was wire.DiskState) {
	v, u := f.v, f.v.peer.uuids
	if v.st.PDisk != wire.DUnknown || v.st.Role == wire.Primary {
		f.standby = v.st.PeerServes() && v.st.Peer == wire.Primary && v.st.Role != wire.Primary
	}
	switch {
	case v.st.Disk > wire.Failed:
	case was > wire.Negotiating:
		if v.st.PeerServes() || f.standby && !v.dsk.unwanted || !v.dsk.meta.Flags().Has(metadata.WasUpToDate) {
			f.begin()
		}
	case v.st.PeerServes() && u != nil:
		if !f.seen && !f.behind { // The disk could not be attached. If it is newer than the peer's, it has another UUID.
			f.claims = slices.DeleteFunc([]uint64{u.Current &^ 1, u.Bitmap &^ 1}, func(id uint64) bool { return id == 0 })
		}
		if slices.Contains(f.claims, u.Current&^1) || slices.Contains(f.claims, u.Bitmap&^1) {
			f.begin()
		}
	}
}

// outdateDetached records an outdate command without a disk. A daemon that has never had the disk knows none of its UUIDs.
func (f *failureRecord) outdateDetached() {
	if !f.seen && !slices.Contains(f.claims, everyGeneration) {
		f.claims, f.behind = append(slices.Clone(f.claims), everyGeneration), false
	}
	f.begin()
}

// begin records that the disk is behind, if its super block may say otherwise.
func (f *failureRecord) begin() {
	v, r := f.v, f.v.r
	if !r.records || len(f.claims) == 0 || f.behind && !f.corrects {
		return
	}
	f.behind, f.exists, f.corrects, f.stored = true, true, false, false
	if !v.data.Holds(currency.FailureNotRecorded) {
		v.data.Hold(currency.FailureNotRecorded)
		r.unrecorded++
		f.limit = r.sched.After(recordLimit, f.overdue)
	}
	f.write()
}

func (f *failureRecord) write() {
	r, id := f.v.r, f.v.r.id()
	f.retry.Stop()
	f.writing = id
	r.metas[id] = func(ok bool) {
		switch {
		case f.writing != id:
		case ok:
			f.stored = true
			f.stop()
		default:
			f.retry = r.sched.After(recordRetry, f.write)
		}
	}
	r.do(RecordFailure{Vol: f.v.nr, ID: id, UUIDs: f.claims, AnyDisk: !f.seen, Counter: f.counter})
}

// outdated reports whether the disk would attach as Outdated or worse after a power cut.
func (f *failureRecord) outdated() bool { return len(f.claims) == 0 || f.stored }

// confirmOutdate answers an outdate command with rc, which lets the peer continue alone, once the super block or the
// record is on disk. The command fails if neither can be written.
func (f *failureRecord) confirmOutdate(id uint64, rc wire.Result) {
	r, b := f.v.r, f.v.dsk
	confirmed := func() bool {
		if f.outdated() {
			r.reply(id, rc)
		}
		return f.outdated()
	}
	refuse := func() { r.failed(id, errMetaIO, "the disk has failed, and it could not be recorded as Outdated") }
	conclude := func() {
		switch {
		case !b.gone():
			r.reply(id, rc)
		case confirmed():
		case f.writing != 0:
			r.retry(recordLimit, confirmed, refuse)
		default:
			refuse()
		}
	}
	if b.gone() || !rc.Ok() && f.outdated() {
		conclude()
	} else {
		b.meta.SyncSuper(conclude)
	}
}

// overdue handles a record that cannot be written. The attempts to write it continue in every case.
func (f *failureRecord) overdue() {
	const problem = "the failure of the disk can be recorded neither on the disk nor in the state directory"
	v, r := f.v, f.v.r
	if r.evict.limit == 0 {
		v.logf(Error, "%s; after a reboot, do not promote this node before it has connected to its peer", problem)
		f.release()
		return
	}
	v.logf(Error, "%s; until one of them is writable, a Primary keeps its writes waiting and a Secondary stays disconnected", problem)
	f.disconnect()
}

// disconnect makes the peer run its fence-peer handler before it continues. A Primary does that once it is demoted.
func (f *failureRecord) disconnect() {
	f.limit = f.v.r.sched.After(recordRetry, f.disconnect)
	if f.v.st.Role != wire.Primary {
		f.v.r.lose(wire.NetworkFailure, "")
	}
}

// stop ends the attempts to write the record.
func (f *failureRecord) stop() {
	if f.writing != 0 {
		f.v.r.sched.Soon(f.v.r.changed) // confirmOutdate may be waiting.
	}
	f.writing = 0
	f.retry.Stop()
	f.release()
}

// release lets the packets and the acknowledgements go.
func (f *failureRecord) release() {
	v, r := f.v, f.v.r
	if !v.data.Holds(currency.FailureNotRecorded) {
		return
	}
	f.limit.Stop()
	if r.unrecorded--; r.unrecorded == 0 {
		r.out, r.withheld = append(r.out, r.withheld...), nil
	}
	v.held.release(currency.FailureNotRecorded)
	r.sched.Soon(r.settled)
}

// hidesFailure reports whether the peer must not learn of a failed disk yet, because it could then write without it.
func (r *Resource) hidesFailure() bool {
	return slices.ContainsFunc(r.vols, func(v *volume) bool { return v.data.Holds(currency.FailureNotRecorded) && v.st.PeerMayWrite() })
}

// withhold queues a packet while a failure is hidden, and the actions that must not overtake it. Pings pass, because the
// peer would otherwise fence this node. The queue is bounded by the peer's requests, none of which is answered.
func (r *Resource) withhold(a Action) bool {
	hold := len(r.withheld) > 0
	switch a := a.(type) {
	case Send:
		hold = (hold || r.hidesFailure()) && a.Cmd != wire.CmdPing && a.Cmd != wire.CmdPingAck
	case Free, Integrity:
	default:
		return false
	}
	if hold {
		r.withheld = append(r.withheld, a)
	}
	return hold
}

// dropWithheld discards the withheld packets of a connection that has ended.
func (r *Resource) dropWithheld() {
	for _, a := range r.withheld {
		if _, ok := a.(Free); ok {
			r.out = append(r.out, a)
		}
	}
	r.withheld = nil
}
