package daemon

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/seal"
)

func (d *Daemon) encryptMode() seal.Mode { return extOf(d.conf).Encrypt }

func (p Paths) decrypting() string { return filepath.Join(p.State, "hb_encrypt") }

func (p Paths) peerAddrs() string { return filepath.Join(p.State, "hb_peer_addresses") }

// recallDecrypting returns the peers that could decrypt when encryption was last on. A list that is out of date does
// no harm, because the first status of each peer corrects it.
func (d *Daemon) recallDecrypting() []string {
	if !d.encryptMode().On() {
		return nil
	}
	return recall[[]string](d, d.paths.decrypting())
}

func (d *Daemon) encrypt(frame []byte) []byte {
	var nonce seal.Nonce
	_, _ = rand.Read(nonce[:]) // It never returns an error.
	return d.keyring.Load().Seal(nonce, "", frame)
}

// datagram returns a frame in the form that the peers can read now. That of a retransmission can differ from the first.
func (d *Daemon) datagram(frame []byte) []byte {
	if d.node.Encrypts() {
		return d.encrypt(frame)
	}
	return frame
}

// line does the same for a serial line.
func (d *Daemon) line(frame []byte) []byte {
	if d.node.Encrypts() {
		return seal.Line(d.encrypt(frame))
	}
	return frame
}

// echo returns the payload of a ping. Only this node reads it, so the peers do not matter.
func (d *Daemon) echo(frame []byte) []byte {
	if d.encryptMode().On() {
		return d.encrypt(frame)
	}
	return frame
}

// checkRequire refuses a change to "encrypt require" until all peers and the witness have shown that they can decrypt.
// It runs outside of the loop.
func (d *Daemon) checkRequire(next *config.Ext) error {
	if next.Encrypt != seal.Require || d.encryptMode() == seal.Require {
		return nil
	}
	result := make(chan []string, 1)
	d.call(func() {
		missing := d.node.MayNotDecrypt()
		if d.witness != nil && next.Quorum.Witness != "" && !d.witness.Decrypts() {
			missing = append(missing, "the witness "+d.quorum.Witness)
		}
		result <- missing
	})
	select {
	case <-d.done:
		return errors.New("heartbeat is stopping")
	case missing := <-result:
		if len(missing) == 0 {
			return nil
		}
		return fmt.Errorf("%s: encrypt require: support for encryption has not been announced by %s; use encrypt yes until hb_mon shows encrypted heartbeats and no warning",
			next.EncryptPos(), strings.Join(missing, " and "))
	}
}

// reportWitnessEncryption tells the core when the witness turns out to be unable to decrypt, or able again.
func (d *Daemon) reportWitnessEncryption() {
	clearOnly := d.witness != nil && d.witness.ClearOnly()
	if clearOnly == d.witnessInClear || d.ending != nil {
		return
	}
	d.witnessInClear = clearOnly
	report := cluster.HostTroubles{Source: "witness encryption"}
	if clearOnly {
		text := fmt.Sprintf("requests to the witness %s are not encrypted, because it runs an older release (upgrade the witness)", d.quorum.Witness)
		d.log.Warnf("%s", text)
		report.List = []cluster.Trouble{{Kind: "not_encrypted", Subject: d.quorum.Witness, Text: text}}
	}
	d.step(report)
}
