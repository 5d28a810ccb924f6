// Package encryption negotiates whether this node encrypts its heartbeats. It applies the rules of package seal to the
// peers' statuses, logs and persists the result, and reports frames that could not be decrypted.
package encryption

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// Config is what a Negotiator needs of the configuration and of the previous incarnation.
type Config struct {
	Mode          seal.Mode
	Deadtime      time.Duration
	LogBadPackets bool
	Generations   map[string]uint64 // These are the persisted generations of the peers.
	CanDecrypt    []string          // This is the last list that was passed to RememberDecrypting.
}

// Facts is what a Negotiator reads of the cluster.
type Facts interface {
	Now() time.Time
	// Dead reports whether the node's status is "dead".
	Dead(node int) bool
}

// Outlet is what a Negotiator makes the node do.
type Outlet interface {
	model.Logger
	Count(counter string)
	// WarnRarely counts an event, and logs the text unless the same key was logged recently.
	WarnRarely(counter, key, text string)
	// RememberDecrypting persists the peers that can decrypt.
	RememberDecrypting(peers []string)
}

// Negotiator holds the encryption state of one node.
type Negotiator struct {
	layout *model.Layout
	cfg    Config
	facts  Facts
	out    Outlet

	peers        seal.Peers
	unreadable   string // This describes the last frame that could not be decrypted.
	unreadableAt time.Time
}

// New returns a Negotiator. Begin must be called before the node sends its first frame.
func New(l *model.Layout, cfg Config, f Facts, out Outlet) *Negotiator {
	return &Negotiator{layout: l, cfg: cfg, facts: f, out: out}
}

// Begin starts from what the previous incarnation has persisted.
func (e *Negotiator) Begin() {
	names := make([]string, len(e.layout.Others))
	for i, node := range e.layout.Others {
		names[i] = e.layout.Nodes[node]
	}
	e.peers = seal.NewPeers(e.facts.Now(), e.cfg.Mode, e.cfg.Deadtime, names, e.cfg.Generations)
	e.peers.Recall(e.cfg.CanDecrypt)
	if e.Encrypts() {
		e.logState()
	}
}

// Encrypts reports whether this node encrypts its frames now.
func (e *Negotiator) Encrypts() bool { return e.peers.Encrypts() }

// BothWays reports whether this node encrypts, and no peer is known not to.
func (e *Negotiator) BothWays() bool { return e.peers.BothWays() }

// Unconfirmed returns the peers that have not announced that they can decrypt.
func (e *Negotiator) Unconfirmed() []string { return e.peers.Unconfirmed() }

// Announce adds this node's mode to its status.
func (e *Negotiator) Announce(status *message.Message) {
	if mode := e.peers.Announcement(); mode != "" {
		status.Set(seal.Field, string(mode))
	}
}

// Receive must see each signed status before the replay rules do. A peer cannot answer the replay challenge unless it
// can read it.
func (e *Negotiator) Receive(src string, seq uint64, status *message.Message) {
	gen, _ := transport.HexField(status, "hg")
	before := e.Encrypts()
	e.peers.Receive(e.facts.Now(), seal.Status{Node: src, Generation: gen, Seq: seq, Announced: seal.Mode(status.Get(seal.Field))})
	if e.Encrypts() != before {
		e.logState()
	}
	if !e.cfg.Mode.On() {
		return
	}
	if confirmed := e.peers.Confirmed(); !slices.Equal(confirmed, e.cfg.CanDecrypt) {
		e.cfg.CanDecrypt = confirmed
		e.out.RememberDecrypting(confirmed)
	}
}

func (e *Negotiator) logState() {
	if e.Encrypts() {
		e.out.Logf(model.Info, "this node encrypts its heartbeats")
		return
	}
	e.out.Logf(model.Warn, "this node sends its heartbeats in clear text to prevent a split brain: %s has not announced that it can decrypt them",
		strings.Join(e.Unconfirmed(), ", "))
}

// Undecryptable counts a sealed frame that fits no key. Only the address of its sender is known.
func (e *Negotiator) Undecryptable(sender, link string) {
	const counter = "dropped: cannot be decrypted"
	e.unreadableAt = e.facts.Now()
	e.unreadable = fmt.Sprintf("packets from %s on %s are encrypted with a different secret, or damaged: if that is a node of this cluster, make authkeys the same on all nodes",
		sender, link)
	if e.cfg.LogBadPackets {
		e.out.WarnRarely(counter, counter+link, e.unreadable)
	} else {
		e.out.Count(counter)
	}
}

// Troubles reports heartbeats that are in clear text or cannot be decrypted.
func (e *Negotiator) Troubles() (list []problem.Trouble) {
	now := e.facts.Now()
	for _, p := range e.peers.Problems(now) {
		list = append(list, problem.Trouble{Kind: "not_encrypted", Subject: p.Peer, Text: p.Text, Critical: p.Critical})
	}
	// While all peers are heard, such packets come from another cluster on the same network.
	recent := !e.unreadableAt.IsZero() && now.Sub(e.unreadableAt) < e.cfg.Deadtime
	if recent && slices.ContainsFunc(e.layout.Others, e.facts.Dead) {
		list = append(list, problem.Trouble{Kind: "cannot_decrypt", Subject: e.layout.Node(), Text: e.unreadable})
	}
	return list
}
