package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file has the types and timers of quorum, and connects the node with package witnessclient.

func (n *Node) quorumTimers() {
	n.votes.ApplyChange()
	if !n.votes.Configured() {
		return
	}
	n.votes.RememberPromises()
	n.votes.NoteDeaths()
	if n.life.Phase == lifecycle.Lingering {
		return
	}
	n.election.Timers()
	for _, p := range n.roster.Others {
		if n.votes.Of(p).Failover.Waits() && !n.life.Stopping() {
			n.failover.Reconsider(p)
		}
	}
	n.selfstop.Enforce()
}

// QuorumTaken says that Config.NextQuorum holds from here on.
type QuorumTaken struct{}

func (QuorumTaken) action() {}

// RememberPromises keeps them on the disk, by node, for the next run's Promises.
type RememberPromises struct{ Of map[string]model.Promise }

func (RememberPromises) action() {}

type (
	// AskWitness sends a request to the witness. WitnessSaid ends it, and a later request replaces it.
	AskWitness struct {
		ID uint64
		Do quorum.Op
		// Word is the state of this node, for quorum.Asker.Word. A witness that has restarted needs it.
		Word string
		// Standing, Lease and StateCounter are those of quorum.Request.
		Standing     quorum.Standing
		Lease        time.Duration
		StateCounter uint64
	}

	// WitnessSaid is the answer. Holder has the vote, and is empty if the vote is free.
	WitnessSaid struct {
		ID     uint64
		Holder string
		// The remaining fields are those of quorum.Answer.
		Waiting      bool
		Disk         string
		Refused      bool
		Duplicate    string
		StateCounter uint64

		// Only a bucket sets these.
		Failure string        // If it is set, there is no answer, and this is the cause.
		Took    time.Duration // The request took this long, and may have begun before the one with this ID.
	}

	// KeepMind writes hb_quorum. MindKept ends it.
	KeepMind struct {
		ID   uint64
		Mind quorum.Mind
	}

	// MindKept reports whether the state is on disk.
	MindKept struct {
		ID uint64
		OK bool
	}
)

func (AskWitness) action() {}
func (KeepMind) action()   {}
func (WitnessSaid) event() {}
func (MindKept) event()    {}

// NoteUnwritten keeps State in memory that outlives the daemon but not a reboot, for the next daemon's Quorum.Unwritten.
// It must be done before the actions that follow it. A nil State means that the disk has caught up.
type NoteUnwritten struct{ State *model.Unwritten }

func (NoteUnwritten) action() {}

func (n *Node) witnessSaid(ev WitnessSaid) {
	if n.cfg.Mutated(mutation.IgnoreRefusal) {
		ev.Holder = n.cfg.Node
	}
	if n.roster.Partner() != nil {
		n.witness.Receive(witnessclient.Answer(ev))
	}
}

func (n *Node) mindKept(ev MindKept) {
	stored := n.witness.Stored(ev.ID, ev.OK)
	if stored && n.life.LeavingQuorum && n.life.Phase == lifecycle.Releasing {
		n.shutdown.at = n.clock.Now
	}
}

type witnessFacts struct{ facts }

func (f witnessFacts) ChangesWitness() bool         { return f.n.votes.LeavesWitness() }
func (f witnessFacts) PeerOverratesCopy() bool      { return f.n.storage.PeerOverratesCopy() }
func (f witnessFacts) SoleOwner() bool              { return f.n.storage.SoleOwner() }
func (f witnessFacts) CanFence() bool               { return f.n.cfg.Fencing }
func (f witnessFacts) WritesAlone() bool            { return f.n.storage.WritesAlone() }
func (f witnessFacts) Peer() witnessclient.Peer     { return f.n.election.Peer() }
func (f witnessFacts) Candidate() arbiter.Candidate { return f.n.election.Candidate() }

type witnessOutlet struct{ outlet }

func (o witnessOutlet) Store(id uint64, state quorum.Mind) { o.n.do(KeepMind{ID: id, Mind: state}) }
func (o witnessOutlet) RestartStopTime()                   { o.n.votes.RestartStopTime() }

func (o witnessOutlet) NoteUnwritten(state *witnessclient.Unwritten) {
	o.n.do(NoteUnwritten{State: (*model.Unwritten)(state)})
}

func (o witnessOutlet) Request(id uint64, op quorum.Op, lease time.Duration) {
	n := o.n
	n.do(AskWitness{ID: id, Do: op, Word: n.witness.State().Word.String(), Standing: n.votes.Standing(n.roster.Other()), Lease: lease, StateCounter: n.counter.Value()})
}

func (o witnessOutlet) StateChanged() {
	n := o.n
	n.votes.NoteAgreement(n.roster.Other())
	if n.life.Phase != lifecycle.Lingering && !n.life.Exiting {
		n.sendStatus()
	}
}

func (o witnessOutlet) CompareCounter(value uint64) {
	if o.n.counter.Compare(value) {
		o.n.storage.DistrustRecords("the witness")
	}
}

func (o witnessOutlet) AlertWitness(lost bool, reason string) {
	a := Alert{Event: model.AlertWitnessBack, Reason: reason}
	if lost {
		a.Event = model.AlertWitnessLost
	}
	o.n.alert(a)
}
