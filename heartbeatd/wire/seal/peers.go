package seal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Mode is the value of the encrypt directive. The zero value means No.
type Mode string

// The modes differ in what they assume of a peer that was never heard.
const (
	No      Mode = "no"      // The node sends clear text.
	Yes     Mode = "yes"     // It encrypts once all peers have announced that they can decrypt.
	Require Mode = "require" // It encrypts from the first frame.
)

// On reports whether the operator wants encryption.
func (m Mode) On() bool { return m == Yes || m == Require }

// Field is the field of a status by which a node announces that it can decrypt. Its value is the node's Mode.
const Field = "hbd_enc"

// support is what a peer has shown.
type support uint8

const (
	unheard    support = iota
	clearOnly          // Its status has no Field.
	remembered         // It announced support to an earlier incarnation of this node.
	decrypts           // It can decrypt, but has encryption turned off.
	encrypts
)

// Status is what Peers needs of a status message whose signature is valid.
type Status struct {
	Node            string
	Generation, Seq uint64
	Announced       Mode // It is empty if the status has no Field.
}

type peer struct {
	last    Status // This is the last status that counted.
	lastAt  time.Time
	support support
	since   time.Time // The support changed at this time.
}

// Peers decides whether a node encrypts what it sends to the other nodes.
//
// A peer that cannot decrypt would declare this node dead and start its groups a second time. So a signed status
// without the announcement turns encryption off in every mode, until that peer announces support.
type Peers struct {
	mode     Mode
	deadtime time.Duration
	peers    []peer
}

// NewPeers returns the state of a node that starts now. known has the generations that it remembers of its peers.
func NewPeers(now time.Time, mode Mode, deadtime time.Duration, names []string, known map[string]uint64) Peers {
	ps := Peers{mode: mode, deadtime: deadtime}
	for _, name := range names {
		ps.peers = append(ps.peers, peer{last: Status{Node: name, Generation: known[name]}, lastAt: now, since: now})
	}
	return ps
}

// Recall takes what Confirmed returned in an earlier incarnation, so that a restart sends no clear text.
func (ps *Peers) Recall(confirmed []string) {
	for i := range ps.peers {
		if p := &ps.peers[i]; slices.Contains(confirmed, p.last.Node) {
			p.support = remembered
		}
	}
}

// Receive records a status. An old one is ignored while the peer sends current ones, so a replay changes nothing. After
// half of deadtime without those it counts: the peer may have been restored from a backup with an older program, and must
// hear this node before its own deadtime has passed.
func (ps *Peers) Receive(now time.Time, s Status) {
	i := slices.IndexFunc(ps.peers, func(p peer) bool { return strings.EqualFold(p.last.Node, s.Node) })
	if i < 0 {
		return
	}
	p := &ps.peers[i]
	newer := cmp.Or(cmp.Compare(s.Generation, p.last.Generation), cmp.Compare(s.Seq, p.last.Seq)) > 0
	if !newer && now.Sub(p.lastAt) < ps.deadtime/2 {
		return
	}
	p.last.Generation, p.last.Seq, p.lastAt = s.Generation, s.Seq, now
	if shown := supportOf(s.Announced); shown != p.support {
		p.support, p.since = shown, now
	}
}

func supportOf(announced Mode) support {
	switch {
	case announced == "":
		return clearOnly
	case announced.On():
		return encrypts
	}
	return decrypts
}

func (ps *Peers) has(s support) bool {
	return slices.ContainsFunc(ps.peers, func(p peer) bool { return p.support == s })
}

// Announcement returns the value of Field for this node's statuses. It is empty unless some node wants encryption, so
// the packets of a cluster without the setting do not change.
func (ps *Peers) Announcement() Mode {
	switch {
	case ps.mode.On():
		return ps.mode
	case ps.has(encrypts):
		return No
	}
	return ""
}

// Encrypts reports whether this node sends sealed frames now.
func (ps *Peers) Encrypts() bool {
	if !ps.mode.On() || ps.has(clearOnly) {
		return false
	}
	return ps.mode == Require || !ps.has(unheard)
}

// BothWays reports whether this node encrypts, and no peer is known to have encryption turned off.
func (ps *Peers) BothWays() bool { return ps.Encrypts() && !ps.has(decrypts) }

// Confirmed returns the peers that have announced that they can decrypt.
func (ps *Peers) Confirmed() (names []string) {
	for _, p := range ps.peers {
		if p.support >= remembered {
			names = append(names, p.last.Node)
		}
	}
	return names
}

// Unconfirmed returns the peers that have not announced that they can decrypt.
func (ps *Peers) Unconfirmed() (names []string) {
	for _, p := range ps.peers {
		if p.support < remembered {
			names = append(names, p.last.Node)
		}
	}
	return names
}

// Problem is a peer because of which heartbeats are in clear text.
type Problem struct {
	Peer, Text string
	Critical   bool // This node sends clear text in spite of Require.
}

// Problems returns the problems that have lasted for deadtime. Shorter ones are part of every start.
func (ps *Peers) Problems(now time.Time) (list []Problem) {
	for _, p := range ps.peers {
		if cause := ps.cause(p.support); cause != "" && now.Sub(p.since) >= ps.deadtime {
			list = append(list, Problem{
				Peer: p.last.Node, Critical: ps.mode == Require && p.support == clearOnly,
				Text: fmt.Sprintf("heartbeats are not encrypted: %s %s", p.last.Node, cause),
			})
		}
	}
	return list
}

func (ps *Peers) cause(s support) string {
	switch {
	case !ps.mode.On():
		return ""
	case s == clearOnly:
		return "runs Heartbeat 3.0.6, and cannot decrypt them (upgrade that node)"
	case s == decrypts:
		return "sends them in clear text (write encrypt yes in its haext.cf, and reload it)"
	case s == unheard && ps.mode == Yes:
		return "has not announced that it can decrypt them (start heartbeat on that node)"
	}
	return ""
}
