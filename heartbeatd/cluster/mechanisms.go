package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/drbdhint"
	"example.org/classicha.git/heartbeatd/cluster/internal/encryption"
	"example.org/classicha.git/heartbeatd/cluster/internal/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
	"example.org/classicha.git/heartbeatd/cluster/internal/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/internal/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/lostaddr"
	"example.org/classicha.git/heartbeatd/cluster/internal/maintenance"
	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/cluster/internal/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/stray"
	"example.org/classicha.git/heartbeatd/cluster/internal/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/vipmap"
	"example.org/classicha.git/heartbeatd/message"
)

// mechanisms are the parts of a node that have state of their own but do not decide who owns a group. Each is a package
// under internal/, which reads the cluster through facts and acts through outlet.
type mechanisms struct {
	layout *model.Layout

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
	mirrors    mirror.List
	unassigned mirror.List
	copies     *copies.Tracker // nil without track_copies
	host       hostTroubles
	holdings   *holdings.Exchange
	encryption *encryption.Negotiator
	hints      *drbdhint.Scheduler
	links      *linkhealth.Tracker
	reminder   *maintenance.Reminder

	replicatedAt map[string]time.Time // Each DRBD resource was last known to be in sync at this time.

	alerts      *notify.Notifier
	alertBuffer *notify.Snapshot // see alertSnapshot
}

func (c *Config) layout() *model.Layout {
	groups := make([]model.Group, len(c.Groups))
	for g, group := range c.Groups {
		groups[g] = model.Group{Key: group.Key, Resources: group.Resources, Name: group.Name}
	}
	return model.NewLayout(c.Nodes, slices.Index(c.Nodes, c.Node), groups, mapList(c.Monitors, importMonitor))
}

func (n *Node) initMechanisms() {
	cfg, l, f, out := &n.cfg, n.cfg.layout(), facts{n}, outlet{n}
	serial := slices.ContainsFunc(cfg.Ways, func(w Way) bool { return w.Kind == "serial" })
	n.mechanisms = mechanisms{
		layout:     l,
		services:   supervise.New(l, leaveLimit, &n.dice, f, out),
		holdings:   holdings.New(l, cfg.Generation, cfg.Keepalive, f, out),
		failedOps:  failedops.New(l, f, out),
		addresses:  lostaddr.New(l, f, out),
		carriers:   carrier.New(l, cfg.Keepalive, f, out),
		virtualIPs: vipmap.New(l, f),
		strays:     stray.New(l, f, out),
		files:      filecompare.New(l, serial, cfg.Keepalive, f, out),
		clones:     clone.New(l, clone.Config{Host: cfg.Host, Generation: cfg.Generation, Keepalive: cfg.Keepalive, Deadtime: cfg.Deadtime}, f, out),
		silence:    silence.New(mapList(cfg.Ways, importWay), cfg.Deadtime),
		ipfail:     ipfail.New(l, cfg.Keepalive, cfg.AutoFailback == FailbackOn, f, out),
		clients:    apiclient.New(cfg.Node, out),
		encryption: encryption.New(l, cfg.encryption(), f, out),
		hints:      drbdhint.New(l, cfg.Keepalive, f, out),
		links:      linkhealth.NewTracker(cfg.Node, cfg.Keepalive, f, out),
		reminder:   maintenance.NewReminder(cfg.Node, out),

		alerts:      notify.New(l, cfg.Links, cfg.Deadtime, out),
		alertBuffer: notify.NewSnapshot(l),
	}
	for _, p := range slices.Concat(n.peers, n.pings) {
		for i := range p.links {
			p.links[i].health = n.links.Add(p.name, p.links[i].name)
		}
	}
}

// receiveReport takes the fields of a peer's status or resource report. runs has the letters of its groups, and is
// empty if it has another haresources.
func (s *mechanisms) receiveReport(node int, m *message.Message, runs string) {
	sameGroups := runs != ""
	s.files.Receive(node, m.Get(filecompare.Field))
	s.services.Receive(node, m, sameGroups)
	s.carriers.Receive(node, m.Get(carrier.Field), sameGroups)
	s.virtualIPs.Receive(node, m.Get(vipmap.Field), sameGroups)
	var stopFailed, stopping []int
	for g := range len(runs) {
		switch runs[g] {
		case groupLetters[GroupStuck]:
			stopFailed = append(stopFailed, g)
		case groupLetters[GroupStopping]:
			stopping = append(stopping, g)
		}
	}
	s.failedOps.PeerReported(node, stopFailed, stopping)
}

// forgetIncarnation discards what a peer has sent before it restarted.
func (s *mechanisms) forgetIncarnation(p *peer) {
	s.files.PeerRestarted(p.index)
	s.services.PeerRestarted(p.index)
	s.carriers.PeerRestarted(p.index)
	s.virtualIPs.PeerRestarted(p.index)
	s.failedOps.ClearPeer(p.index)
	s.holdings.Forget(p.index)
	s.ipfail.PeerRestarted()
	s.alerts.Restarted(p.index)
}

// ails returns the troubles of this node, which it also reports to its peers.
func (n *Node) ails() []Trouble {
	return mapList(slices.Concat(
		n.carriers.Troubles(), n.addresses.Troubles(n.carriers.GroupUnreachable),
		mapList(n.cloneTroubles(), importTrouble), n.clones.RestoredTroubles(),
		n.strays.Troubles(), mapList(n.interruptedTroubles(), importTrouble), n.absentTroubles(), n.failedOps.StopTroubles(),
		n.services.Troubles(), mapList(n.host.all(), importTrouble), slices.Concat(n.mirrors, n.unassigned).Troubles(n.layout, facts{n}.MayRun),
		n.strays.ObstacleTroubles(), n.failedOps.StartTroubles(), n.encryption.Troubles(),
	), exportTrouble)
}
