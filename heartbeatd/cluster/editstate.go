package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/message"
)

// This file gives package plan what it must know of the running cluster to judge an edit.

// sameKeys begins the word in fieldSame that has the fingerprints of a node's keys.
const sameKeys = " keys="

func (n *Node) keysWord() string {
	if n.holdingsWord() == "" {
		return ""
	}
	return sameKeys + strings.Join(plan.Fingerprints(n.cfg.Keys), ",")
}

func readFingerprints(same string) []string {
	_, rest, found := strings.Cut(same, sameKeys)
	if !found {
		return nil
	}
	word, _, _ := strings.Cut(rest, " ")
	return strings.Split(word, ",")
}

// setKeys informs the peers at once, because the next step of a key change depends on it.
func (n *Node) setKeys(keys *message.Keys) {
	n.cfg.Keys, n.picture.at = keys, time.Time{}
	n.members.keepaliveAt = n.now
}

func (p *peer) noteKey(keys *message.Keys, info message.Info) {
	if p.signingKey = info.KeyNum; info.FallbackKey {
		p.signingKey = keys.Current
	}
}

// RememberPeerAddrs asks the shell to persist the addresses of the peers, for Config.PeerAddrs.
type RememberPeerAddrs struct{ List []netip.Addr }

func (RememberPeerAddrs) action() {}

// maxPeerAddrs bounds that list. The oldest address makes room.
const maxPeerAddrs = 64

// notePeerAddr lets a later incarnation recognize a peer whose packets it cannot decrypt.
func (n *Node) notePeerAddr(p *peer, addr netip.Addr) {
	if known := n.cfg.PeerAddrs; addr.IsValid() && p != n.self && !p.ping && p.Proved() && !slices.Contains(known, addr) {
		n.cfg.PeerAddrs = append(slices.Clone(known[max(0, len(known)+1-maxPeerAddrs):]), addr)
		n.do(RememberPeerAddrs{n.cfg.PeerAddrs})
	}
}

// EditState returns the state against which a change of the configuration is judged.
func (n *Node) EditState() plan.State {
	s := plan.State{Lines: n.savedLines(&Saved{Groups: n.cfg.keysOf(n.allGroups())})}
	for g := range n.here {
		if n.here[g].state.runs() || n.runnerOf(g) != nil {
			s.Served = append(s.Served, g)
		}
	}
	s.Hosts = map[netip.Addr]string{}
	for _, p := range n.peers {
		for _, l := range p.links {
			s.Hosts[l.from] = p.name
		}
	}
	for _, p := range n.others {
		peer := plan.Peer{Name: p.name, SigningKey: p.signingKey, Keys: p.picture.keys}
		for _, l := range p.links {
			if l.up {
				peer.Paths = append(peer.Paths, plan.Path{Link: l.name, From: l.from})
			}
		}
		reloads := p.dt >= n.cfg.Deadtime+reloadMargin && !p.picture.differs(sameDeadtime)
		switch {
		case p.stays() && p.ours && (reloads || p.picture.at.IsZero() && (p.status != StatusActive || n.now.Before(p.picture.due)) || !n.commUp):
			s.Unheard = append(s.Unheard, p.name)
		case p.stays() && p.statusSeq > 0:
			s.Peers = append(s.Peers, peer)
		case n.cfg.InPlace && !n.commUp && !p.beforeReload.Dead():
			s.Unheard = append(s.Unheard, p.name)
		}
	}
	return s
}
