package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/ipfail"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file is the part of the client API that goes to the cluster
// (heartbeat-behaviour 6); who may connect is the daemon's business.

func (n *Node) clientStatus(p *roster.Peer, m *message.Message) {
	n.do(Deliver{Msg: m})
	if p != n.roster.Self && m.Get("from_id") == ipfail.Name && m.Get("st") == "join" {
		n.ipfail.SendCount()
	}
}

// fromClient sends a named client's own message to the cluster.
func (n *Node) fromClient(name string, m *message.Message) {
	t := m.Get("t")
	if !apiclient.MaySend(t) {
		n.log.Rarely("dropped: client message", "client "+name, model.Error, "client %s may not send a message of type %.40q", name, t)
		return
	}
	if t == "ask_resources" && m.Get("info") == "me" && !n.policy.MayAsk() {
		return
	}
	n.send(apiclient.From(name, m))
}

func (n *Node) askClient(ev AskClient) {
	p := n.roster.ByName[ev.Node]
	switch {
	case p == nil || p.Ping:
		n.do(Answer{ID: ev.ID, Err: "unknown node"})
	case p == n.roster.Self:
		n.do(Answer{ID: ev.ID, Online: n.hasClient(ev.Client)})
	case !p.Active():
		n.do(Answer{ID: ev.ID, Online: false})
	default:
		n.send(message.New("t", "query-cstatus", "dest", p.Name, "cn", ev.Client, "from_id", ev.ID))
	}
}

func (n *Node) hasClient(name string) bool {
	return n.clients.Online(name) || (name == ipfail.Name && facts{n}.IpfailRuns())
}

func (n *Node) answerClientQuery(p *roster.Peer, m *message.Message) {
	if p == n.roster.Self {
		return
	}
	cs := "offline"
	if n.hasClient(m.Get("cn")) {
		cs = "online"
	}
	n.send(message.New("t", "respond-cstatus", "dest", p.Name, "result", "OK",
		"cn", m.Get("cn"), "to_id", m.Get("from_id"), "cs", cs))
}

func (n *Node) clientAnswer(p *roster.Peer, m *message.Message) {
	if p != n.roster.Self {
		n.do(Answer{ID: m.Get("to_id"), Online: m.Get("cs") == "online"})
	}
}

func (n *Node) ipfailJoin() {
	if !n.cfg.Ipfail {
		return
	}
	if n.cfg.AutoFailback == model.FailbackLegacy || n.cfg.NoResources || len(n.roster.Nodes) != 2 {
		n.do(Log{Level: model.Info, Source: ipfail.Name, Text: "ipfail is disabled: it needs two nodes, resources, and auto_failback on or off"})
		n.cfg.DisableIpfail()
		return
	}
	n.clients.AnnounceJoin(ipfail.Name)
	n.ipfail.SendCount()
}
