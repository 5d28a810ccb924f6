package failover

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// fieldFencing lists the nodes that the sender of a status is fencing. It is absent when there are none.
const fieldFencing = "hbd_fencing"

// FencerOf returns the node that is fencing p, or nil. p may be this node.
func (f *Controller) FencerOf(p *roster.Peer) *roster.Peer {
	if p.FencePending() || p.Fencing.MayLosePower(f.clock.Now) {
		return f.roster.Self
	}
	for _, q := range f.roster.Others {
		if q.Stays() && slices.Contains(q.Fencing.Targets, p.Name) {
			return q
		}
	}
	return nil
}

// BeingFenced reports whether p must not be given any group now. Every switchover and failback checks it, because a node can
// return while the fence agent or its command is under way, and looks healthy until it loses power.
func (f *Controller) BeingFenced(p *roster.Peer) bool { return f.FencerOf(p) != nil }

// RefusesTarget is BeingFenced for a request that is not repeated: it logs why the request is refused.
func (f *Controller) RefusesTarget(p *roster.Peer) bool {
	by := f.FencerOf(p)
	if by != nil {
		f.log.Warnf("switchover refused: %s is being fenced by %s; try again when the fencing has ended", p.Name, by.Name)
	}
	return by != nil
}

// AddFields adds fieldFencing to a status, so that the target and third nodes know of it.
func (f *Controller) AddFields(m *message.Message) {
	var targets []*roster.Peer
	for _, p := range f.roster.Others {
		if f.FencerOf(p) == f.roster.Self {
			targets = append(targets, p)
		}
	}
	if len(targets) > 0 {
		m.Set(fieldFencing, roster.Names(targets))
	}
	f.reportRace(m)
}

// ReceiveStatus reads fieldFencing from the newest status of p.
func (f *Controller) ReceiveStatus(p *roster.Peer, m *message.Message) {
	if p.Proved() {
		p.NoteFenceTargets(strings.Fields(m.Get(fieldFencing)))
		f.receiveRace(p, m)
	}
}

// SuccessorBeingFenced returns a node that would take over after a graceful stop of this node and then lose its power.
func (f *Controller) SuccessorBeingFenced() *roster.Peer {
	if f.life.InMaintenance() || !f.groups.RunsSomething() {
		return nil
	}
	for _, p := range f.roster.Others {
		if p.Alive() && p.Fencing.MayLosePower(f.clock.Now) {
			return p
		}
	}
	return nil
}
