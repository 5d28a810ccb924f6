// Package roster knows the nodes: the status of each, what it has last reported, and when its silence makes it dead.
//
// Dead means only that no heartbeat arrives. Such a node may still run groups until Peer.RunsNothing is true; package
// failover leads from the one to the other.
//
// Other packages read the fields, and change them only through methods, most of which are in transitions.go and
// claims.go. Package member has the life cycle of a peer. These invariants hold:
//
//   - A peer that this node has declared dead has StatusDead, and only an accepted status ends that.
//   - The sequence numbers of a peer belong to its current incarnation. Otherwise the messages of a new one would be
//     dropped as old. Its deadtime and its Report come from the last incarnation that was heard.
//   - A fence counts only for the incarnation that it hit, and only until the peer returns or is declared dead again.
package roster

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Roster has the nodes of the cluster.
type Roster struct {
	Self            *Peer
	Nodes           []*Peer // normal nodes in the order of ha.cf, self included
	Others          []*Peer // Nodes without Self
	Pings           []*Peer
	ByName          map[string]*Peer
	KeepaliveAt     time.Time // The next heartbeat is sent at this time.
	StartupEnd      time.Time // The deadtime that is raised after a start drops at this time. It is zero afterwards.
	NoNetworkAt     time.Time // This is the last time without a network before communication was up.
	AnnouncesReload bool

	cfg   *settings.Config
	clock *model.Clock
	log   *eventlog.Log
	life  *lifecycle.State
}

type Deps struct {
	Conf        *settings.Config
	Clock       *model.Clock
	Log         *eventlog.Log
	Life        *lifecycle.State
	Endpoint    *transport.Endpoint
	LinkHealth  *linkhealth.Tracker
	Fencing     fencing.Outlet
	Generations map[string]uint64 // An earlier incarnation has stored these.
}

// New returns a roster in which no peer has been heard.
func New(d Deps) *Roster {
	cfg := d.Conf
	r := &Roster{ByName: map[string]*Peer{}, cfg: cfg, clock: d.Clock, log: d.Log, life: d.Life}
	for i, name := range cfg.Nodes {
		p := &Peer{Name: name, Index: i, Peer: d.Endpoint.NewPeer(name, d.Generations[name])}
		for _, l := range cfg.Links {
			p.Links = append(p.Links, Link{Name: l, Health: d.LinkHealth.Add(name, l)})
		}
		r.Nodes = append(r.Nodes, p)
		r.ByName[name] = p
		if name == cfg.Node {
			r.Self = p
			p.UUID, p.HasUUID, p.Heartbeatd = cfg.UUID, true, true
			p.SetGeneration(cfg.Generation)
			p.Prove()
		} else {
			p.Fencing.Target = fencing.NewTarget(name, d.Fencing)
			r.Others = append(r.Others, p)
		}
	}
	if r.Self == nil {
		panic("cluster: own node is not among the nodes")
	}
	for i, g := range cfg.Ping {
		p := &Peer{Name: g.Name, Index: len(cfg.Nodes) + i, Peer: d.Endpoint.NewPeer(g.Name, 0)}
		p.Ping, p.Status = true, model.StatusDead
		p.Links = []Link{{Name: g.Name, Health: d.LinkHealth.Add(g.Name, g.Name)}}
		r.Pings = append(r.Pings, p)
		r.ByName[g.Name] = p
	}
	return r
}

// fenceValidity is how long a fenced node is known to run nothing. Later it may have booted unnoticed behind the same broken
// links, and its DRBD may have connected and disconnected again; hardly any machine does that sooner. Without this period, every
// retry of a promotion would fence it again.
const fenceValidity = 10 * time.Second

// JustFenced reports whether this node has fenced the dead node p so recently that it cannot have booted.
func (r *Roster) JustFenced(p *Peer) bool {
	return p.DeclaredDead() && p.FencedHere() && r.clock.Now.Sub(p.Fencing.FencedAt) < fenceValidity
}

// OtherNode returns the node with this name, or nil if that is this node, a ping node or no member at all.
func (r *Roster) OtherNode(name string) *Peer {
	if p := r.ByName[name]; p != nil && p != r.Self && !p.Ping {
		return p
	}
	return nil
}

// ReportedState returns the state of group i that p has last reported, or GroupStopped if it has reported none.
func (r *Roster) ReportedState(p *Peer, i int) model.GroupState {
	if runs := p.Report.Runs; runs != "" {
		return model.GroupState(max(strings.IndexByte(model.GroupLetters, runs[i]), 0))
	}
	// A peer with an earlier release or a different haresources reports only its failed groups.
	if slices.Contains(p.Claims.Failed, r.cfg.Groups[i].Key) || i < len(p.Claims.Groups.Failed) && p.Claims.Groups.Failed[i] {
		return model.GroupFailed
	}
	return model.GroupStopped
}

