// Package coretest builds the components up to the start gate for table tests, without a node and without a real policy.
package coretest

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
)

// Rig is node a of a cluster with one group. It has joined, and has just heard all peers.
type Rig struct {
	Config   *settings.Config
	Clock    *model.Clock
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Votes    *votes.Tally
	Storage  *storage.State
	Failover *failover.Controller
	Gate     *gate.Gate

	Peer      *roster.Peer // This is node b.
	PeerHolds bool         // The policy says that b may run the group.
	Effects   []string     // These are "dead", "fence" and "take over", in the order in which they were requested.
	FenceID   uint64
}

// New returns a rig with two or three nodes. deadtime is 4 s, and the time of no_quorum is 6 s.
func New(nodes int) *Rig {
	cfg := &settings.Config{Config: model.Config{Node: "a", Generation: 1, Nodes: []string{"a", "b", "c"}[:nodes], Groups: []model.Group{{Home: "a", Key: "web"}},
		Keepalive: time.Second, Deadtime: 4 * time.Second, Quorum: model.Quorum{Time: 6 * time.Second}}}
	cfg.Layout = model.NewLayout(cfg.Nodes, 0, cfg.Groups, nil)
	now := time.Unix(1700000000, 0)
	r := &Rig{Config: cfg, Clock: &model.Clock{Now: now, Started: now}, Life: lifecycle.New(cfg)}
	above, log, counter := stub{rig: r}, eventlog.New(r.Clock, func(model.Level, string) {}), statecount.New(0)
	endpoint, witness := transport.New(transport.Config{}, new(random.Source), nil), witnessclient.New(witnessclient.Config{}, quorum.Mind{}, nil, nil, nil)
	r.Roster = roster.New(roster.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Endpoint: endpoint,
		LinkHealth: linkhealth.NewTracker(cfg.Node, cfg.Keepalive, nil, nil), Fencing: above})
	r.Groups = groups.New(groups.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Policy: above})
	carriers := carrier.New(cfg.Layout, cfg.Keepalive, nil, nil)
	clients := clientnet.New(cfg, r.Clock, r.Roster, r.Groups, carriers)
	exchange := reports.New(reports.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Groups: r.Groups, Policy: above})
	r.Votes = votes.New(votes.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Groups: r.Groups, Reports: exchange,
		Clones: clone.New(cfg.Layout, clone.Config{}, nil, nil), Counter: counter, Transport: endpoint, Witness: witness, Policy: above, Out: above})
	r.Storage = storage.New(storage.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Groups: r.Groups, ClientNet: clients,
		Carriers: carriers, Votes: r.Votes, Counter: counter, Witness: witness, Policy: above})
	r.Failover = failover.New(failover.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Groups: r.Groups,
		ClientNet: clients, Carriers: carriers, Reports: exchange, Votes: r.Votes, Storage: r.Storage, Witness: witness, Policy: above, Out: above})
	r.Gate = gate.New(gate.Deps{Conf: cfg, Clock: r.Clock, Log: log, Life: r.Life, Roster: r.Roster, Groups: r.Groups, Reports: exchange,
		Votes: r.Votes, Storage: r.Storage, Failover: r.Failover, Policy: above})
	r.Life.Joined, r.Peer = true, r.Roster.Other()
	for _, p := range r.Roster.Others {
		p.Apply(member.Heard)
		p.Prove()
		p.Status, p.Heartbeatd, p.Claims.Known = model.StatusActive, true, true
		r.Votes.Of(p).Confirmed = now
	}
	return r
}

// Wait advances the clock.
func (r *Rig) Wait(d time.Duration) { r.Clock.Now = r.Clock.Now.Add(d) }

// Lose marks p as dead.
func Lose(p *roster.Peer) {
	p.Apply(member.DeclaredDead)
	p.Status = model.StatusDead
}

type (
	votesOutlet   = votes.Outlet
	fencingOutlet = fencing.Outlet
)

// stub stands for the policy and the node. A request for which it has no method panics.
type stub struct {
	policy.Defaults
	failover.Outlet
	fencingOutlet
	votesOutlet
	rig *Rig
}

func (s stub) note(effect string)             { s.rig.Effects = append(s.rig.Effects, effect) }
func (s stub) MayHold(*roster.Peer) bool      { return s.rig.PeerHolds }
func (s stub) MayRun(*roster.Peer, int) bool  { return s.rig.PeerHolds }
func (s stub) TakeOver(*roster.Peer)          { s.note("take over") }
func (s stub) DeclareDead(*roster.Peer)       { s.note("dead") }
func (s stub) Fence(_ string, id uint64)      { s.note("fence"); s.rig.FenceID = id }
func (stub) Logf(model.Level, string, ...any) {}
func (stub) Send(*message.Message)            {}
func (stub) AlertFenced(_, _ string)          {}
func (stub) AlertNotFenced(_, _ string)       {}
func (stub) Fenced(string)                    {}
func (stub) ResumeStop()                      {}
func (stub) Disconnect(string)                {}
func (stub) Connect(string)                   {}
func (stub) Outdate(string)                   {}
func (stub) WatchClients([]int)               {}
