// Package record is the record layer of TLS 1.3 (RFC 8446 5) for a connection whose handshake crypto/tls has
// completed. It does for drbdd what kernel TLS does for DRBD 9.
//
// tls.Conn is not used for the data, for two reasons. It never starts a key update, so a busy mirror would exceed the
// limit of RFC 8446 5.5 within hours. It also makes one blocking system call for each record, whereas a ring's thread
// must not block and a batch of packets should leave in one call.
//
// The package does no I/O. One goroutine may use the Reader of a connection while another uses its Writer.
package record

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"math"
	"sync/atomic"

	"golang.org/x/crypto/chacha20poly1305"
)

// Sizes in bytes.
const (
	HeaderSize    = 5
	maxPlaintext  = 1 << 14
	maxCiphertext = maxPlaintext + 256
	nonceSize     = 12
	tagSize       = 16
)

// Content types and handshake messages (RFC 8446 5.1 and 4).
const (
	typeAlert     = 21
	typeHandshake = 22
	typeData      = 23

	newSessionTicket = 4
	keyUpdate        = 24
)

const (
	// gcmLimit is how many bytes one AES-GCM key may protect: just under the 2^24.5 full records of RFC 8446 5.5.
	gcmLimit = 360 << 30
	// UpdateAfter is how many bytes a key protects if the peer supports key updates.
	UpdateAfter = 1 << 30
)

// ErrKeyLimit ends a connection whose key may protect no more data.
var ErrKeyLimit = errors.New("the TLS key has protected 360 GiB, which is its limit, and the peer does not support key updates; reconnecting with new keys")

type suite struct {
	keySize int
	hash    func() hash.Hash
	aead    func(key []byte) (cipher.AEAD, error)
	limit   uint64
}

var suites = map[uint16]suite{
	tls.TLS_AES_128_GCM_SHA256:       {16, sha256.New, newGCM, gcmLimit},
	tls.TLS_AES_256_GCM_SHA384:       {32, sha512.New384, newGCM, gcmLimit},
	tls.TLS_CHACHA20_POLY1305_SHA256: {32, sha256.New, chacha20poly1305.New, math.MaxUint64},
}

func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// Config is the result of a handshake after which neither side has sent a record.
type Config struct {
	Suite                     uint16
	SendSecret, ReceiveSecret []byte // the first application traffic secrets
	// UpdateAfter is the number of bytes after which the Writer changes its key. It is 0 for a peer that cannot follow.
	UpdateAfter uint64
	// BufferSize is how many bytes the Reader asks for at once. It is raised to hold the largest record.
	BufferSize int
}

// New returns the two directions of a connection.
func New(c Config) (*Reader, *Writer, error) {
	s, ok := suites[c.Suite]
	if !ok {
		return nil, nil, fmt.Errorf("the cipher suite %s is not supported", tls.CipherSuiteName(c.Suite))
	}
	if size := s.hash().Size(); len(c.SendSecret) != size || len(c.ReceiveSecret) != size {
		return nil, nil, errors.New("the TLS handshake has not produced its traffic secrets")
	}
	requested := new(atomic.Bool)
	r := &Reader{keys: keys{suite: s}, updateRequested: requested, buf: make([]byte, max(c.BufferSize, 2*(HeaderSize+maxCiphertext)))}
	w := &Writer{keys: keys{suite: s}, updateRequested: requested, updateAfter: c.UpdateAfter}
	return r, w, errors.Join(r.install(c.ReceiveSecret), w.install(c.SendSecret))
}

// keys protects one direction.
type keys struct {
	suite     suite
	secret    []byte
	aead      cipher.AEAD
	iv, nonce [nonceSize]byte
	sequence  uint64
	used      uint64 // bytes that the key has protected
}

// expand is HKDF-Expand-Label with an empty context (RFC 8446 7.1).
func (k *keys) expand(label string, size int) ([]byte, error) {
	label = "tls13 " + label
	info := append(append([]byte{0, byte(size), byte(len(label))}, label...), 0)
	return hkdf.Expand(k.suite.hash, k.secret, string(info), size)
}

// install derives the key and the IV of a traffic secret (RFC 8446 7.3).
func (k *keys) install(secret []byte) error {
	k.secret, k.sequence, k.used = secret, 0, 0
	key, keyErr := k.expand("key", k.suite.keySize)
	iv, ivErr := k.expand("iv", nonceSize)
	err := errors.Join(keyErr, ivErr)
	if err == nil {
		copy(k.iv[:], iv)
		k.aead, err = k.suite.aead(key)
	}
	return err
}

// update moves on to the next traffic secret (RFC 8446 7.2).
func (k *keys) update() error {
	next, err := k.expand("traffic upd", len(k.secret))
	if err != nil {
		return err
	}
	return k.install(next)
}

// next returns the nonce for the next record (RFC 8446 5.3), and counts the record. Its tag and the rest of its last
// block count as two more blocks.
func (k *keys) next(size int) []byte {
	k.nonce = k.iv
	binary.BigEndian.PutUint64(k.nonce[4:], binary.BigEndian.Uint64(k.iv[4:])^k.sequence)
	k.sequence++
	k.used += uint64(size) + 2*aes.BlockSize
	return k.nonce[:]
}
