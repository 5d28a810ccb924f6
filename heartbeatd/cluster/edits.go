package cluster

import (
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles edits of the configuration: new keys, the state that package plan needs, and the exchange of holdings.

// setKeys informs the peers at once, because the next step of a key change depends on it.
func (n *Node) setKeys(keys *message.Keys) {
	n.cfg.ReplaceKeys(keys)
	n.reports.RepeatSoon()
	n.roster.HeartbeatSoon()
}

// RememberPeerAddrs asks the shell to persist the addresses of the peers, for Config.PeerAddrs.
type RememberPeerAddrs struct{ List []netip.Addr }

func (RememberPeerAddrs) action() {}

// EditState returns the state against which a change of the configuration is judged.
func (n *Node) EditState() plan.State {
	s := plan.State{Lines: n.edits.SavedLines(n.cfg.KeysOf(n.groups.All()))}
	for g := range n.groups.Here {
		if n.groups.Here[g].State.Runs() || n.reports.ActivePeer(g) != nil {
			s.Served = append(s.Served, g)
		}
	}
	s.Hosts = map[netip.Addr]string{}
	for _, p := range n.roster.Nodes {
		for _, l := range p.Links {
			s.Hosts[l.From] = p.Name
		}
	}
	for _, p := range n.roster.Others {
		peer := plan.Peer{Name: p.Name, SigningKey: p.SigningKey, Keys: p.Report.Keys}
		for _, l := range p.Links {
			if l.Up {
				peer.Paths = append(peer.Paths, plan.Path{Link: l.Name, From: l.From})
			}
		}
		reloads := p.Deadtime >= n.cfg.Deadtime+model.ReloadMargin && !p.Report.Differs(settings.SameDeadtime)
		switch {
		case p.Stays() && p.Heartbeatd && (reloads || p.Report.At.IsZero() && (p.Status != model.StatusActive || n.clock.Now.Before(p.Report.Due)) || !n.life.Joined):
			s.Unheard = append(s.Unheard, p.Name)
		case p.Stays() && p.StatusSeq > 0:
			s.Peers = append(s.Peers, peer)
		case n.cfg.InPlace && !n.life.Joined && !p.BeforeReload.Dead():
			s.Unheard = append(s.Unheard, p.Name)
		}
	}
	return s
}

// recallDead takes over which peers were dead before a reload. A node that is added to a cluster of one has never had
// a group, so it is neither awaited nor fenced.
func (n *Node) recallDead(s model.Saved) {
	for _, p := range n.roster.Others {
		switch lost := slices.Contains(s.Lost, p.Name); {
		case s.Single, slices.Contains(s.Down, p.Name) && (!lost || !n.cfg.Fencing):
			p.RecallDead(member.Down)
		case lost:
			p.RecallDead(member.Lost)
		}
	}
}

func (n *Node) exchangeHoldings() {
	if !n.life.Exiting {
		n.holdings.Update(n.groups.EditIsOpen(), n.edits.OwnHoldings)
		n.drainLoop()
	}
}
