package recovery

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// PreconditionOf classifies a failed start of group g. A failure while a disk or network was missing says nothing about the service.
func (rr *Rules) PreconditionOf(g int, faulty []int) groups.Precondition {
	switch {
	case rr.services.InPart(g) || !rr.lacksPrecondition(g):
		return groups.PreconditionMet
	case slices.Contains(faulty, g):
		return groups.PreconditionUnrelated
	}
	return groups.PreconditionFailed
}

// lacksPrecondition reports whether a mirror of group g has no current data, or one of its virtual IPs has no network.
func (rr *Rules) lacksPrecondition(g int) bool {
	return rr.carriers.Lacks(rr.roster.Self.Index, g) || slices.ContainsFunc(rr.storage.Mirrors, func(m model.MirrorView) bool {
		return m.Group == rr.cfg.Groups[g].Key && !m.HasData()
	})
}

// listensForPeer reports whether a peer may have been silent only because this node had no network. A start would take
// the clients from that peer, and their writes would be lost when the nodes meet.
func (rr *Rules) listensForPeer() bool {
	return rr.clock.Now.Before(rr.offlineAt.Add(rr.cfg.Deadtime)) && rr.hasSilentPeer()
}

func (rr *Rules) hasSilentPeer() bool {
	return slices.ContainsFunc(rr.roster.Others, func(p *roster.Peer) bool { return p.Failed() && !p.FencedHere() })
}

// AddressReturned announces the virtual IPs of group g. Where silence causes a takeover, the peer may have the clients, so
// the announcement waits until the nodes can have met.
func (rr *Rules) AddressReturned(g int) {
	if !rr.hasSilentPeer() || rr.cfg.Fencing || rr.cfg.ManualFailover || rr.cfg.Quorum.Policy != quorum.Ignore {
		rr.out.AnnounceGroups([]int{g})
		return
	}
	rr.unannounced, rr.announceAt = append(rr.unannounced, g), rr.clock.Now.Add(rr.cfg.Deadtime)
}

// announceReturned needs no deadline, because each heartbeat of this node leads here.
func (rr *Rules) announceReturned() {
	if len(rr.unannounced) == 0 || rr.clock.Now.Before(rr.announceAt) {
		return
	}
	kept := slices.DeleteFunc(rr.groups.Running(), func(g int) bool { return !slices.Contains(rr.unannounced, g) || rr.groups.Jobs.Pending(g) })
	rr.unannounced = nil
	rr.out.AnnounceGroups(kept)
}

// PreconditionTimers clears a failed start once the missing disk or network has arrived, and starts the group if it runs
// nowhere. Otherwise the order of a boot would decide whether the service needs an operator.
func (rr *Rules) PreconditionTimers() {
	rr.announceReturned()
	for g := range rr.groups.Here {
		h := &rr.groups.Here[g]
		if rr.carriers.Lacks(rr.roster.Self.Index, g) {
			rr.offlineAt = rr.clock.Now
		}
		if h.Precondition == groups.PreconditionMet || rr.lacksPrecondition(g) || rr.listensForPeer() || rr.groups.Jobs.Pending(g) || rr.gate.Refuses() {
			continue
		}
		if h.Precondition == groups.PreconditionUnrelated && slices.ContainsFunc(rr.roster.Nodes, func(p *roster.Peer) bool { return p != rr.roster.Self && p.Stays() && rr.roster.MayRunOn(p, g) }) {
			continue
		}
		if done := rr.policy.StartAgain(g); done {
			rr.log.Infof("the disk or network that group %s lacked on %s has arrived: its failed start is cleared", rr.cfg.Groups[g].Label(), rr.cfg.Node)
			h.NotePrecondition(groups.PreconditionMet)
			rr.failedOps.Started(g)
			rr.services.ForgetFailedStart(g)
		}
	}
}
