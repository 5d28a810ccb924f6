package votes

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const (
	fieldHears   = "hbd_hears"   // NAME>GENERATION.SEQ of the last status that counted, for each node that is heard
	FieldQuorum  = "hbd_quorum"  // POLICY MILLISECONDS FLAGS WORD LEVEL NUMBER
	fieldWitness = "hbd_witness" // the witness that the sender uses
)

// Flags of FieldQuorum.
const (
	flagWitness = 1 << iota // the witness answers
	flagExempt              // the peers must not rely on the sender's stop time (Tally.Exempt)
)

// AddFields adds the quorum fields to a status or a shutdown notice.
func (vt *Tally) AddFields(t string, m *message.Message, staysLost func(*roster.Peer) bool) {
	if t != "status" && t != "shutdone" || !vt.Configured() {
		return
	}
	var hears []string
	for _, p := range vt.roster.Others {
		if vt.receivesFrom(p) && !staysLost(p) {
			hears = append(hears, p.Name+">"+model.Hex(vt.Of(p).generation)+"."+model.Hex(vt.Of(p).seq))
		}
	}
	if len(hears) > 0 {
		m.Set(fieldHears, strings.Join(hears, " "))
	}
	flags := 0
	if vt.roster.Partner() != nil && vt.witness.Usable() {
		flags |= flagWitness
	}
	if vt.Exempt() {
		flags |= flagExempt
	}
	q := vt.promise()
	m.Set(FieldQuorum, fmt.Sprintf("%s %d %d %s", q.Policy, (vt.cfg.Deadtime+q.Time).Milliseconds(), flags, vt.witness.State()))
	if vt.cfg.Quorum.Witness != "" {
		m.Set(fieldWitness, vt.cfg.Quorum.Witness)
	}
}

// receivesFrom reports whether a status of p has arrived recently, whether or not p receives those of this node.
func (vt *Tally) receivesFrom(p *roster.Peer) bool {
	dt := max(p.Deadtime, vt.cfg.Deadtime)
	return !vt.Of(p).LastStatus.IsZero() && vt.Of(p).generation == p.Generation() && (vt.clock.Now.Sub(vt.Of(p).LastStatus) < dt || vt.clock.Now.Before(p.GraceUntil))
}

// ReceiveStatus reads the quorum fields of a status, and reports whether it counts as a sign of life. A one-way failure is a
// partition too, so the status of a peer that does not receive this node's heartbeats does not count.
func (vt *Tally) ReceiveStatus(p *roster.Peer, m *message.Message) bool {
	if !vt.Configured() {
		return true
	}
	v := vt.Of(p)
	if v.generation != p.Generation() || v.since.IsZero() {
		*v = Peer{generation: p.Generation(), since: vt.clock.Now, Confirmed: v.Confirmed, LastContact: v.LastContact, stopTime: v.stopTime, keepsGroups: v.keepsGroups, Failover: v.Failover, DeadAt: v.DeadAt}
	}
	said, ok := m.Lookup(FieldQuorum)
	if v.unsupported = !ok && p.Proved(); v.unsupported {
		vt.logUnsupported(p)
	}
	if !ok {
		return true
	}
	v.LastStatus = vt.clock.Now
	vt.ReadState(p, said)
	if p.Proved() {
		v.Witness = m.Get(fieldWitness)
	}
	if vt.Outvotes(p) {
		vt.notifyOutvoted(p)
		if p.DeclaredDead() && !p.FencedHere() { // A fenced peer's return shows that its fence device is unreliable.
			return false
		}
	}
	seq, _ := transport.HexField(m, "seq")
	hears, at := vt.heardBy(m.Get(fieldHears))
	if vt.cfg.Mutated(mutation.HearingIsEnough) {
		hears, at = true, vt.clock.Now
	}
	if hears {
		if at.After(v.Confirmed) {
			v.Confirmed = at
		}
		v.hearsUs, v.seq, v.LastContact = true, seq, vt.clock.Now
		v.Off = min(v.Off, arbiter.KnownOff)
		if !p.ShutDown() {
			v.Off = arbiter.MayRun
		}
		return true
	}
	switch {
	case p.DeclaredDead():
		return false
	case v.hearsUs && vt.clock.Now.Before(p.GraceUntil):
		return true // This node was suspended, so it sent nothing to confirm.
	case v.hearsUs, vt.clock.Now.Sub(v.since) > vt.cfg.Deadtime+model.StartupMargin && (vt.life.Joined || vt.clock.Due(vt.roster.InitdeadEnd())):
		v.hearsUs = false
		vt.log.Warnf("node %s sends heartbeats but does not receive those of this node: it is treated as lost", p.Name)
		vt.out.DeclareDead(p)
		return false
	}
	return true // The new incarnation has had no time to confirm a heartbeat.
}

// heardBy reports whether a peer's fieldHears lists this incarnation, and when the status that it confirms was sent.
func (vt *Tally) heardBy(list string) (hears bool, at time.Time) {
	for w := range strings.FieldsSeq(list) {
		name, rest, _ := strings.Cut(w, ">")
		run, number, _ := strings.Cut(rest, ".")
		if name != vt.cfg.Node || run != model.Hex(vt.cfg.Generation) {
			continue
		}
		if seq, err := strconv.ParseUint(number, 16, 64); err == nil {
			_, at = vt.transport.Sent(seq)
		}
		return true, at
	}
	return false, at
}

// ReadState reads FieldQuorum. It ignores a peer that has not answered the replay challenge.
func (vt *Tally) ReadState(p *roster.Peer, said string) {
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
	if vt.counter.PeerIsBehind() {
		mind = mind.Refused() // The peer does the same when it hears this node, which must not yield to its old vote.
	}
	v := vt.Of(p)
	v.stopTime = time.Duration(ms) * time.Millisecond
	v.Known, v.State, v.ReachesWitness, v.keepsGroups = true, mind, flags&flagWitness != 0, flags&flagExempt != 0 || f[0] != quorum.Stop.String()
}

// logUnsupported says why no_quorum has no effect.
func (vt *Tally) logUnsupported(p *roster.Peer) {
	why := "runs Heartbeat 3.0.6, which does not support a witness"
	switch {
	case p.Heartbeatd:
		why = "has no no_quorum line in its haext.cf, or runs an earlier release"
	case vt.cfg.Quorum.Witness == "":
		why = "runs Heartbeat 3.0.6, which does not support quorum"
	}
	vt.log.Rarely("no_quorum rests", "no_quorum rests "+p.Name, model.Warn, "%s %s: no_quorum is not enforced", p.Name, why)
}

// Ignores reports whether a message of type t is dropped because its sender p still counts as lost.
func (vt *Tally) Ignores(p *roster.Peer, t string) bool {
	if !vt.Enforced() || !p.DeclaredDead() {
		return false
	}
	switch t {
	case "status", "query-cstatus", "respond-cstatus", "reqnodes", "repnodes":
		return false
	}
	vt.log.Count("dropped: its sender does not hear this node")
	return true
}
