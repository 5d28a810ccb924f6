package peer

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/drbdd/peer/internal/record"
	"example.org/classicha.git/drbdd/peer/meet"
	"example.org/classicha.git/drbdd/peer/tlskeys"
)

// This file runs the TLS handshakes on both sockets (section 19). Two drbdd recognize each other, and choose the kind
// of keys, by these ALPN protocols. tlshd neither offers nor selects one.
const (
	alpnDerived   = "drbdd-secret/1"
	alpnCertified = "drbdd-x509/1"
)

// updateKeysAfter is a variable so that tests can reach it.
var updateKeysAfter uint64 = record.UpdateAfter

// Encryption describes the TLS of a session. It is the zero value for a session in clear text.
type Encryption struct {
	Cipher string
	Keys   string // It is "shared-secret" or "certificates" with tls yes, and otherwise "cram-hmac-alg" or "none".
}

// diagnosis is a failure whose cause this host knows. It is preferred to what the other socket reports as a consequence.
type diagnosis struct{ error }

var (
	errPeerInClear = diagnosis{errors.New("the peer does not use TLS; set tls yes on both hosts and run drbdadm adjust. " +
		"DRBD 8.4 in the kernel and older releases of drbdd do not support TLS")}
	errKindsDiffer = diagnosis{errors.New("one host uses certificates, and the other derives its keys from shared-secret; " +
		"configure certificates on both hosts or on neither. DRBD 9 needs certificates")}
	errPeerUsesTLS = errors.New("the peer uses TLS, but this host does not; set tls yes on both hosts and run drbdadm adjust")
)

// Alerts as crypto/tls words them; it does not export their type.
const (
	alertBadCertificate = "tls: bad certificate"
	alertNoProtocol     = "tls: no application protocol"
)

// unexpectedMessage is a fatal alert. It shows a peer in clear text that this host uses TLS.
var unexpectedMessage = []byte{21, 3, 3, 0, 2, 2, 10}

// tlsHandshake is the handshake of one socket.
type tlsHandshake struct {
	conn *net.TCPConn
	role tlskeys.Role
	keys *tlskeys.Keys

	identity *tlskeys.Identity // the one in use, once it is chosen
	secrets  trafficSecrets
	state    tls.ConnectionState
	stream   *tlsStream
	err      error
}

// checkKeys keeps a host whose own keys are unusable away from its peer. A failed handshake can leave DRBD 9 StandAlone,
// and the pair would then stay disconnected after the keys have been fixed.
func (c *Config) checkKeys() error {
	if c.TLS == nil {
		return nil
	}
	if _, err := c.TLS.Load(time.Now()); err != nil {
		return fmt.Errorf("cannot connect with TLS: %w", err)
	}
	return nil
}

// secure answers meet.Secure. It returns early if ctx ends.
func (c *Config) secure(ctx context.Context, data, meta *tlsHandshake) meet.Secured {
	keys, err := c.tlsKeys()
	if err == nil {
		err = shakeHands(ctx, keys, data, meta)
	}
	secret := c.Secret
	if err == nil && c.TLS == nil {
		secret, err = boundSecret(secret, data)
	}
	if err != nil {
		return meet.Secured{Text: err.Error()}
	}
	e := c.encryption(data)
	proof := " and authenticated by " + e.Keys
	if e.Keys == noKeys {
		proof = ", but the peer is not authenticated"
	}
	return meet.Secured{OK: true, Secret: secret, Text: fmt.Sprintf("The connection is encrypted with TLS 1.3 (%s)%s", e.Cipher, proof)}
}

// shakeHands runs both handshakes at the same time, as DRBD 9 does.
func shakeHands(ctx context.Context, keys *tlskeys.Keys, data, meta *tlsHandshake) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	for _, h := range []*tlsHandshake{data, meta} {
		h.keys = keys
		wg.Go(func() {
			if h.err = h.run(ctx); errors.Is(h.err, errPeerInClear) {
				_, _ = h.conn.Write(unexpectedMessage) // The attempt has failed in any case.
				cancel()                               // Such a peer never answers on the meta socket.
			}
		})
	}
	wg.Wait()
	if data.err != nil || meta.err != nil {
		return explain(data, meta)
	}
	return bind(data, meta)
}

func (h *tlsHandshake) run(ctx context.Context) error {
	transport := &recordByRecord{Conn: h.conn}
	conn := tls.Client(transport, h.clientConfig())
	if h.role == tlskeys.Server {
		conn = tls.Server(transport, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: h.serverConfig})
	}
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	h.state = conn.ConnectionState()
	c := record.Config{
		Suite: h.state.CipherSuite, SendSecret: h.secrets[h.role], ReceiveSecret: h.secrets[tlskeys.Server-h.role], BufferSize: tlsBatch,
	}
	if h.state.NegotiatedProtocol != "" { // A kernel cannot follow a key update.
		c.UpdateAfter = updateKeysAfter
	}
	in, out, err := record.New(c)
	h.stream = &tlsStream{conn: h.conn, in: in, out: out}
	return err
}

// config has no session tickets, so the first record after the handshake has the sequence number 0. It has no server
// name, which would cross the network in clear text.
func (h *tlsHandshake) config() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, KeyLogWriter: &h.secrets,
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, VerifyConnection: h.verify, // verify does all checks.
	}
}

func (h *tlsHandshake) clientConfig() *tls.Config {
	c := h.config()
	if h.keys.Derived != nil {
		c.NextProtos = append(c.NextProtos, alpnDerived)
	}
	if h.keys.Certified != nil {
		c.NextProtos = append(c.NextProtos, alpnCertified)
	}
	// In TLS 1.3 the client has verified the server before it sends its own certificate.
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &h.identity.Certificate, nil }
	return c
}

