package links

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/tickle"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const connectionsType = "NS_hbd_connections"

var connectionsPrefix = []byte(">>>\nt=" + connectionsType + "\n")

// TrackConnections starts the reports of reset_clients always. It must precede Open.
func (s *Set) TrackConnections(groups []resource.Group, generation uint64) {
	if s.Conf.Ext.ResetClients != "always" {
		return
	}
	ips := addresses.Exclusive(groups, s.Conf.RunsEverywhere)
	s.connections = tickle.New(ips, func(report []byte) bool { return s.sendConnections(generation, report) }, s.Log)
	s.Loop.Go(func() { s.connections.Report(s.Loop.Context()) })
	s.Loop.Go(func() { s.connections.Reset(s.Loop.Context()) })
}

// SetLocal takes the addresses that this node has now.
func (s *Set) SetLocal(ips []netip.Addr) {
	if s.connections != nil {
		s.connections.SetLocal(ips)
	}
}

func (s *Set) sendConnections(generation uint64, report []byte) bool {
	v := s.View()
	if v == nil {
		return false
	}
	link := connectionsLink(v, s.media)
	if link == "" {
		return false
	}
	m := message.New("t", connectionsType, "src", v.Node, "hg", strconv.FormatUint(generation, 16), "ts", strconv.FormatInt(time.Now().Unix(), 16))
	m.SetBin("list", report)
	frame := m.AppendText(nil, s.ReportKeys(), true)
	s.Loop.Call(func() {
		for _, m := range s.media {
			if m.Link() == link {
				s.put(m, s.datagram(frame))
			}
		}
	})
	return true
}

// connectionsLink returns the one interface that carries the reports, so that the others carry only heartbeats. It is
// empty if there is no peer, or if one runs Heartbeat 3.0.6, which would start a script for each report.
func connectionsLink(v *cluster.View, all []media.Medium) string {
	peers := slices.DeleteFunc(slices.Clone(v.Nodes), func(n cluster.NodeView) bool {
		return n.Name == v.Node || n.Type != "normal" || n.Status == model.StatusDead.String()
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
func (s *Set) receiveConnections(frame []byte) bool {
	if !bytes.HasPrefix(frame, connectionsPrefix) {
		return false
	}
	if keys := s.ReportKeys(); keys != nil && s.connections != nil {
		if m, _, err := message.Parse(frame, keys); err == nil && !strings.EqualFold(m.Get("src"), s.Conf.HA.Node) {
			s.connections.Receive(m.Bin("list"))
		}
	}
	return true
}

// CloseConnections implements resource.Options.BeforeRelease. It spares an address that this host also has on its loopback
// interface, as a server behind a load balancer does.
func (s *Set) CloseConnections(res resource.Resource) {
	v := res.Spec().VIP
	if !v.IP.IsValid() || s.Conf.Ext.ResetClients == "never" {
		return
	}
	if lo, err := net.InterfaceByName("lo"); err != nil || slices.Contains(addresses.OnInterface(lo), v.IP) {
		return
	}
	if closed, err := tickle.Close(v.IP); err != nil {
		s.Log.Infof("the connections of %s were not closed: %v", v.IP, err)
	} else if closed > 0 {
		s.Log.Infof("closed %d connection(s) of %s", closed, v.IP)
	}
}
