package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file is how nodes tell each other whom they hear (no_quorum of haext.cf). A cut in one direction is a cut: a status
// of a node that does not hear us is no sign of life.

const (
	fieldHears   = "hbd_hears"   // NAME>RUN.NUMBER for each node that is heard: its last status that counted
	fieldQuorum  = "hbd_quorum"  // POLICY MILLISECONDS FLAGS WORD LEVEL NUMBER
	fieldWitness = "hbd_witness" // the one that is asked
)

// Flags of fieldQuorum.
const (
	flagWitness  = 1 << iota // the witness answers
	flagHandsOff             // maintenance: what runs there is not stopped
)

// Quorum is what haext.cf and the disk say about going on without others.
type Quorum struct {
	Policy  quorum.Policy
	Time    time.Duration // after deadtime: by then all has stopped here
	Witness string        // of two nodes: the tie-breaker; "": none
	Mind    quorum.Mind   // what the disk has
	Poll    time.Duration // If the witness is a bucket, an idle node sends a request only this often. Otherwise it is 0.

	Unwritten *Unwritten // from the last NoteUnwritten since the machine booted
}

// vote is what a node of ours told about quorum.
type vote struct {
	mute    bool // it tells nothing: an earlier release, or Heartbeat
	run     uint64
	since   time.Time // its first status in this run
	raw     time.Time // its newest status
	seq     uint64    // number of the newest status that counted
	hearsUs bool

	confirmed time.Time     // when we sent the last status that it counted
	sign      time.Time     // when its last status came that counted: also in an earlier run
	within    time.Duration // from sending one that was confirmed, it has stopped everything

	known   bool // mind is of the present
	mind    quorum.Mind
	witness bool   // it hears the witness
	names   string // that is this one
	keeps   bool   // it stops nothing: no_quorum freeze, or maintenance
	joined  bool   // both took part together in this run of ours

	deadAt   time.Time               // noticed here
	failover arbiter.FailoverVerdict // This verdict was last acted on.
	off      arbiter.OffProof
	overlap  overlap
}

// mutual reports whether the peer's current incarnation has sent its quorum state and hears this node.
func (v *vote) mutual() bool { return v.known && v.hearsUs }

// delayed corrects the time of a status that has arrived after since, while the daemon was suspended. The daemon dates it to
// the start of the suspension, so the wait for the peer could end before the peer's stop time.
func (v *vote) delayed(since, now time.Time) {
	if v.sign.After(since) && v.sign.Equal(v.raw) {
		v.sign = now
	}
}

// votes: no_quorum has a meaning here, and every other node that was heard knows it.
func (n *Node) votes() bool { return n.quorate() && !n.quorum.rests() }

func (n *Node) quorate() bool {
	return n.cfg.Quorum.Policy != quorum.Ignore && !n.cfg.NoResources && len(n.peers) > 1
}

// rests: a node does not know these rules. It would neither stop nor wait for anybody.
func (e *quorumEvidence) rests() bool {
	for _, p := range e.n.peers {
		if p.vote.mute {
			return true
		}
	}
	return false
}

// within is how long after a packet that was confirmed all has stopped here.
func (n *Node) within() time.Duration { return n.cfg.Deadtime + n.cfg.Quorum.Time }

// tellVote adds our fields to a status or a goodbye.
func (e *quorumEvidence) tellVote(t string, m *message.Message) {
	n := e.n
	if t != "status" && t != "shutdone" || !n.quorate() {
		return
	}
	var hears []string
	for _, p := range n.others {
		if e.listensTo(p) && !n.staysLost(p) {
			hears = append(hears, p.name+">"+hex(p.vote.run)+"."+hex(p.vote.seq))
		}
	}
	if len(hears) > 0 {
		m.Set(fieldHears, strings.Join(hears, " "))
	}
	flags := 0
	if n.partner() != nil && n.witness.Usable() {
		flags |= flagWitness
	}
	if n.shutdown.exempt() {
		flags |= flagHandsOff
	}
	q := e.promise()
	m.Set(fieldQuorum, fmt.Sprintf("%s %d %d %s", q.Policy, (n.cfg.Deadtime+q.Time).Milliseconds(), flags, n.witness.State()))
	if n.cfg.Quorum.Witness != "" {
		m.Set(fieldWitness, n.cfg.Quorum.Witness)
	}
}