func (h *tlsHandshake) serverConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	protocol := alpnCertified
	if h.keys.Derived != nil && slices.Contains(hello.SupportedProtos, alpnDerived) {
		protocol = alpnDerived
	}
	c := h.config()
	c.NextProtos = []string{protocol}
	err := h.choose(protocol)
	if err == nil && slices.Equal(hello.SupportedProtos, []string{alpnDerived}) && protocol != alpnDerived {
		err = errKindsDiffer
	}
	if err != nil {
		_, _ = h.conn.Write([]byte{21, 3, 3, 0, 2, 2, 120}) // no_application_protocol; crypto/tls would send internal_error
		return nil, err
	}
	c.Certificates = []tls.Certificate{h.identity.Certificate}
	return c, nil
}

// choose selects the identity for a protocol.
func (h *tlsHandshake) choose(protocol string) error {
	if h.identity = h.keys.Certified[h.role]; protocol == alpnDerived {
		h.identity = h.keys.Derived
	}
	switch {
	case h.identity != nil:
		return nil
	case h.keys.Unusable != nil:
		return diagnosis{fmt.Errorf("the peer uses certificates: %w", h.keys.Unusable)}
	}
	return errKindsDiffer
}

func (h *tlsHandshake) verify(state tls.ConnectionState) error {
	if err := h.choose(state.NegotiatedProtocol); err != nil {
		return err
	}
	if err := h.identity.Verify(state.PeerCertificates); err != nil {
		return diagnosis{err}
	}
	return nil
}

const noKeys = "none"

func (c *Config) encryption(h *tlsHandshake) Encryption {
	e := Encryption{Cipher: tls.CipherSuiteName(h.state.CipherSuite), Keys: "certificates"}
	switch {
	case c.TLS == nil && c.CramAlg == "":
		e.Keys = noKeys
	case c.TLS == nil:
		e.Keys = "cram-hmac-alg"
	case h.state.NegotiatedProtocol == alpnDerived:
		e.Keys = "shared-secret"
	}
	return e
}

// explain turns the errors of both sockets into one message. It names no port, so that the log can count repetitions.
func explain(both ...*tlsHandshake) error {
	for _, h := range both {
		if d, ok := errors.AsType[diagnosis](h.err); ok {
			return d
		}
	}
	for _, h := range both {
		op, ok := errors.AsType[*net.OpError](h.err)
		switch {
		case !ok || op.Op != "remote error":
		case op.Err.Error() == alertNoProtocol:
			return errKindsDiffer
		case op.Err.Error() == alertBadCertificate && h.identity != nil && h.identity == h.keys.Derived:
			return errors.New("the peer has refused this host's key, so it has a different shared-secret or different host names; " +
				"use the same drbd.conf on both hosts, and run drbdadm adjust on both")
		default:
			return fmt.Errorf("the peer has refused this host's certificate or TLS parameters (%w); see the log of drbdd or tlshd on the peer", op.Err)
		}
	}
	for _, h := range both {
		if _, network := errors.AsType[*net.OpError](h.err); h.err != nil && !network && !isEOF(h.err) && !errors.Is(h.err, io.ErrUnexpectedEOF) {
			return h.err
		}
	}
	return errors.New("the peer has closed the connection; see its log")
}

// bind shows that both sockets end in the same session of the peer: each drbdd sends a value that belongs to the data
// socket over the meta socket. Without it, a relay could exchange the meta sockets of two resources that have the same
// keys, and one resource would get the acknowledgements of the other.
func bind(data, meta *tlsHandshake) error {
	spliced := errors.New("the data socket and the meta socket do not lead to the same peer")
	if data.state.NegotiatedProtocol != meta.state.NegotiatedProtocol {
		return spliced
	}
	if data.state.NegotiatedProtocol == "" {
		return nil
	}
	own, err := data.state.ExportKeyingMaterial("EXPORTER-drbdd-sockets", nil, 32)
	if err != nil {
		return err
	}
	_, _ = meta.stream.Write(own) // A failure shows when the answer is read.
	peers := make([]byte, len(own))
	if err := readFull(meta.stream, peers); err != nil {
		return err
	}
	if subtle.ConstantTimeCompare(own, peers) != 1 {
		return spliced
	}
	return nil
}

// trafficSecrets receives the first application traffic secret of each role. crypto/tls exports them only as a key log.
type trafficSecrets [2][]byte

func (s *trafficSecrets) Write(line []byte) (n int, err error) {
	if f := strings.Fields(string(line)); len(f) == 3 {
		switch f[0] {
		case "CLIENT_TRAFFIC_SECRET_0":
			s[tlskeys.Client], err = hex.DecodeString(f[2])
		case "SERVER_TRAFFIC_SECRET_0":
			s[tlskeys.Server], err = hex.DecodeString(f[2])
		}
	}
	return len(line), err
}

// recordByRecord never reads beyond the end of a record, so crypto/tls takes nothing that follows the handshake.
type recordByRecord struct {
	net.Conn
	header []byte // the part of the current header that has not been passed on
	body   int    // unread bytes of the current record
	begun  bool
}

func (c *recordByRecord) Read(p []byte) (int, error) {
	if len(c.header) == 0 && c.body == 0 {
		header := make([]byte, record.HeaderSize)
		if _, err := io.ReadFull(c.Conn, header); err != nil {
			return 0, err
		}
		if !c.begun && !record.Resembles(header) {
			return 0, errPeerInClear
		}
		c.header, c.body, c.begun = header, record.Length(header), true
	}
	if len(c.header) > 0 {
		n := copy(p, c.header)
		c.header = c.header[n:]
		return n, nil
	}
	n, err := c.Conn.Read(p[:min(len(p), c.body)])
	c.body -= n
	return n, err
}
