package clients

import (
	"context"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// startDopd starts dopd if ha.cf asks for it.
func (s *Set) startDopd() {
	if s.dopd != nil || !s.wantDopd {
		return
	}
	path := s.DopdSocket
	err := state.MakeRunDir(filepath.Dir(path), state.ClusterIDs())
	if err == nil {
		s.dopd, err = dopd.Listen(dopd.Options{
			Path: path, Node: s.Conf.HA.Node, Cluster: dopdCluster{s.Loop, s.FreshView}, Fencing: len(s.Conf.HA.Stonith) > 0, Log: s.Log.As("dopd", 0).Log,
			Env: s.Env(), Start: s.Exec, Evidence: s.Evidence,
		})
	}
	if err != nil {
		s.Log.Errorf("%v: dopd is not available, so the data of a DRBD peer cannot be outdated", err)
	}
}

// Fenced reports a confirmed fence to dopd.
func (s *Set) Fenced(node string) {
	if s.dopd != nil {
		s.dopd.Reset(node)
	}
}

// QuorumChanged reports to dopd that this node has quorum without a lost node.
func (s *Set) QuorumChanged() {
	if s.dopd != nil {
		s.dopd.QuorumChanged()
	}
}

// dopdCluster implements dopd.Cluster.
type dopdCluster struct {
	loop *loop.Loop
	view func(context.Context) (cluster.View, error)
}

func (c dopdCluster) Joined() { c.loop.Post(cluster.ClientJoined{Name: outdate.Client}) }

func (c dopdCluster) Left() {
	c.loop.Post(cluster.ClientLeft{Name: outdate.Client, Reason: "signoff"})
}

func (c dopdCluster) Send(m *message.Message) {
	c.loop.Post(cluster.FromClient{Name: outdate.Client, Msg: m})
}

func (c dopdCluster) Reset(name string) { c.loop.Post(cluster.WantReset{Node: name}) }

func (c dopdCluster) Node(name string) dopd.Node {
	v, _ := c.view(c.loop.Context())
	return DopdNode(v, name)
}

// DopdNode returns what dopd must know about a node.
func DopdNode(v cluster.View, name string) dopd.Node {
	for _, n := range v.Nodes {
		if n.Name == name {
			return dopd.Node{Type: n.Type, Status: n.Status, Left: n.Left, Reset: n.Reset, Without: n.Without}
		}
	}
	return dopd.Node{}
}
