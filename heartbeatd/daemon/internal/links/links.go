// Package links owns the heartbeat links and the ping nodes of ha.cf. It encrypts and sends the core's frames, and posts
// the frames that arrive. The connection reports of reset_clients use the same links, but never reach the core.
package links

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/tickle"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of a Set.
type Deps struct {
	Conf       *config.Config
	InPlace    bool // This is a restart in place.
	Loop       *loop.Loop
	Log        *hlog.Logger
	Loss       *packetloss.Meter
	NewMedium  func(media.Spec) (media.Medium, error)
	Encrypts   func() bool          // It reports whether the peers get encrypted frames now, and is called only in the loop.
	ReportKeys func() *message.Keys // These keys sign the connection reports. They are nil at first.
	View       func() *cluster.View // It returns nil at first.
}

// Set is the media of one node. They do not change after Open. Only the main loop may send.
type Set struct {
	Deps
	media       []media.Medium
	pings       map[string]media.Medium // by the ping node's name
	keyring     atomic.Pointer[seal.Keyring]
	testing     atomic.Pointer[state.TestOptions] // It is nil unless packets are dropped on purpose.
	connections *tickle.Tracker                   // It is nil without reset_clients always.
}

// New opens no medium.
func New(deps Deps) *Set {
	s := &Set{Deps: deps, pings: map[string]media.Medium{}}
	s.SetKeys(deps.Conf.Keys)
	return s
}

// Media returns all media, including those that are not open yet.
func (s *Set) Media() []media.Medium { return s.media }

// Open opens the media, and logs them as Heartbeat does. It stops at the first error. A medium that only lacks its
// network is retried instead. After a restart in place no error is fatal, because groups may be running.
func (s *Set) Open() error {
	for _, spec := range s.Conf.HA.Media {
		m, err := s.NewMedium(sysenv.MediaSpec(spec, s.Log.Log))
		if err == nil {
			err = m.Persist(s.receive)
		}
		if err != nil {
			late := media.NoNetwork(err) || Booting() && media.Missing(err)
			err = fmt.Errorf("cannot open %s %s: %w", spec.Kind, spec.Link, err)
			switch {
			case late:
				s.Log.Warnf("%v; retrying until it opens", err)
			case s.InPlace:
				s.Log.Errorf("%v", err)
			default:
				if m != nil {
					_ = m.Close()
				}
				return err
			}
			if m == nil {
				continue
			}
		}
		for _, line := range m.Describe() {
			s.Log.Log(hlog.Info, line)
		}
		s.addMedium(m)
	}
	return nil
}

// Try opens, for a moment, the media that a changed configuration has and this one
// has not. It runs outside of the loop.
func (s *Set) Try(next []config.MediaSpec) error {
	for _, spec := range next {
		is := func(m config.MediaSpec) bool { return reflect.DeepEqual(mediumKey(m), mediumKey(spec)) }
		if slices.ContainsFunc(s.Conf.HA.Media, is) {
			continue
		}
		m, err := s.NewMedium(sysenv.MediaSpec(spec, func(hlog.Level, string) {}))
		if err == nil {
			err = m.Open(func(media.Packet) {})
			_ = m.Close()
		}
		if err != nil {
			return fmt.Errorf("cannot open %s %s: %w", spec.Kind, spec.Link, err)
		}
	}
	return nil
}

// mediumKey drops what may differ between two readings of the same line of ha.cf.
func mediumKey(m config.MediaSpec) config.MediaSpec {
	m.Pos, m.Addr = config.Pos{}, netip.Addr{}
	return m
}

func (s *Set) addMedium(m media.Medium) {
	s.media = append(s.media, m)
	if m.Ping() {
		s.pings[m.Link()] = m
	}
}

// Close closes the media, also after a failed Open.
func (s *Set) Close() {
	for _, m := range s.media {
		_ = m.Close()
	}
}

// receive is called by the media's readers.
func (s *Set) receive(p media.Packet) {
	p.Frame, _ = s.keyring.Load().Open(p.Frame) // The core reports a frame that is still sealed.
	if t := s.testing.Load(); t != nil && t.LosesReceived(rand.Float64(), s.Conf.HA.Node, func() string { return sender(p.Frame) }) {
		return
	}
	s.Loss.Answered(pingNode + p.Link) // Only the name of a ping node has an effect.
	if s.receiveConnections(p.Frame) {
		return
	}
	if s.Log.DebugLevel() >= debugPackets {
		s.logPacket("received on "+p.Link+":", p.Frame)
	}
	s.Loop.Post(cluster.PacketFrom{Packet: cluster.Packet{Link: p.Link, Frame: p.Frame}, From: p.From})
}

// debugPackets is the debug level from which every message is logged.
const debugPackets = 3

// logPacket writes one message into the debug file.
func (s *Set) logPacket(what string, frame []byte) {
	if m, _, err := message.Parse(frame, nil); err == nil {
		s.Log.Log(hlog.Debug, what+" "+m.String())
	} else {
		s.Log.Log(hlog.Debug, fmt.Sprintf("%s %d bytes: %v", what, len(frame), err))
	}
}

// Send puts one message on all media that carry messages.
func (s *Set) Send(a cluster.Send) {
	if s.Log.DebugLevel() >= debugPackets {
		s.logPacket("sent:", a.Line)
	}
	for _, m := range s.media {
		switch {
		case m.Ping():
		case m.Text():
			s.put(m, s.line(a.Line))
		default:
			s.put(m, s.datagram(a.Datagram))
		}
	}
}

const pingNode = "the ping node "

// Ping carries out cluster.Echo.
func (s *Set) Ping(a cluster.Echo) {
	if m := s.pings[a.Node]; m != nil {
		s.Loss.Sent(pingNode + a.Node)
		s.put(m, s.echo(a.Frame))
	}
}

// SendTo answers a clone at the address from which its packets came. Only ucast needs this: on other media the clone
// receives what all nodes receive. A lost datagram is no error, because the core sends another one.
func (s *Set) SendTo(a cluster.SendTo) {
	for _, m := range s.Conf.HA.Media {
		if m.Link != a.Link || m.Kind != media.KindUcast && m.Kind != media.KindUcast6 {
			continue
		}
		to := a.To
		if to.Is6() && to.IsLinkLocalUnicast() {
			to = to.WithZone(a.Link)
		}
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, uint16(m.Port))))
		if err != nil {
			return
		}
		_ = conn.SetWriteDeadline(time.Now().Add(10 * time.Millisecond))
		_, _ = conn.Write(s.datagram(a.Datagram))
		_ = conn.Close()
		return
	}
}

func (s *Set) put(m media.Medium, frame []byte) {
	if t := s.testing.Load(); t != nil && t.LosesSent(rand.Float64()) {
		return
	}
	m.Send(frame)
}

// sender is the node that sent a frame, unverified.
func sender(frame []byte) string {
	m, _, err := message.Parse(frame, nil)
	if err != nil {
		return ""
	}
	return m.Get("src")
}

// ReadTestOptions reads the file OnlyForTesting. A file with an error changes nothing.
func (s *Set) ReadTestOptions(path string) error {
	next, err := state.ReadTestOptions(path)
	if err != nil {
		return err
	}
	for _, line := range next.LogLines() {
		s.Log.Infof("%s", line)
	}
	if next.Enabled {
		s.testing.Store(&next)
	} else if s.testing.Swap(nil) != nil {
		s.Log.Infof("Test Code Now disabled.")
	}
	return nil
}
