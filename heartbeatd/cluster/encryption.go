package cluster

import "example.org/classicha.git/heartbeatd/cluster/internal/encryption"

// This file connects the node with package encryption. The node decides whether frames are encrypted. The shell, which has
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

// Encrypts reports whether the shell must encrypt the frames of Send and SendTo that the last Step has returned.
func (n *Node) Encrypts() bool { return n.encryption.Encrypts() }

// MayNotDecrypt returns the peers that have not announced that they can decrypt.
func (n *Node) MayNotDecrypt() []string { return n.encryption.Unconfirmed() }

// Encrypted reports whether the heartbeats of the cluster are encrypted.
func (v *View) Encrypted() bool { return v.Encryption != nil && v.Encryption.Active }

func (c *Config) encryption() encryption.Config {
	return encryption.Config{Mode: c.Encrypt, Deadtime: c.Deadtime, LogBadPackets: c.LogBadPack, Generations: c.Known, CanDecrypt: c.CanDecrypt}
}
