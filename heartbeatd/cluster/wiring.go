package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/drbdhint"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/encryption"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/lostaddr"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/statecount"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/vipmap"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/witnessclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/edits"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/recovery"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/election"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/selfstop"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/clientnet"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/links"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/reports"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// mechanisms are the parts of a node that have state of their own but do not decide who owns a group. Each is a package
// under internal/, which reads the cluster through facts and acts through outlet.
type mechanisms struct {
	transport  *transport.Endpoint
	witness    *witnessclient.Client
	counter    *statecount.Counter
	services   *supervise.Supervisor
	failedOps  *failedops.Record
	addresses  *lostaddr.Keeper
	carriers   *carrier.Tracker
	virtualIPs *vipmap.Map
	strays     *stray.Finder
	files      *filecompare.Comparer
	clones     *clone.Detector
	silence    *silence.Diagnosis
	ipfail     *ipfail.Client
	clients    *apiclient.Registry
	host       hostTroubles
	holdings   *holdings.Exchange
	encryption *encryption.Negotiator
	hints      *drbdhint.Scheduler
	linkHealth *linkhealth.Tracker
	reminder   *maintenance.Reminder

	alerts      *notify.Notifier
	alertBuffer *notify.Snapshot // see alertSnapshot
}

// wire builds the components, lowest first.
func (n *Node) wire(cfg *model.Config) {
	n.cfg, n.clock, n.policy = settings.New(cfg), &model.Clock{}, &policy.Current{}
	n.log = eventlog.New(n.clock, func(level model.Level, text string) { n.do(Log{Level: level, Text: text}) })
	n.life = lifecycle.New(n.cfg)
	n.initMechanisms(cfg)
	n.roster = roster.New(roster.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Endpoint: n.transport,
		LinkHealth: n.linkHealth, Fencing: outlet{n}, Generations: cfg.Known})
	n.links = links.New(links.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Roster: n.roster, Carriers: n.carriers, Ipfail: n.ipfail,
		LinkHealth: n.linkHealth, Out: outlet{n}})
	n.groups = groups.New(groups.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Policy: n.policy})
	n.clientnet = clientnet.New(n.cfg, n.clock, n.roster, n.groups, n.carriers)
	n.reports = reports.New(reports.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
		Holdings: n.holdings, Strays: n.strays, Policy: n.policy})
	n.votes = votes.New(votes.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups, Reports: n.reports,
		Clones: n.clones, Counter: n.counter, Transport: n.transport, Witness: n.witness, Policy: n.policy, Out: outlet{n}})
	n.storage = storage.New(storage.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
		ClientNet: n.clientnet, Carriers: n.carriers, Votes: n.votes, Counter: n.counter, Witness: n.witness, Policy: n.policy, Out: outlet{n}})
	n.selfstop = selfstop.New(selfstop.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
		Votes: n.votes, Storage: n.storage, Services: n.services, Witness: n.witness, Out: outlet{n}})
	n.election = election.New(election.Deps{Conf: n.cfg, Clock: n.clock, Life: n.life, Roster: n.roster, Groups: n.groups, ClientNet: n.clientnet,
		Votes: n.votes, Storage: n.storage, SelfStop: n.selfstop, Clones: n.clones, Witness: n.witness})
	n.failover = failover.New(failover.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
		ClientNet: n.clientnet, Carriers: n.carriers, Reports: n.reports, Votes: n.votes, Storage: n.storage, Witness: n.witness, Policy: n.policy, Out: outlet{n}})
	n.gate = gate.New(gate.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups, Reports: n.reports,
		Votes: n.votes, Storage: n.storage, Failover: n.failover, Holdings: n.holdings, Policy: n.policy})
	n.fitness = fitness.New(fitness.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Roster: n.roster, Groups: n.groups,
		Reports: n.reports, Storage: n.storage, Carriers: n.carriers, Files: n.files, Services: n.services, Out: outlet{n}})
	n.recovery = recovery.New(recovery.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups,
		ClientNet: n.clientnet, Storage: n.storage, SelfStop: n.selfstop, Gate: n.gate, Fitness: n.fitness, Carriers: n.carriers,
		FailedOps: n.failedOps, Ipfail: n.ipfail, Services: n.services, Policy: n.policy, Out: outlet{n}})
	n.edits = edits.New(edits.Deps{Conf: n.cfg, Clock: n.clock, Log: n.log, Life: n.life, Roster: n.roster, Groups: n.groups, Reports: n.reports,
		SelfStop: n.selfstop, Gate: n.gate, Recovery: n.recovery, Holdings: n.holdings, Strays: n.strays, Policy: n.policy})
}

