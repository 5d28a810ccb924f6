package peer

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/peer/internal/record"
	"example.org/classicha.git/drbdd/wire"
)

// This file moves the records of an encrypted connection.

// tlsBatch is how much is encrypted, or read for decryption, for one system call. It fits into a CPU's cache.
const tlsBatch = 256 << 10

// tlsError is an error of the record layer, as opposed to one of the socket.
type tlsError struct{ error }

func (e tlsError) Unwrap() error { return e.error }

// decrypt reads the plaintext that is there. A close_notify is reported like the end of the socket.
func decrypt(in *record.Reader, p []byte) (int, error) {
	n, err := in.Read(p)
	if err != nil && !isEOF(err) {
		err = tlsError{err}
	}
	return n, err
}

// tlsStream carries the packets of DRBD's handshake. The session then continues with its reader and writer.
type tlsStream struct {
	conn *net.TCPConn
	in   *record.Reader
	out  *record.Writer
}

func (s *tlsStream) Write(p []byte) (int, error) {
	if err := s.out.Begin(); err != nil {
		return 0, err
	}
	s.out.Add(p)
	if _, err := s.conn.Write(s.out.Finish()); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (s *tlsStream) Read(p []byte) (int, error) {
	for {
		if n, err := decrypt(s.in, p); n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
		n, err := s.conn.Read(s.in.Space())
		if err != nil {
			return 0, err
		}
		s.in.Received(n)
	}
}

// encrypt makes a session that has not started yet use the keys of these handshakes.
func (s *Session) encrypt(data, meta *tlsHandshake) {
	s.Encryption = s.cfg.encryption(data)
	for i, h := range []*tlsHandshake{data, meta} {
		s.in[i].tls = h.stream.in
		s.out[i].tls, s.out[i].call = &encryptor{out: h.stream.out}, s.out[i].sendEncrypted
	}
}

// moreDecrypted is more for an encrypted connection. It makes a system call only when no complete record is left.
func (r *receiver) moreDecrypted(dst []byte) (int, error) {
	into := dst
	if len(dst) == 0 {
		into = r.buf[r.w:min(len(r.buf), r.w+behindLarge)] // A large payload goes past buf.
	}
	for {
		n, err := decrypt(r.tls, into)
		switch {
		case err != nil:
			return 0, err
		case n > 0 && len(dst) > 0:
			return n, nil
		case n > 0:
			r.w += n
			return 0, nil
		}
		if err := r.receiveRecords(); err != nil {
			return 0, err
		}
	}
}

func (r *receiver) receiveRecords() error {
	if r.drained && !r.watch.Ended() {
		return errLater
	}
	space := r.tls.Space()
	r.iov[0].Base, r.iovs = &space[0], 1
	r.iov[0].SetLen(len(space))
	switch err := r.conn.raw.Read(r.read); {
	case err != nil:
		return err
	case r.no == unix.EAGAIN:
		return errLater
	case r.no != 0:
		return os.NewSyscallError("readv", r.no)
	case r.n == 0:
		return io.EOF
	}
	r.drained = r.watch != nil && r.n < len(space)
	r.tls.Received(r.n)
	return nil
}

// encryptor is the state of a sender on an encrypted connection.
type encryptor struct {
	out     *record.Writer
	records []byte // encrypted, and not yet taken by the system
	plain   int    // bytes of the batch that those records stand for
	last    bool   // they end the batch
}

// fill encrypts the beginning of the pieces.
func (e *encryptor) fill(pieces []unix.Iovec) error {
	if err := e.out.Begin(); err != nil {
		return err
	}
	e.plain, e.last = 0, true
	for _, v := range pieces {
		piece := unsafe.Slice(v.Base, v.Len)
		n := min(len(piece), tlsBatch-e.plain)
		e.out.Add(piece[:n])
		if e.plain += n; n < len(piece) {
			e.last = false
			break
		}
	}
	e.records = e.out.Finish()
	return nil
}

// sendEncrypted is sendmsg for an encrypted connection. Bytes count as written only when the system has taken all
// records that were made with them, so a call can succeed with a count of 0.
func (q *sender) sendEncrypted(fd uintptr) bool {
	e := q.tls
	if len(e.records) == 0 {
		if err := e.fill(q.iov[q.next:]); err != nil {
			q.s.fail(ending{sock: q.sock, cause: wire.NetworkFailure, line: err.Error(), level: Err, polite: true})
			q.n, q.no = 0, unix.EPIPE
			return true
		}
	}
	flags := unix.MSG_DONTWAIT | unix.MSG_NOSIGNAL
	if !e.last || q.s.cfg.Cork && q.moreReady {
		flags |= unix.MSG_MORE
	}
	for {
		// The call does not block, so a raw system call is safe (block-device 8).
		n, _, no := syscall.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&e.records[0])), uintptr(len(e.records)), uintptr(flags), 0, 0)
		if no == unix.EINTR {
			continue
		}
		if q.n, q.no = 0, no; no != 0 {
			return no != unix.EAGAIN || !q.patient
		}
		if e.records = e.records[n:]; len(e.records) == 0 {
			q.n = e.plain
		}
		return true
	}
}