// ClassAt returns whether group g is local or foreign to p.
func (r *Roster) ClassAt(p *Peer, g int) model.Class {
	if r.cfg.Groups[g].Home == p.Name {
		return model.HoldLocal
	}
	return model.HoldForeign
}

// AcceptReport reports whether m is the newest resource report of p, and records its number. Each report is complete, so one that
// arrives after a newer one is obsolete.
func (r *Roster) AcceptReport(p *Peer, m *message.Message) bool {
	seq, err := transport.HexField(m, "seq")
	if err != nil || seq < p.ReportSeq && !r.cfg.Mutated(mutation.BelieveOldNumbers) {
		return false
	}
	p.ReportSeq = seq
	return true
}

func IndexOf(p *Peer) (node int, ok bool) {
	if p == nil {
		return 0, false
	}
	return p.Index, true
}

// Other returns the first peer, which is the only one in a cluster of two nodes, or nil.
func (r *Roster) Other() *Peer {
	if len(r.Others) == 0 {
		return nil
	}
	return r.Others[0]
}

func (r *Roster) PingNodesUp() (alive int) {
	for _, p := range r.Pings {
		if p.Status == model.StatusPing {
			alive++
		}
	}
	return alive
}

// MayHaveReturned reports whether the record that p is unmanaged may be outdated, because p has not answered this incarnation's
// challenge. p may since have restarted, fenced this node and taken all groups, and be partitioned now. A cluster with fencing
// must not risk a start then.
func (r *Roster) MayHaveReturned(p *Peer) bool { return r.cfg.Fencing && p.Unmanaged() && !p.Proved() }

func (r *Roster) MaintenanceText(p *Peer) string {
	m := p.Report.Maintenance
	if p == r.Self {
		m = r.life.Maintenance
	}
	return m.Describe(p.Name)
}

// LackMaintenanceSupport lists the live peers that do not support maintenance mode: Heartbeat 3.0.6, or an earlier release.
func (r *Roster) LackMaintenanceSupport() (names []string) {
	for _, p := range r.Others {
		if p.Alive() && !p.KnowsMaintenance {
			names = append(names, p.Name)
		}
	}
	return names
}

// MayRunOn reports whether the last report of p leaves it possible that p runs group g.
func (r *Roster) MayRunOn(p *Peer, g int) bool {
	s := r.ReportedState(p, g)
	return p.Report.Runs == "" || s != model.GroupStopped && s != model.GroupFailed
}

// Allowed reports whether "prefer ... only" permits group i on p.
func (r *Roster) Allowed(p *Peer, i int) bool {
	g := &r.cfg.Groups[i]
	return !g.Only || p.Name == g.Home || slices.Contains(g.Prefer, p.Name) || r.cfg.Mutated(mutation.Anywhere)
}

// TooEarly reports whether a message must be ignored because the peer has not answered the challenge.
// A message that the peer sends only once is held until it has answered.
func (r *Roster) TooEarly(p *Peer, t string, m *message.Message) bool {
	if p.Proved() {
		return false
	}
	switch t {
	case "status", "reqnodes", "repnodes", "query-cstatus", "respond-cstatus", "hbd_claim":
		return false
	case "starting", "shutdone", "ip-request", notify.TypeTold:
		p.Hold(m)
	}
	r.log.Count("held back: its sender has not answered yet")
	return true
}

// Sender returns the node that has sent m, by UUID and then by name, or nil.
func (r *Roster) Sender(m *message.Message, src string) *Peer {
	if u := m.Bin("srcuuid"); len(u) == 16 {
		for _, p := range r.Nodes {
			if p.HasUUID && bytes.Equal(p.UUID[:], u) {
				if p.Name == src || strings.EqualFold(p.Name, src) {
					return p
				}
			}
		}
	}
	p := r.ByName[src]
	if p == nil {
		p = r.ByName[strings.ToLower(src)] // Heartbeat peers were seen to send upper case; the names here are lower case.
	}
	if p != nil && !p.Ping {
		if u := m.Bin("srcuuid"); len(u) == 16 && p.HasUUID && !bytes.Equal(p.UUID[:], u) {
			if p == r.Self {
				r.log.Rarely("dropped: our name from another machine", "twin", model.Error,
					"another machine uses the node name %s: every node needs a unique name", src)
				return nil
			}
			r.log.Infof("node %s changed its uuid to %x", p.Name, u)
			p.HasUUID = false
		}
		return p
	}
	return nil
}

func (r *Roster) LearnUUID(p *Peer, u []byte) {
	if len(u) == 16 {
		copy(p.UUID[:], u)
		p.HasUUID = true
	}
}

func Names(ps []*Peer) string {
	var s []string
	for _, p := range ps {
		s = append(s, p.Name)
	}
	return strings.Join(s, " ")
}

// Partner returns the peer in a cluster of two nodes with a witness, and nil in any other cluster.
func (r *Roster) Partner() *Peer {
	if r.cfg.Quorum.Witness == "" || len(r.Nodes) != 2 {
		return nil
	}
	return r.Other()
}