func (n *Node) initMechanisms(cfg *model.Config) {
	l, f, out, q := n.cfg.Layout, facts{n}, outlet{n}, cfg.Quorum
	nonce := model.FieldHeartbeatd + model.Hex(cfg.Generation) + "." + model.Hex(n.dice.Uint64())
	serial := slices.ContainsFunc(cfg.Ways, func(w model.Way) bool { return w.Kind == "serial" })
	n.mechanisms = mechanisms{
		transport: transport.New(transport.Config{Generation: cfg.Generation, Nonce: nonce, Deadtime: cfg.Deadtime, MaxRexmitDelay: cfg.MaxRexmitDelay}, &n.dice, transportOutput{n}),
		witness: witnessclient.New(witnessclient.Config{Node: cfg.Node, First: l.Self == 0, Keepalive: cfg.Keepalive, Deadtime: cfg.Deadtime},
			q.Mind, (*witnessclient.Unwritten)(q.Unwritten), witnessFacts{f}, witnessOutlet{out}),
		counter:    statecount.New(cfg.StateCounter),
		services:   supervise.New(l, leaveLimit, &n.dice, f, out),
		holdings:   holdings.New(l, cfg.Generation, cfg.Keepalive, f, out),
		failedOps:  failedops.New(l, f, out),
		addresses:  lostaddr.New(l, f, out),
		carriers:   carrier.New(l, cfg.Keepalive, f, out),
		virtualIPs: vipmap.New(l, f),
		strays:     stray.New(l, f, out),
		files:      filecompare.New(l, serial, cfg.Keepalive, f, out),
		clones:     clone.New(l, clone.Config{Host: cfg.Host, Generation: cfg.Generation, Keepalive: cfg.Keepalive, Deadtime: cfg.Deadtime}, f, out),
		silence:    silence.New(n.cfg.Ways, cfg.Deadtime),
		ipfail:     ipfail.New(l, cfg.Keepalive, cfg.AutoFailback == model.FailbackOn, f, out),
		clients:    apiclient.New(cfg.Node, out),
		encryption: encryption.New(l, encryptionOf(cfg), f, out),
		hints:      drbdhint.New(l, cfg.Keepalive, f, out),
		linkHealth: linkhealth.NewTracker(cfg.Node, cfg.Keepalive, f, out),
		reminder:   maintenance.NewReminder(cfg.Node, out),

		alerts:      notify.New(l, cfg.Links, cfg.Deadtime, out),
		alertBuffer: notify.NewSnapshot(l),
	}
	n.witness.Use(q.Witness, q.Poll)
}

// forgetIncarnation discards what a peer has sent before it restarted.
func (s *mechanisms) forgetIncarnation(p *roster.Peer) {
	s.files.PeerRestarted(p.Index)
	s.services.PeerRestarted(p.Index)
	s.carriers.PeerRestarted(p.Index)
	s.virtualIPs.PeerRestarted(p.Index)
	s.failedOps.ClearPeer(p.Index)
	s.holdings.Forget(p.Index)
	s.ipfail.PeerRestarted()
	s.alerts.Restarted(p.Index)
}
