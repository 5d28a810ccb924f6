package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/silence"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/message"
)

// This file connects the node with package seal. The node decides whether frames are encrypted. The shell, which has
// the random numbers, encrypts and decrypts them, so a sealed frame reaches the node only if it could not be decrypted.

// EncryptionView is the state of the encrypt directive.
type EncryptionView struct {
	Mode        string   `json:"mode"`                  // yes, require
	Active      bool     `json:"active"`                // this node encrypts, and no peer is known not to
	Unconfirmed []string `json:"unconfirmed,omitempty"` // peers that have not announced that they can decrypt
}

// RememberDecrypting asks the shell to persist the peers that can decrypt, for Config.CanDecrypt.
type RememberDecrypting struct{ Peers []string }

func (RememberDecrypting) action() {}

type encryption struct {
	seal.Peers
	unreadable   string // This describes the last frame that could not be decrypted.
	unreadableAt time.Time
}

// Encrypts reports whether the shell must encrypt the frames of Send and SendTo that the last Step has returned.
func (n *Node) Encrypts() bool { return n.encryption.Encrypts() }

// MayNotDecrypt returns the peers that have not announced that they can decrypt.
func (n *Node) MayNotDecrypt() []string { return n.encryption.Unconfirmed() }

// Encrypted reports whether the heartbeats of the cluster are encrypted.
func (v *View) Encrypted() bool { return v.Encryption != nil && v.Encryption.Active }

func (n *Node) beginEncryption() {
	names := mapList(n.others, func(p *peer) string { return p.name })
	n.encryption.Peers = seal.NewPeers(n.now, n.cfg.Encrypt, n.cfg.Deadtime, names, n.cfg.Known)
	n.encryption.Recall(n.cfg.CanDecrypt)
	if n.Encrypts() {
		n.logEncryption()
	}
}

func (n *Node) announceEncryption(status *message.Message) {
	if mode := n.encryption.Announcement(); mode != "" {
		status.Set(seal.Field, string(mode))
	}
}

// receiveEncryption sees each signed message before the replay rules do. A peer cannot answer the replay challenge
// unless it can read it.
func (n *Node) receiveEncryption(t, src string, seq uint64, m *message.Message) {
	if t != "status" {
		return
	}
	gen, _ := hexField(m, "hg")
	before := n.Encrypts()
	n.encryption.Receive(n.now, seal.Status{Node: src, Generation: gen, Seq: seq, Announced: seal.Mode(m.Get(seal.Field))})
	if n.Encrypts() != before {
		n.logEncryption()
	}
	if !n.cfg.Encrypt.On() {
		return
	}
	if confirmed := n.encryption.Confirmed(); !slices.Equal(confirmed, n.cfg.CanDecrypt) {
		n.cfg.CanDecrypt = confirmed
		n.do(RememberDecrypting{Peers: confirmed})
	}
}

func (n *Node) logEncryption() {
	if n.Encrypts() {
		n.log(Info, "this node encrypts its heartbeats")
		return
	}
	n.log(Warn, "this node sends its heartbeats in clear text to prevent a split brain: %s has not announced that it can decrypt them",
		strings.Join(n.encryption.Unconfirmed(), ", "))
}

// undecryptable counts a sealed frame that fits no key. Only the address of its sender is known.
func (n *Node) undecryptable(link string) {
	const counter = "dropped: cannot be decrypted"
	e := &n.encryption
	e.unreadableAt = n.now
	e.unreadable = fmt.Sprintf("packets from %s on %s are encrypted with a different secret, or damaged: if that is a node of this cluster, make authkeys the same on all nodes",
		silence.Sender(n.from), link)
	if n.cfg.LogBadPack {
		n.complain(counter, counter+link, Warn, "%s", e.unreadable)
	} else {
		n.counters[counter]++
	}
}

func (n *Node) encryptionTroubles() (list []model.Trouble) {
	e := &n.encryption
	for _, p := range e.Problems(n.now) {
		list = append(list, model.Trouble{Kind: "not_encrypted", Subject: p.Peer, Text: p.Text, Critical: p.Critical})
	}
	// While all peers are heard, such packets come from another cluster on the same network.
	if n.recent(e.unreadableAt) && slices.ContainsFunc(n.others, func(p *peer) bool { return p.status == StatusDead }) {
		list = append(list, model.Trouble{Kind: "cannot_decrypt", Subject: n.cfg.Node, Text: e.unreadable})
	}
	return list
}

func (n *Node) viewEncryption(v *View) {
	if e := &n.encryption; n.cfg.Encrypt.On() {
		v.Encryption = &EncryptionView{Mode: string(n.cfg.Encrypt), Active: e.BothWays(), Unconfirmed: e.Unconfirmed()}
	}
}