// listensTo: something came from p lately, whether it hears us or not.
func (e *quorumEvidence) listensTo(p *peer) bool {
	n := e.n
	dt := max(p.dt, n.cfg.Deadtime)
	return !p.vote.raw.IsZero() && p.vote.run == p.Generation() && (n.now.Sub(p.vote.raw) < dt || n.now.Before(p.graceUntil))
}

// hearVote takes what a status tells. False: it is no sign of life.
func (e *quorumEvidence) hearVote(p *peer, m *message.Message) bool {
	n := e.n
	if !n.quorate() {
		return true
	}
	v := &p.vote
	if v.run != p.Generation() || v.since.IsZero() {
		*v = vote{run: p.Generation(), since: n.now, confirmed: v.confirmed, sign: v.sign, within: v.within, keeps: v.keeps, failover: v.failover, deadAt: v.deadAt}
	}
	said, ok := m.Lookup(fieldQuorum)
	if v.mute = !ok && p.Proved(); v.mute {
		e.restsFor(p)
	}
	if !ok {
		return true
	}
	v.raw = n.now
	e.readVote(p, said)
	if p.Proved() {
		v.names = m.Get(fieldWitness)
	}
	if e.outvotes(p) {
		e.notifyOutvoted(p)
		if p.declaredDead() && !p.fencedHere() { // A fenced peer's return shows that its fence device is unreliable.
			return false
		}
	}
	seq, _ := hexField(m, "seq")
	hears, at := e.heardBy(m.Get(fieldHears))
	if n.mutated(hearingIsEnough) {
		hears, at = true, n.now
	}
	if hears {
		if at.After(v.confirmed) {
			v.confirmed = at
		}
		v.hearsUs, v.seq, v.sign = true, seq, n.now
		v.off = min(v.off, arbiter.KnownOff)
		if !p.shutDown() {
			v.off = arbiter.MayRun
		}
		return true
	}
	switch {
	case p.declaredDead():
		return false
	case v.hearsUs && n.now.Before(p.graceUntil):
		return true // this node stood still: nobody could hear it
	case v.hearsUs, n.now.Sub(v.since) > n.cfg.Deadtime+raisedBy && (n.commUp || n.due(n.members.initdead())):
		v.hearsUs = false
		n.log(Warn, "node %s sends heartbeats but does not receive those of this node: it is treated as lost", p.name)
		n.members.declareDead(p)
		return false
	}
	return true // its run is young
}

// returns: a dead node has begun a new run, and had no time yet to tell that it hears this one. Until then it counts as lost.
func (n *Node) returns(p *peer) bool {
	reportedFirst := p.declaredDead() && !p.vote.deadAt.IsZero() && p.vote.since.After(p.vote.deadAt) // See hearResets.
	accepted := (p.declaredGen != p.Generation() || reportedFirst) && p.vote.run == p.Generation()
	return n.quorate() && (accepted && n.quorum.fresh(p.vote.since) || n.quorum.fresh(n.clones.RebootedAt(p.index)))
}

// heardBy: a list of another node has us; at is when we sent what it names.
func (e *quorumEvidence) heardBy(list string) (hears bool, at time.Time) {
	n := e.n
	for w := range strings.FieldsSeq(list) {
		name, rest, _ := strings.Cut(w, ">")
		run, number, _ := strings.Cut(rest, ".")
		if name != n.cfg.Node || run != hex(n.cfg.Generation) {
			continue
		}
		if seq, err := strconv.ParseUint(number, 16, 64); err == nil {
			_, at = n.transport.Sent(seq)
		}
		return true, at
	}
	return false, at
}

// readVote reads fieldQuorum. What was said before the node proved to be of the present is not believed.
func (e *quorumEvidence) readVote(p *peer, said string) {
	f := strings.SplitN(said, " ", 4)
	if !p.Proved() || len(f) < 4 {
		return
	}
	ms, err := strconv.ParseUint(f[1], 10, 32)
	mind, ok := quorum.ParseMind(f[3])
	flags, err2 := strconv.ParseUint(f[2], 10, 8)
	if err != nil || err2 != nil || !ok {
		return
	}
	if e.n.counter.PeerIsBehind() {
		mind = mind.Refused() // The peer does the same when it hears this node, which must not yield to its old vote.
	}
	v := &p.vote
	v.within = time.Duration(ms) * time.Millisecond
	v.known, v.mind, v.witness, v.keeps = true, mind, flags&flagWitness != 0, flags&flagHandsOff != 0 || f[0] != quorum.Stop.String()
}

