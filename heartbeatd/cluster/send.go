package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func millis(d time.Duration) uint64 {
	if d < 0 {
		return 0
	}
	return uint64(d / time.Millisecond)
}

// send adds the header (heartbeat-wire 8), signs, records for retransmission, puts the
// message on all media and into our own loop.
func (n *Node) send(m *message.Message) {
	t := m.Get("t")
	n.tellPicture(t, m)
	n.storage.ReportUses(t, m)
	n.votes.AddFields(t, m, n.selfstop.StaysLost)
	if d := m.Get("dest"); d != "" {
		if p := n.roster.ByName[d]; p != nil && p.HasUUID && p.Proved() {
			m.SetBin("destuuid", p.UUID[:])
		}
	}
	m.Set("src", n.cfg.Node)
	m.SetBin("srcuuid", n.cfg.UUID[:])
	if n.cfg.Host != "" {
		m.Set(clone.FieldHost, n.cfg.Host)
	}
	s := Send(n.transport.Seal(n.clock.Now, m, transport.Envelope{
		Load: n.load, TTL: n.cfg.HopFudge + len(n.roster.Nodes) + len(n.roster.Pings),
		Keys: n.cfg.Keys, Netstring: n.cfg.Netstring, CompressAbove: n.cfg.CompressAbove,
	}))
	if n.encoded != nil {
		n.encoded(m, s)
	}
	if !transport.IsControl(t) {
		n.loop = append(n.loop, m)
	}
	if n.life.Withdrawn == "" || t == clone.TypeHere {
		n.do(s)
	}
}

// sendStatus sends our own status: the keepalive (heartbeat-wire 11). Every status
// also pings the ping nodes (heartbeat-wire 12.3).
func (n *Node) sendStatus() { n.sendStatusDT(n.roster.OwnDeadtime()) }

func (n *Node) sendStatusDT(dt time.Duration) {
	status := message.New("t", "status", "st", n.roster.Self.Status.String(), "dt", model.Hex(millis(dt)), "protocol", "1", model.FieldHeartbeatd, "1")
	n.failover.AddFields(status)
	n.votes.ReportWaiting(status)
	n.picture.news = n.statusNews()
	n.storage.ReportCopies(status)
	n.carriers.ReportFlaps(status)
	n.storage.ReportCounter(status)
	n.encryption.Announce(status)
	n.send(status)
	for i, p := range n.roster.Pings {
		info := n.cfg.Ping[i].Kind
		m := message.New("t", "NS_st", "st", "ping", "info", info, "src", p.Name, "ts", model.Hex(uint64(n.clock.Now.Unix())))
		n.do(Echo{Node: p.Name, Frame: m.AppendNetstring(nil, n.cfg.Keys, true)})
	}
}

// statusNews is the part of a status that cannot wait for the next heartbeat. tellPicture compares the remaining fields
// then, because they cost too much to derive in every Step.
type statusNews struct {
	maintenance bool
	quorum      quorum.Mind
	fencing     int // This many nodes are being fenced by this one.
}

func (n *Node) statusNews() statusNews {
	news := statusNews{maintenance: n.life.Maintenance.On(), quorum: n.witness.State()}
	for _, p := range n.roster.Others {
		if p.Heartbeatd && n.failover.FencerOf(p) == n.roster.Self {
			news.fencing++
		}
	}
	return news
}

// publish ends each Step by comparing the state with what was last sent, so code that changes the state sends nothing. Such code
// sends a report or a status itself only as a question, an answer or a repetition.
func (n *Node) publish() {
	if n.life.Exiting || n.life.Withdrawn != "" {
		return
	}
	if n.statusNews() != n.picture.news || n.storage.HasNews() {
		n.sendStatus()
	}
	n.policy.Publish()
	n.drainLoop()
}

// muteIfIsolated drops the messages of this Step, as a broken cable would. Pings and requests to the witness continue.
// A last status spares the peer a second deadtime: it shows that this node receives nothing, or has a short deadtime for a
// peer that can fence.
func (n *Node) muteIfIsolated() {
	wasMuted := n.muted
	switch n.muted = n.isIsolated(); {
	case !n.muted:
	case !wasMuted && n.cfg.Fencing && n.storage.Mirrors.Primary() && !n.life.Exiting:
		n.sendStatusDT(min(n.roster.OwnDeadtime(), 2*n.cfg.Keepalive))
		n.drainLoop()
	case !wasMuted && n.votes.Enforced() && n.storage.Mirrors.Primary() && !n.life.Exiting:
		n.sendStatus()
		n.drainLoop()
	default:
		n.acts = slices.DeleteFunc(n.acts, func(a Action) bool { _, sends := a.(Send); return sends })
	}
}

func (n *Node) isIsolated() bool {
	if n.storage.Copies == nil || !n.roster.Other().Fencing.CutOff || n.life.InMaintenance() {
		return false
	}
	e := arbiter.Isolation{PeerSilent: !n.roster.Recent(n.roster.Other().HeardAt), ClientsLost: !n.clientnet.LostAt(n.clientnet.RecentPing()).IsZero(), Primary: n.storage.Mirrors.Primary()}
	lease, _ := n.storage.Copies.Leases()
	e.Leased = n.clock.Now.Sub(n.roster.Other().HeardAt) < lease && !n.storage.PeerConnected()
	return e.Mutes()
}
