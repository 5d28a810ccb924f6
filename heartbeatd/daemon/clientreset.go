package daemon

import (
	"bytes"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/internal/tickle"
	"example.org/classicha.git/heartbeatd/media"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/resource"
)

// This file connects the daemon with package tickle (reset_clients). The cluster core never sees its reports.

const connectionsType = "NS_hbd_connections"

var connectionsPrefix = []byte(">>>\nt=" + connectionsType + "\n")

// trackConnections must be called before the media are opened.
func (d *Daemon) trackConnections(generation uint64) {
	if extOf(d.conf).ResetClients != "always" {
		return
	}
	ips := addresses.Exclusive(d.groups, d.conf.RunsEverywhere)
	d.connections = tickle.New(ips, func(report []byte) bool { return d.sendConnections(generation, report) }, d.log)
	d.spawn(func() { d.connections.Report(d.ctx) })
	d.spawn(func() { d.connections.Reset(d.ctx) })
}

func (d *Daemon) sendConnections(generation uint64, report []byte) bool {
	v := d.view.Load()
	if v == nil {
		return false
	}
	link := connectionsLink(v, d.media)
	if link == "" {
		return false
	}
	m := message.New("t", connectionsType, "src", v.Node, "hg", strconv.FormatUint(generation, 16), "ts", strconv.FormatInt(time.Now().Unix(), 16))
	m.SetBin("list", report)
	frame := m.AppendText(nil, d.fileKeys.Load(), true)
	d.call(func() {
		for _, m := range d.media {
			if m.Link() == link {
				d.put(m, d.datagram(frame))
			}
		}
	})
	return true
}

// connectionsLink returns the one interface that carries the reports, so that the others carry only heartbeats. It is
// empty if there is no peer, or if one runs Heartbeat 3.0.6, which would start a script for each report.
func connectionsLink(v *cluster.View, all []media.Medium) string {
	peers := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool {
		return n.Name == v.Node || n.Type != "normal" || n.Status == cluster.StatusDead.String()
	})
	for _, m := range all {
		works := func(l cluster.LinkView) bool { return l.Name == m.Link() && l.Status == "up" }
		missed := func(n cluster.NodeView) bool { return !n.Ours || !slices.ContainsFunc(n.Links, works) }
		if len(peers) > 0 && !m.Ping() && !m.Text() && !slices.ContainsFunc(peers, missed) {
			return m.Link()
		}
	}
	return ""
}

// receiveConnections reports whether a frame is of that type. It is called by the media's readers.
func (d *Daemon) receiveConnections(frame []byte) bool {
	if !bytes.HasPrefix(frame, connectionsPrefix) {
		return false
	}
	if keys := d.fileKeys.Load(); keys != nil && d.connections != nil {
		if m, _, err := message.Parse(frame, keys); err == nil && !strings.EqualFold(m.Get("src"), d.conf.HA.Node) {
			d.connections.Receive(m.Bin("list"))
		}
	}
	return true
}

// closeConnections implements resource.Options.BeforeRelease. It spares an address that this host also has on its loopback
// interface, as a server behind a load balancer does.
func (d *Daemon) closeConnections(res resource.Resource) {
	v := res.Spec().VIP
	if !v.IP.IsValid() || extOf(d.conf).ResetClients == "never" {
		return
	}
	if lo, err := net.InterfaceByName("lo"); err != nil || slices.Contains(addressesOf(lo), v.IP) {
		return
	}
	if closed, err := tickle.Close(v.IP); err != nil {
		d.log.Infof("the connections of %s were not closed: %v", v.IP, err)
	} else if closed > 0 {
		d.log.Infof("closed %d connection(s) of %s", closed, v.IP)
	}
}
