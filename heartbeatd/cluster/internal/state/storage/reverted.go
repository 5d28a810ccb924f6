package storage

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles a node whose state directory went back in time. Its vote and its records of current copies may have
// been withdrawn since, so it gives up both, and gets them back from its peer.

// hasRecords reports whether this node has records that give it a right to act without its peer.
func (st *State) hasRecords() bool { return st.Copies != nil || st.roster.Partner() != nil }

func (st *State) ReportCounter(status *message.Message) {
	if st.hasRecords() {
		status.Set(statecount.Field, st.counter.Send())
	}
}

// ReceiveCounter needs no proof that the status is fresh, because a replayed one cannot have a higher value.
func (st *State) ReceiveCounter(p *roster.Peer, status *message.Message) {
	if st.hasRecords() && st.counter.Receive(status.Get(statecount.Field)) {
		st.DistrustRecords(p.Name)
	}
}

// DistrustRecords is called when source has shown that this node had later records than it has now.
func (st *State) DistrustRecords(source string) {
	st.Reverted = true
	if !st.hasRecords() {
		return
	}
	st.log.Warnf("%s has seen a later state of this node, which was reverted to a snapshot, restored or reinstalled: "+
		"its vote and its records of current copies no longer count, and it waits for %s", source, st.roster.Other().Name)
	if st.Copies != nil {
		st.Copies.Distrust()
	}
	if st.roster.Partner() != nil {
		st.witness.Resign()
	}
}

// RecordsStored reports whether the disk has the present quorum state and records of copies.
func (st *State) RecordsStored() bool {
	return (st.Copies == nil || st.Copies.Stored()) && (st.roster.Partner() == nil || st.witness.OnDisk())
}

func (st *State) CounterTimers() {
	if !st.hasRecords() {
		return
	}
	if value, due := st.counter.NextWrite(st.clock.Now, st.RecordsStored()); due {
		st.out.StoreCounter(value)
	}
}
