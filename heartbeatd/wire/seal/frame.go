// Package seal encrypts signed frames, and decides when a node may send them encrypted (heartbeat-wire 19).
//
// Encryption is an envelope. The frame inside keeps its signature, generation and sequence number, so the rules for
// replay, retransmission and key rotation do not know about it. Every node reads both forms. Peers decides which form a
// node sends to the other nodes.
//
// The package is pure: the caller supplies the time and the nonces.
package seal

import (
	"bytes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"

	"example.org/classicha.git/heartbeatd/wire/message"
	"golang.org/x/crypto/chacha20poly1305"
)

const (
	magic      = "HBE1"
	keyInfo    = "heartbeatd encrypt 1"
	maxCluster = 255

	// A serial line has seven bits, and its reader finds frames by the first and last line of the text form.
	lineBegin = ">>>\nhbd_sealed="
	lineEnd   = "\n<<<\n"

	// Overhead is how many bytes longer a datagram between nodes becomes.
	Overhead = len(magic) + 1 + len(Nonce{}) + chacha20poly1305.Overhead
)

var lineEncoding = base64.StdEncoding.Strict()

// Nonce must be random for each frame. A counter would repeat on a machine that is cloned or restored from a snapshot.
type Nonce [chacha20poly1305.NonceSizeX]byte

// Keyring holds the encryption keys that are derived from authkeys. It is safe for concurrent use.
type Keyring struct {
	current cipher.AEAD // It is nil if the signing key has no secret.
	all     []cipher.AEAD
}

// NewKeyring derives a key from each secret. The argument may be nil.
func NewKeyring(keys *message.Keys) *Keyring {
	k := &Keyring{}
	if keys == nil {
		return k
	}
	for _, num := range slices.Sorted(maps.Keys(keys.ByNum)) {
		if aead := derive(keys.ByNum[num]); aead != nil {
			k.all = append(k.all, aead)
			if num == keys.Current {
				k.current = aead
			}
		}
	}
	return k
}

// derive returns nil for crc, and if the runtime forbids the cipher, as it does in FIPS mode.
func derive(key message.Key) cipher.AEAD {
	if key.Method == message.CRC {
		return nil
	}
	derived, err := hkdf.Key(sha256.New, key.Secret, nil, keyInfo, chacha20poly1305.KeySize)
	if err != nil {
		return nil
	}
	aead, err := chacha20poly1305.NewX(derived)
	if err != nil {
		return nil
	}
	return aead
}

// Seal encrypts a frame with the signing key, or returns nil if that is crc. The cluster's name stays readable, because
// a witness needs it to find the keys. It is empty in all frames but the requests to a witness.
func (k *Keyring) Seal(nonce Nonce, cluster string, frame []byte) []byte {
	if k.current == nil {
		return nil
	}
	cluster = cluster[:min(len(cluster), maxCluster)] // A witness refuses such a long name in any form.
	header := append(append([]byte(magic), byte(len(cluster))), cluster...)
	out := make([]byte, 0, Overhead+len(cluster)+len(frame))
	return k.current.Seal(append(append(out, header...), nonce[:]...), nonce[:], frame, header)
}

// Line returns the form of a sealed frame for a serial line.
func Line(sealed []byte) []byte {
	return append(lineEncoding.AppendEncode([]byte(lineBegin), sealed), lineEnd...)
}

// LineSize returns how long a frame of n bytes is on a serial line when it is sealed.
func LineSize(n int) int { return len(lineBegin) + lineEncoding.EncodedLen(n+Overhead) + len(lineEnd) }

// IsSealed reports whether a frame begins like a sealed one.
func IsSealed(frame []byte) bool {
	return bytes.HasPrefix(frame, []byte(magic)) || bytes.HasPrefix(frame, []byte(lineBegin))
}

// Cluster returns the name in a sealed request to a witness, and "" for any other frame. It is not authenticated.
func Cluster(frame []byte) string {
	if e, ok := parse(frame); ok {
		return string(e.header[len(magic)+1:])
	}
	return ""
}

// Open returns the content of a sealed frame and true. It returns the frame itself and false if that is not sealed, is
// damaged, or fits no key. All keys are tried, because a netstring signature is also accepted under another number.
func (k *Keyring) Open(frame []byte) ([]byte, bool) {
	if e, ok := parse(frame); ok {
		for _, aead := range k.all {
			if content, err := aead.Open(nil, e.nonce, e.ciphertext, e.header); err == nil {
				return content, true
			}
		}
	}
	return frame, false
}

type envelope struct{ header, nonce, ciphertext []byte }

func parse(b []byte) (envelope, bool) {
	if len(b) > message.MaxFrame {
		return envelope{}, false
	}
	if text, isLine := bytes.CutPrefix(b, []byte(lineBegin)); isLine {
		text, complete := bytes.CutSuffix(text, []byte(lineEnd))
		var err error
		if b, err = lineEncoding.AppendDecode(nil, text); err != nil || !complete {
			return envelope{}, false
		}
	}
	if len(b) < Overhead || !bytes.HasPrefix(b, []byte(magic)) {
		return envelope{}, false
	}
	nameSize := int(b[len(magic)])
	if len(b) < Overhead+nameSize {
		return envelope{}, false
	}
	nonceAt := len(magic) + 1 + nameSize
	textAt := nonceAt + len(Nonce{})
	return envelope{header: b[:nonceAt], nonce: b[nonceAt:textAt], ciphertext: b[textAt:]}, true
}
