package daemon

import (
	"errors"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/outdate"
)

// startDopd starts dopd if ha.cf asks for it.
func (d *Daemon) startDopd() {
	if d.dopd != nil || !d.wantDopd {
		return
	}
	path := d.paths.outdater()
	err := state.MakeRunDir(filepath.Dir(path), state.ClusterIDs())
	if err == nil {
		d.dopd, err = dopd.Listen(dopd.Options{
			Path: path, Node: d.conf.HA.Node, Cluster: dopdCluster{d}, Fencing: len(d.conf.HA.Stonith) > 0, Log: d.log.As("dopd", 0).Log,
			Env: childEnv(d.conf, d.paths), Start: d.startScript, Evidence: d.mirrorEvidence,
		})
	}
	if err != nil {
		d.log.Errorf("%v: dopd is not available, so the data of a DRBD peer cannot be outdated", err)
	}
}

// dopdCluster is the daemon as dopd sees it: it is a client that is inside.
type dopdCluster struct{ d *Daemon }

var _ dopd.Cluster = dopdCluster{}

func (c dopdCluster) Joined() { c.d.post(cluster.ClientJoined{Name: outdate.Client}) }
func (c dopdCluster) Left() {
	c.d.post(cluster.ClientLeft{Name: outdate.Client, Reason: "signoff"})
}

func (c dopdCluster) Send(m *message.Message) {
	c.d.post(cluster.FromClient{Name: outdate.Client, Msg: m})
}

func (c dopdCluster) Node(name string) dopd.Node {
	v, _ := c.d.freshView(c.d.ctx)
	return dopdNode(v, name)
}

// mirrorEvidence reads DRBD first. An older reading could still show the connection whose loss the handler reports.
func (d *Daemon) mirrorEvidence(r outdate.Request) (dopd.Node, error) {
	d.mirrors.Refresh(d.ctx)
	result := make(chan dopd.Node, 1)
	err := d.command(d.ctx, func() error {
		for left := len(d.inbox); left > 0 && d.ending == nil; left-- { // That reading may still be queued.
			d.step(<-d.inbox)
		}
		if d.ending != nil {
			return errors.New("heartbeat is stopping")
		}
		d.perform(d.stepAt(time.Now(), cluster.Tick{}))
		n := dopdNode(d.node.View(), r.Peer)
		n.Local = d.node.MirrorEvidence(r.Resource)
		result <- n
		return nil
	})
	if err != nil {
		return dopd.Node{}, err
	}
	return <-result, nil
}

func dopdNode(v cluster.View, name string) dopd.Node {
	for _, n := range v.Nodes {
		if n.Name == name {
			return dopd.Node{Type: n.Type, Status: n.Status, Left: n.Left, Reset: n.Reset, Without: n.Without}
		}
	}
	return dopd.Node{}
}

func (c dopdCluster) Reset(name string) { c.d.post(cluster.WantReset{Node: name}) }
