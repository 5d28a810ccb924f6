package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/apiclient"
	"example.org/classicha.git/heartbeatd/cluster/internal/ipfail"
	"example.org/classicha.git/heartbeatd/message"
)

// This file is the part of the client API that goes to the cluster
// (heartbeat-behaviour 6); who may connect is the daemon's business.

func (n *Node) clientStatus(p *peer, m *message.Message) {
	n.do(Deliver{Msg: m})
	if p != n.self && m.Get("from_id") == ipfail.Name && m.Get("st") == "join" {
		n.ipfail.SendCount()
	}
}

// fromClient sends a named client's own message to the cluster.
func (n *Node) fromClient(name string, m *message.Message) {
	t := m.Get("t")
	if !apiclient.MaySend(t) {
		n.complain("dropped: client message", "client "+name, Error, "client %s may not send a message of type %.40q", name, t)
		return
	}
	if t == "ask_resources" && m.Get("info") == "me" && !n.policy.mayAsk() {
		return
	}
	n.send(apiclient.From(name, m))
}

func (n *Node) askClient(ev AskClient) {
	p := n.byName[ev.Node]
	switch {
	case p == nil || p.ping:
		n.do(Answer{ID: ev.ID, Err: "unknown node"})
	case p == n.self:
		n.do(Answer{ID: ev.ID, Online: n.hasClient(ev.Client)})
	case !p.active():
		n.do(Answer{ID: ev.ID, Online: false})
	default:
		n.send(message.New("t", "query-cstatus", "dest", p.name, "cn", ev.Client, "from_id", ev.ID))
	}
}

func (n *Node) hasClient(name string) bool {
	return n.clients.Online(name) || (name == ipfail.Name && facts{n}.IpfailRuns())
}

func (n *Node) answerClientQuery(p *peer, m *message.Message) {
	if p == n.self {
		return
	}
	cs := "offline"
	if n.hasClient(m.Get("cn")) {
		cs = "online"
	}
	n.send(message.New("t", "respond-cstatus", "dest", p.name, "result", "OK",
		"cn", m.Get("cn"), "to_id", m.Get("from_id"), "cs", cs))
}

func (n *Node) clientAnswer(p *peer, m *message.Message) {
	if p != n.self {
		n.do(Answer{ID: m.Get("to_id"), Online: m.Get("cs") == "online"})
	}
}