// restsFor says why no_quorum has no effect.
func (e *quorumEvidence) restsFor(p *peer) {
	why := "runs Heartbeat 3.0.6, which does not support a witness"
	switch {
	case p.ours:
		why = "has no no_quorum line in its haext.cf, or runs an earlier release"
	case e.n.cfg.Quorum.Witness == "":
		why = "runs Heartbeat 3.0.6, which does not support quorum"
	}
	e.n.complain("no_quorum rests", "no_quorum rests "+p.name, Warn, "%s %s: no_quorum is not enforced", p.name, why)
}

// deaf: p is lost, and says something all the same. It is not listened to before it is back.
func (e *quorumEvidence) deaf(p *peer, t string) bool {
	if !e.n.votes() || !p.declaredDead() {
		return false
	}
	switch t {
	case "status", "query-cstatus", "respond-cstatus", "reqnodes", "repnodes":
		return false
	}
	e.n.counters["dropped: its sender does not hear this node"]++
	return true
}

// confirmed is when this node sent its last status that enough of the others got.
func (e *quorumEvidence) confirmed() time.Time {
	return e.confirmedBy(func(*peer) bool { return true })
}

func (e *quorumEvidence) confirmedBy(counts func(*peer) bool) time.Time {
	at := make([]time.Time, 0, 8) // on the stack: this is asked at each step
	for _, p := range e.n.others {
		switch {
		case counts(p):
			at = append(at, p.vote.confirmed)
		default:
			at = append(at, time.Time{})
		}
	}
	if len(at) == 1 {
		return at[0]
	}
	return quorum.Confirmed(at)
}

// majority: more than half of all nodes have heard this one within deadtime.
func (e *quorumEvidence) majority() bool { return e.fresh(e.confirmed()) }

// majorityStays: the same, without nodes that have left. They grant nothing any more, and two nodes that do not hear each
// other may both have been heard by one.
func (e *quorumEvidence) majorityStays() bool {
	return e.fresh(e.confirmedBy(func(p *peer) bool { return !p.shutDown() || e.n.mutated(countWhoLeft) }))
}

// majorityIsAsked: the same, without nodes that are lost, either. Their last word counts for a while, but no claim goes to them:
// only two majorities of nodes that are asked have one in common, which grants a group once.
func (e *quorumEvidence) majorityIsAsked() bool {
	return e.fresh(e.confirmedBy(func(p *peer) bool {
		return (!p.shutDown() || e.n.mutated(countWhoLeft)) && !p.declaredDead()
	}))
}

func (e *quorumEvidence) fresh(at time.Time) bool {
	return !at.IsZero() && e.n.now.Sub(at) < e.n.cfg.Deadtime+raisedBy
}

// hasStopped: a lost node has stopped everything by now, since it had to.
func (e *quorumEvidence) hasStopped(p *peer) bool { return e.n.due(e.stoppedBy(p)) }

// stoppedBy is when that is certain; zero: never.
func (e *quorumEvidence) stoppedBy(p *peer) time.Time {
	n := e.n
	switch {
	case p.vote.off != arbiter.MayRun:
		return n.started
	case n.cfg.Quorum.Policy != quorum.Stop, p.vote.keeps:
		return time.Time{}
	case n.mutated(takeAtOnce):
		return p.vote.sign.Add(n.cfg.Deadtime)
	}
	from := p.vote.sign
	if from.Before(n.started) {
		from = n.started
	}
	return from.Add(quorum.Waits(max(p.vote.within, n.within())))
}

// together reports whether p and this node hear each other.
func (p *peer) together() bool { return p.stays() && p.Proved() && p.vote.mutual() }

// gone reports whether the peer is dead or has said goodbye.
func (p *peer) gone() bool { return !p.vote.deadAt.IsZero() || p.shutDown() }
