package links

import (
	"crypto/rand"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// SetKeys replaces the encryption keys. Any goroutine may call it.
func (s *Set) SetKeys(keys *message.Keys) { s.keyring.Store(seal.NewKeyring(keys)) }

func (s *Set) encrypt(frame []byte) []byte {
	var nonce seal.Nonce
	_, _ = rand.Read(nonce[:]) // It never returns an error.
	return s.keyring.Load().Seal(nonce, "", frame)
}

// datagram returns a frame in the form that the peers can read now. That of a retransmission can differ from the first.
func (s *Set) datagram(frame []byte) []byte {
	if s.Encrypts() {
		return s.encrypt(frame)
	}
	return frame
}

// line does the same for a serial line.
func (s *Set) line(frame []byte) []byte {
	if s.Encrypts() {
		return seal.Line(s.encrypt(frame))
	}
	return frame
}

// echo returns the payload of a ping. Only this node reads it, so the peers do not matter.
func (s *Set) echo(frame []byte) []byte {
	if s.Conf.Ext.Encrypt.On() {
		return s.encrypt(frame)
	}
	return frame
}
