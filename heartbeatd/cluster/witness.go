package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/witnessclient"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file connects the node with package witnessclient.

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

// Unwritten is a quorum state that a node has acted on while its disk may hold another one.
type Unwritten struct {
	Mind     quorum.Mind
	Harmless bool // every state that the disk may hold is quorum.Mind.Harmless
}

// NoteUnwritten keeps State in memory that outlives the daemon but not a reboot, for the next daemon's Quorum.Unwritten.
// It must be done before the actions that follow it. A nil State means that the disk has caught up.
type NoteUnwritten struct{ State *Unwritten }

func (NoteUnwritten) action() {}

// partner returns the peer in a cluster of two nodes with a witness, and nil in any other cluster.
func (n *Node) partner() *peer {
	if n.cfg.Quorum.Witness == "" || len(n.peers) != 2 {
		return nil
	}
	return n.other()
}

func (n *Node) initWitness() {
	q := n.cfg.Quorum
	cfg := witnessclient.Config{Node: n.cfg.Node, First: n.self.index == 0, Keepalive: n.cfg.Keepalive, Deadtime: n.cfg.Deadtime}
	n.witness = witnessclient.New(cfg, q.Mind, (*witnessclient.Unwritten)(q.Unwritten), witnessFacts{facts{n}}, witnessOutlet{outlet{n}})
	n.witness.Use(q.Witness, q.Poll)
}

func (n *Node) witnessTimers() {
	p, leaving := n.partner(), n.shutdown.goodbye
	switch {
	case p == nil:
		return
	case n.votes():
		p.vote.joined = p.vote.joined || n.witness.Agreed() && !leaving
		n.witness.Agree(leaving)
		n.witness.ReportOutage()
		if !n.clones.MayBeClone() {
			n.witness.Poll()
		}
	case p.alive():
		n.witness.ContinueAlone()
	}
	n.witness.Persist(leaving)
}

func (n *Node) witnessSaid(ev WitnessSaid) {
	if n.mutated(ignoreRefusal) {
		ev.Holder = n.cfg.Node
	}
	if n.partner() != nil {
		n.witness.Receive(witnessclient.Answer(ev))
	}
}

func (n *Node) mindKept(ev MindKept) {
	stored := n.witness.Stored(ev.ID, ev.OK)
	if stored && n.shutdown.goodbye && n.shutdown.phase == releasing {
		n.shutdown.at = n.now
	}
}

// lastCall returns arbiter.Candidate.LastCall.
func (n *Node) lastCall() time.Time {
	if p := n.partner(); p == nil || p.gone() || !n.witness.State().MayAsk() || n.handsOff() || !n.shutdown.mustStop() {
		return time.Time{}
	}
	wait := raisedBy
	if n.cfg.PauseWithoutQuorum && n.hasPrimary() && !n.lostClientsWith(n.other()) && !n.lacksData() {
		wait = min(wait, n.cfg.Keepalive) // A standby that has just started is declared dead late, and would otherwise ask first.
	}
	return n.shutdown.lastConfirmed().Add(n.cfg.Deadtime + wait)
}

type witnessFacts struct{ facts }

func (f witnessFacts) ChangesWitness() bool    { return f.n.quorum.leavesWitness() }
func (f witnessFacts) PeerOverratesCopy() bool { return f.n.peerOverratesCopy() }
func (f witnessFacts) SoleOwner() bool         { return f.n.soleOwner() }
func (f witnessFacts) CanFence() bool          { return f.n.cfg.Fencing }
func (f witnessFacts) WritesAlone() bool       { return f.n.writesAlone() }

func (f witnessFacts) Peer() witnessclient.Peer {
	n, p := f.n, f.n.other()
	v := &p.vote
	return witnessclient.Peer{
		Name: p.name, InContact: p.together(), Confirms: n.quorum.fresh(v.confirmed) || n.mutated(joinUnheard), Left: p.shutDown(), DeadAt: v.deadAt, Off: v.off,
		LastStatus: p.lastStatus, LastContact: v.sign, State: v.mind, Witness: v.names, ReachesWitness: v.witness,
		Unaware:    n.cfg.PauseWithoutQuorum && !v.confirmed.After(n.witness.ChangedAt()),
		MayOverlap: n.quorum.needsVote(p),
		Reset:      p.givesWay && p.declaredDead() && n.quorum.hasStopped(p),
	}
}

func (f witnessFacts) Candidate() arbiter.Candidate {
	n := f.n
	c := arbiter.Candidate{
		Active: n.runsSomething(), CutOff: n.other().fencing.cutOff || n.lacksData(), Futile: n.futile() != "", Maintenance: n.handsOff(),
		LastCall: n.lastCall(), Blocked: n.claimUnanswered(),
	}
	if p := n.other(); p.wasHeard() && !p.vote.confirmed.After(n.started.Add(raisedFor)) {
		c.PeerLag = max(n.cfg.Deadtime+raisedBy-max(p.dt, n.cfg.Deadtime), 0)
	}
	if p := n.other(); p.picture.runs != "" && (p.failed() || n.due(c.LastCall)) {
		for g := range n.here {
			if n.stateThere(p, g) == GroupRunning {
				c.Rivalry = arbiter.RivalUntilStop
			}
		}
		if c.Rivalry != arbiter.NoRival && (n.pause.stage != arbiter.NotPaused || n.canPause()) {
			c.Rivalry = arbiter.RivalWhilePaused
		}
	}
	if c.Maintenance && len(n.mirrors) > 0 { // The operator may have moved the services by hand.
		c.Active = n.hasPrimary()
	}
	if n.shutdown.mustStop() {
		c.StopAt = n.shutdown.stopBegin()
	}
	return c
}

type witnessOutlet struct{ outlet }

func (o witnessOutlet) Store(id uint64, state quorum.Mind) { o.n.do(KeepMind{ID: id, Mind: state}) }
func (o witnessOutlet) RestartStopTime()                   { o.n.shutdown.confirmed = o.n.now }

func (o witnessOutlet) NoteUnwritten(state *witnessclient.Unwritten) {
	o.n.do(NoteUnwritten{State: (*Unwritten)(state)})
}

func (o witnessOutlet) Request(id uint64, op quorum.Op, lease time.Duration) {
	n := o.n
	n.do(AskWitness{ID: id, Do: op, Word: n.witness.State().Word.String(), Standing: n.standing(n.other()), Lease: lease, StateCounter: n.counter.Value()})
}

func (n *Node) standing(p *peer) quorum.Standing {
	switch {
	case n.withdrawn != "":
		return quorum.Withdrawn
	case p.together():
		return quorum.WithPeer
	case p.Proved():
		return quorum.KnewPeer
	case n.runsSomething():
		return quorum.Serving
	}
	return quorum.Unproven
}

func (o witnessOutlet) StateChanged() {
	n, v := o.n, &o.n.other().vote
	if v.known && v.mind.Word == quorum.Both && n.witness.State().Word == quorum.Both {
		v.joined = true
	}
	if n.shutdown.phase != lingering && !n.stopping {
		n.sendStatus()
	}
}

func (o witnessOutlet) CompareCounter(value uint64) {
	if o.n.counter.Compare(value) {
		o.n.distrustRecords("the witness")
	}
}

func (o witnessOutlet) AlertWitness(lost bool, reason string) {
	a := Alert{Event: AlertWitnessBack, Reason: reason}
	if lost {
		a.Event = AlertWitnessLost
	}
	o.n.alert(a)
}
