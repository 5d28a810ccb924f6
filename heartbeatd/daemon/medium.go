package daemon

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/media"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/internal/hlog"
)

// mediumSpec translates a medium of ha.cf.
func mediumSpec(m config.MediaSpec, log func(hlog.Level, string)) media.Spec {
	host := func(name string, a netip.Addr) string {
		if a.IsValid() && !isHostName(name) {
			return a.String()
		}
		return name
	}
	s := media.Spec{Kind: m.Kind, Port: m.Port, TTL: m.TTL, Loop: m.Loop, Baud: m.Baud, PID: os.Getpid(), Log: log}
	switch m.Kind {
	case media.KindSerial:
		s.TTY = m.Link
	case media.KindPing, media.KindPing6:
		s.Hosts = []string{m.Link} // the name of the node, looked up again when the medium is opened
	case media.KindPingGroup:
		s.Name = m.Link
		for _, h := range m.Members {
			s.Hosts = append(s.Hosts, host(h.Host, h.Addr))
		}
	default:
		s.Interface, s.Address = m.Link, m.Host
		if m.Addr.IsValid() {
			s.Address = m.Addr.String()
		}
		if isHostName(m.Host) {
			s.HostName = m.Host
		}
	}
	return s
}

// isHostName is false for addresses, including short forms such as 10.1 that only the parser reads.
func isHostName(host string) bool {
	return strings.Trim(host, "0123456789.") != "" && !strings.Contains(host, ":")
}

// openMedia opens all media of the configuration and logs it as the original does. The
// first that cannot be opened is the error; those before it are open then. One that only has no
// network yet is none: it is tried again and again. After a restart in place nothing is:
// resources run here, and somebody must look after them.
func (d *Daemon) openMedia() error {
	d.pings = map[string]media.Medium{}
	d.onExit(exitMedia, "media", d.closeMedia)
	for _, spec := range d.conf.HA.Media {
		m, err := d.newMedium(mediumSpec(spec, d.log.Log))
		if err == nil {
			err = m.Persist(d.receive)
		}
		if err != nil {
			late := media.NoNetwork(err) || booting() && media.Missing(err)
			err = fmt.Errorf("cannot open %s %s: %w", spec.Kind, spec.Link, err)
			switch {
			case late:
				d.log.Warnf("%v; retrying until it opens", err)
			case d.opt.restart:
				d.log.Errorf("%v", err)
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
			d.log.Log(hlog.Info, line)
		}
		d.addMedium(m)
	}
	return nil
}

// tryMedia opens, for a moment, the media that a changed configuration has and this one
// has not. It runs outside of the loop.
func (d *Daemon) tryMedia(next []config.MediaSpec) error {
	for _, spec := range next {
		is := func(m config.MediaSpec) bool { return reflect.DeepEqual(mediumKey(m), mediumKey(spec)) }
		if slices.ContainsFunc(d.conf.HA.Media, is) {
			continue
		}
		m, err := d.newMedium(mediumSpec(spec, func(hlog.Level, string) {}))
		if err == nil {
			err = m.Open(func(media.Packet) {})
			m.Close()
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

func (d *Daemon) addMedium(m media.Medium) {
	d.media = append(d.media, m)
	if m.Ping() {
		d.pings[m.Link()] = m
	}
}

func (d *Daemon) closeMedia() {
	for _, m := range d.media {
		m.Close()
	}
}

// receive is called by the media's readers.
func (d *Daemon) receive(p media.Packet) {
	p.Frame, _ = d.keyring.Load().Open(p.Frame) // The core reports a frame that is still sealed.
	if t := d.testing.Load(); t != nil && t.LosesReceived(rand.Float64(), d.conf.HA.Node, func() string { return sender(p.Frame) }) {
		return
	}
	if d.receiveConnections(p.Frame) {
		return
	}
	if d.log.DebugLevel() >= debugPackets {
		d.logPacket("received on "+p.Link+":", p.Frame)
	}
	d.post(cluster.PacketFrom{Packet: cluster.Packet{Link: p.Link, Frame: p.Frame}, From: p.From})
}

// debugPackets is the debug level from which every message is logged.
const debugPackets = 3

// logPacket writes one message into the debug file.
func (d *Daemon) logPacket(what string, frame []byte) {
	if m, _, err := message.Parse(frame, nil); err == nil {
		d.log.Log(hlog.Debug, what+" "+m.String())
	} else {
		d.log.Log(hlog.Debug, fmt.Sprintf("%s %d bytes: %v", what, len(frame), err))
	}
}

// send puts one message on all media that carry messages.
func (d *Daemon) send(a cluster.Send) {
	if d.log.DebugLevel() >= debugPackets {
		d.logPacket("sent:", a.Line)
	}
	for _, m := range d.media {
		switch {
		case m.Ping():
		case m.Text():
			d.put(m, d.line(a.Line))
		default:
			d.put(m, d.datagram(a.Datagram))
		}
	}
}

func (d *Daemon) put(m media.Medium, frame []byte) {
	if t := d.testing.Load(); t != nil && t.LosesSent(rand.Float64()) {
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

// readTesting reads the file OnlyForTesting, at the start and at each reload. One with a
// mistake changes nothing.
func (d *Daemon) readTesting() error {
	next, err := state.ReadTestOptions(d.paths.testing())
	if err != nil {
		return err
	}
	for _, line := range next.LogLines() {
		d.log.Infof("%s", line)
	}
	if next.Enabled {
		d.testing.Store(&next)
	} else if d.testing.Swap(nil) != nil {
		d.log.Infof("Test Code Now disabled.")
	}
	return nil
}
