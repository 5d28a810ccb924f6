package cluster

import (
	"net/netip"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/encryption"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file connects the node with the packages about its links: linkhealth, silence and encryption.

func viewOfLink(l *roster.Link) LinkView {
	s := l.Health.Stats()
	v := LinkView{Name: l.Name, Status: "dead", Faulty: l.Health.Faulty(), FaultySince: s.FaultySince, Downs: s.Downs,
		Packets: s.Sent, Lost: s.Lost, LateMaxMS: s.LateMax.Milliseconds(), Late: s.Lateness}
	if l.Up {
		v.Status = "up"
	}
	return v
}

// typeLinkReset tells the other nodes to forget what they know of a link, or of all.
const typeLinkReset = "hbd_link_reset"

type (
	// ResetLinks is hb_link reset: the labels and the counts of a link are forgotten, here and on the other nodes.
	ResetLinks struct {
		ID   uint64
		Link string // "" is all
	}

	// LinksReset answers a ResetLinks.
	LinksReset struct {
		ID      uint64
		Unknown bool // there is no such link
		Faulty  int  // so many had the label here
	}
)

func (ResetLinks) event()  {}
func (LinksReset) action() {}

func (n *Node) resetLinks(ev ResetLinks) {
	done := LinksReset{ID: ev.ID, Unknown: true}
	ours := false
	for _, p := range n.roster.Others {
		ours = ours || p.Heartbeatd && p.Alive()
		done.Unknown = done.Unknown && ev.Link != "" && p.Link(ev.Link) == nil
	}
	if !done.Unknown {
		done.Faulty = n.linkHealth.Reset(ev.Link)
		if ours {
			m := message.New("t", typeLinkReset)
			if ev.Link != "" { // a field without a value is rare on the wire
				m.Set("link", ev.Link)
			}
			n.send(m)
		}
	}
	n.do(done)
}

// PacketFrom is a Packet whose sender's address is known.
type PacketFrom struct {
	Packet
	From netip.Addr
}

func (PacketFrom) event() {}

// refusedFrame counts a frame whose signature does not fit.
func (n *Node) refusedFrame(linkName string, pe *message.ParseError) {
	unsigned := pe.Reason == message.NoAuth || pe.Reason == message.UnknownKey || pe.Reason == message.BadAuth
	if pe.Message == nil || !unsigned {
		return
	}
	src := orUnknown(pe.Message.Get("src"))
	n.log.Count(n.silence.Counter(pe.Reason.String(), src, n.links.Sender))
	if p := n.roster.ByName[src]; p == nil || p.Ping || p == n.roster.Self || n.silence.CountAsDamage(src, linkName, p.HeardAt) {
		return
	}
	n.failover.NoteWrongSecret()
	if text := n.silence.Refused(n.clock.Now, src, linkName, n.links.Sender); n.cfg.LogBadPack {
		n.log.Rarely("refused by signature", "refused "+src+silence.Sender(n.links.Sender), model.Error, "%s", text)
	}
}

func contactWith(p *roster.Peer) silence.Peer {
	c := silence.Peer{Name: p.Name, Heard: p.WasHeard(), Alive: p.Alive()}
	for i := range p.Links {
		c.Links = append(c.Links, silence.Link{Name: p.Links[i].Name, Last: p.Links[i].Last})
	}
	return c
}

// judgeSilence warns once, when every node has had its time to be heard on each link.
func (n *Node) judgeSilence() {
	if !n.silence.BecomesDue(n.clock.Now) {
		return
	}
	for _, p := range n.roster.Others {
		if text := n.silence.Explain(n.clock.Now, contactWith(p)); text != "" && !n.silence.Refusing(n.clock.Now, p.Name) {
			n.log.Warnf("%s", text)
		}
	}
}

// viewSilence adds those warnings to the status from then on.
func (n *Node) viewSilence(v *View) {
	for _, p := range n.roster.Others {
		text := n.silence.Explain(n.clock.Now, contactWith(p))
		if !n.silence.Judged() || text == "" || p.Unmanaged() {
			continue
		}
		v.Warn(silence.Kind, p.Name, text)
		switch {
		case n.silence.Refusing(n.clock.Now, p.Name):
			text = p.Name + " signs with another secret"
		case p.WasHeard():
			continue
		case n.cfg.InPlace: // The previous incarnation may have heard it.
			text = "nothing was heard from " + p.Name + " since heartbeat was reloaded or restarted on " + n.cfg.Node
		default:
			text = "nothing was ever heard from " + p.Name
		}
		v.Troubles = append(v.Troubles, problem.Trouble{Node: p.Name, Kind: silence.Kind, Subject: p.Name, Text: text})
	}
}

// lastHeard describes a node that has just fallen silent.
func (n *Node) lastHeard(p *roster.Peer) string {
	var ran []string
	for i, g := range n.cfg.Groups {
		if n.reports.StateOn(p, i).Runs() {
			ran = append(ran, g.Label())
		}
	}
	return contactWith(p).LastHeard(n.clock.Now, p.Status.String(), ran)
}

// EncryptionView is the state of the encrypt directive.
type EncryptionView struct {
	Mode        string   `json:"mode"`                  // yes, require
	Active      bool     `json:"active"`                // this node encrypts, and no peer is known not to
	Unconfirmed []string `json:"unconfirmed,omitempty"` // peers that have not announced that they can decrypt
}

// RememberDecrypting asks the shell to persist the peers that can decrypt, for Config.CanDecrypt.
type RememberDecrypting struct{ Peers []string }

func (RememberDecrypting) action() {}

// Encrypts reports whether the shell must encrypt the frames of Send and SendTo that the last Step has returned.
//
// The node only decides this. The shell, which has the random numbers, encrypts and decrypts the frames, so a sealed frame
// reaches the node only if it could not be decrypted.
func (n *Node) Encrypts() bool { return n.encryption.Encrypts() }

// MayNotDecrypt returns the peers that have not announced that they can decrypt.
func (n *Node) MayNotDecrypt() []string { return n.encryption.Unconfirmed() }

// Encrypted reports whether the heartbeats of the cluster are encrypted.
func (v *View) Encrypted() bool { return v.Encryption != nil && v.Encryption.Active }

func encryptionOf(c *model.Config) encryption.Config {
	return encryption.Config{Mode: c.Encrypt, Deadtime: c.Deadtime, LogBadPackets: c.LogBadPack, Generations: c.Known, CanDecrypt: c.CanDecrypt}
}
