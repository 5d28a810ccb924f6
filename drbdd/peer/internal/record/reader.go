package record

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
)

// Errors of the Reader, besides io.EOF after close_notify, ErrKeyLimit and a wrapped tls.AlertError.
var (
	ErrForged    = errors.New("a TLS record failed authentication: it was changed, repeated or reordered on the network")
	ErrMalformed = errors.New("the data from the peer is not a valid TLS record")
)

// maxMessage bounds a handshake message after the handshake. The largest one is a session ticket.
const maxMessage = 1 << 16

// Reader decrypts. The caller puts received bytes into Space, reports them with Received, and takes plaintext with Read.
type Reader struct {
	keys
	updateRequested *atomic.Bool

	buf        []byte
	start, end int    // buf[start:end] is not decrypted yet
	plain      []byte // the unread plaintext of the last record; it lies in buf, before start
	message    []byte // the first part of a handshake message
	err        error  // ends the connection; every later Read repeats it
}

// Space returns the place for received bytes. It may be called only while Ready is false.
func (r *Reader) Space() []byte {
	if r.start > 0 {
		r.start, r.end = 0, copy(r.buf, r.buf[r.start:r.end])
	}
	return r.buf[r.end:]
}

// Received reports that n bytes were put into Space.
func (r *Reader) Received(n int) { r.end += n }

// Buffered returns the number of received bytes that are not decrypted yet.
func (r *Reader) Buffered() int { return r.end - r.start }

// Ready reports whether Read can make progress without more bytes.
func (r *Reader) Ready() bool {
	if len(r.plain) > 0 || r.err != nil {
		return true
	}
	b := r.buf[r.start:r.end]
	return len(b) >= HeaderSize && (!validHeader(b) || len(b) >= HeaderSize+Length(b))
}

// Length returns the number of bytes that follow a record's header.
func Length(header []byte) int { return int(binary.BigEndian.Uint16(header[3:])) }

// Resembles reports whether the first bytes of a connection are those of a TLS handshake or alert.
func Resembles(b []byte) bool {
	return len(b) >= 2 && (b[0] == typeHandshake || b[0] == typeAlert) && b[1] == 3
}

func validHeader(b []byte) bool {
	return b[0] == typeData && Length(b) > tagSize && Length(b) <= maxCiphertext
}

// Read fills p with authenticated plaintext, as far as complete records have been received. It returns an error only if
// it returns no bytes. It may overwrite all of p.
func (r *Reader) Read(p []byte) (n int, err error) {
	for n < len(p) && r.err == nil && r.Ready() {
		if len(r.plain) == 0 {
			var direct int
			direct, r.err = r.open(p[n:])
			n += direct
		}
		copied := copy(p[n:], r.plain)
		n, r.plain = n+copied, r.plain[copied:]
	}
	if n > 0 {
		return n, nil
	}
	return 0, r.err
}

// open decrypts the next record. If it fits into p, which saves a copy, open returns its length; otherwise it sets plain.
func (r *Reader) open(p []byte) (int, error) {
	header := r.buf[r.start:][:HeaderSize]
	if !validHeader(header) {
		return 0, ErrMalformed
	}
	if r.used >= r.suite.limit {
		return 0, ErrKeyLimit
	}
	sealed := r.buf[r.start+HeaderSize:][:Length(header)]
	r.start += HeaderSize + len(sealed)
	size := len(sealed) - tagSize
	fits := size <= len(p)
	if !fits {
		p = sealed
	}
	inner, err := r.aead.Open(p[:0], r.next(size), sealed, header)
	if err != nil {
		return 0, ErrForged
	}
	if inner = bytes.TrimRight(inner, "\x00"); len(inner) == 0 || size > maxPlaintext+1 {
		return 0, ErrMalformed
	}
	content, contentType := inner[:len(inner)-1], inner[len(inner)-1]
	switch {
	case contentType != typeData || len(r.message) > 0:
		return 0, r.control(contentType, content)
	case fits:
		return len(content), nil
	}
	r.plain = content
	return 0, nil
}

// control handles a record that carries no application data.
func (r *Reader) control(contentType byte, content []byte) error {
	switch {
	case contentType == typeHandshake && len(content) > 0:
		return r.handshake(content)
	case contentType != typeAlert || len(content) != 2:
		return ErrMalformed
	case content[1] == 0: // close_notify
		return io.EOF
	}
	return fmt.Errorf("the peer has ended the TLS connection with the alert %q; see its log", tls.AlertError(content[1]))
}

// handshake follows key updates and ignores session tickets (RFC 8446 4.6).
func (r *Reader) handshake(content []byte) error {
	const headerSize = 4
	r.message = append(r.message, content...)
	for len(r.message) >= headerSize {
		kind, size := r.message[0], int(binary.BigEndian.Uint32(r.message)&0xffffff)
		body := r.message[headerSize:]
		switch {
		case size > maxMessage:
			return ErrMalformed
		case len(body) < size:
			return nil
		case kind == newSessionTicket:
			r.message = body[size:]
		case kind == keyUpdate && size == 1 && len(body) == 1 && body[0] <= 1: // It must end its record.
			if body[0] == 1 {
				r.updateRequested.Store(true)
			}
			r.message = nil
			return r.update()
		default:
			return ErrMalformed
		}
	}
	return nil
}
