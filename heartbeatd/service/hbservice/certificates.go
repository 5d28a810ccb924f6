package hbservice

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/wording"
)

// This file fetches the certificates that the ports of a group present. It connects only where TLS is known to be spoken,
// and leaves as a client would that has nothing to ask, so no server counts a failed login.

const (
	handshakeLimit = 3 * time.Second
	allHandshakes  = 15 * time.Second
	maxHandshakes  = 128
)

// assignedPorts are those that IANA has assigned to protocols inside TLS.
var assignedPorts = []uint16{443, 465, 636, 853, 990, 993, 995, 5061, 5671, 6514, 8883}

// TLSQuery describes a running group.
type TLSQuery struct {
	Services []writes.Service
	Others   []netip.AddrPort // These are listeners of the group whose service may be unknown.
	VIPs     []netip.Addr
	URLs     []string // Its monitors fetch these.
	Exclude  []string // These are the words of proofs_exclude.
	RunDir   string   // The checks keep their memos here.
}

// Certificate is one that a port has presented, or would present after the next start.
type Certificate struct {
	Port        uint16
	Name        string
	From, Until time.Time
	File        string // This is set for the second kind. Its port may be unknown, and is then 0.
}

// sighting is a presented certificate with the type of its key.
type sighting struct {
	Certificate
	key x509.PublicKeyAlgorithm
}

// twinSuites select the RSA and the ECDSA certificate of a name. They need TLS 1.2, because crypto/tls has no setting for
// the signature algorithms of TLS 1.3.
var twinSuites = [][]uint16{
	{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256},
}

// Presented lists them, without those that a package or a server has generated for itself.
type Presented struct {
	List   []Certificate
	Partly bool // A port has not answered.
}

// handshake is one connection.
type handshake struct {
	sockets.Endpoint
	port          uint16
	conf          *tls.Config
	before, after func(io.ReadWriter) error // These are the dialogs outside and inside TLS. They may be nil.
}

var errNoTLS = errors.New("the server offers no TLS")

// Certificates asks the ports of a group.
func Certificates(ctx context.Context, host *audit.Host, q TLSQuery) (found Presented) {
	ctx, cancel := context.WithTimeout(ctx, allHandshakes)
	defer cancel()
	var all []handshake
	var seen []sighting
	others, ports := q.Others, make([][]netip.AddrPort, len(q.Services))
	for i, pids := range writes.Processes(ctx, q.Services) {
		inodes := map[string]bool{}
		for _, pid := range pids {
			own, _ := sockets.Inodes(pid) // The process may have ended.
			maps.Copy(inodes, own)
		}
		listeners := sockets.TCP(inodes)
		ports[i] = listeners
		all = append(all, q.handshakes(host, q.Services[i].Word, listeners)...)
		others = slices.DeleteFunc(others, func(at netip.AddrPort) bool { return slices.Contains(listeners, at) })
	}
	all = append(all, q.handshakes(host, "", others)...)
	for _, h := range all[:min(len(all), maxHandshakes)] {
		chain, err := h.run(ctx)
		found.Partly = found.Partly || len(chain) == 0 && !isRefusalOfTLS(err)
		if len(chain) == 0 || host.IsGenerated(chain[0]) {
			continue
		}
		// Beyond the issuer, a chain may have an expired link to an old root, which clients do not need.
		for _, c := range chain[:min(len(chain), 2)] {
			cert := Certificate{Port: h.port, Name: nameOf(c), From: c.NotBefore, Until: c.NotAfter}
			if c != chain[0] && !slices.Equal(c.RawSubject, chain[0].RawIssuer) {
				continue
			}
			if seen = append(seen, sighting{cert, c.PublicKeyAlgorithm}); !slices.Contains(found.List, cert) {
				found.List = append(found.List, cert)
			}
		}
	}
	for i, s := range q.Services {
		if s.Word == "" || len(ports[i]) == 0 {
			continue
		}
		for _, c := range q.unseen(seen, host.Instance(s.Word).CertificateFiles(), time.Now()) {
			if c.Port != 0 || !slices.ContainsFunc(ports[i], q.excludes) { // It may belong to the excluded port.
				found.List = append(found.List, c)
			}
		}
	}
	return found
}

func (q TLSQuery) excludes(at netip.AddrPort) bool {
	return slices.ContainsFunc(q.Exclude, func(w string) bool { return strings.TrimPrefix(w, "tls:") == fmt.Sprint(at.Port()) })
}

// unseen returns the configured certificates that matter although no handshake has shown them:
//   - one that is older than the presented one, as after a rollback. The next start or failover would load it.
//   - the twin of a presented one, with another type of key. Other clients get it from the same port.
//   - any other that has expired. Clients may get it with a name, or at a port, that was not asked.
func (q TLSQuery) unseen(seen []sighting, files []audit.CertificateFile, now time.Time) (list []Certificate) {
	for _, f := range files {
		c := Certificate{Name: nameOf(f.Certificate), From: f.NotBefore, Until: f.NotAfter, File: f.File}
		hasTwin := slices.ContainsFunc(files, func(o audit.CertificateFile) bool {
			return nameOf(o.Certificate) == c.Name && o.PublicKeyAlgorithm != f.PublicKeyAlgorithm
		})
		named := slices.DeleteFunc(slices.Clone(seen), func(s sighting) bool { return s.Name != c.Name })
		versions := slices.DeleteFunc(slices.Clone(named), func(s sighting) bool { return hasTwin && s.key != f.PublicKeyAlgorithm })
		isAuthority := f.IsCA && len(f.DNSNames)+len(f.IPAddresses) == 0
		switch {
		case services.Within(f.File, q.Exclude...), slices.ContainsFunc(versions, func(s sighting) bool { return !s.Until.After(c.Until) }):
			continue
		case len(versions) > 0:
			c.Port = versions[0].Port
		case len(named) > 0:
			c.Port, c.File = named[0].Port, ""
		case isAuthority, now.Before(c.Until):
			continue
		}
		list = append(list, c)
	}
	return list
}

func nameOf(c *x509.Certificate) string {
	name := c.Subject.CommonName
	if len(c.DNSNames) > 0 {
		name = c.DNSNames[0]
	}
	return wording.Abridge(wording.OneLine(name), 64)
}

// isRefusalOfTLS reports whether the server has answered that it has no certificate for this client.
func isRefusalOfTLS(err error) bool {
	op, _ := errors.AsType[*net.OpError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	return errors.Is(err, errNoTLS) || plain || op != nil && op.Op == "remote error"
}

// handshakes returns those for the listeners of one service. word is empty if it is not a stock service.
func (q TLSQuery) handshakes(host *audit.Host, word string, listeners []netip.AddrPort) (list []handshake) {
	var in audit.Instance
	if word != "" {
		in = host.Instance(word)
	}
	settings, kind, conf := audit.TLSSettings{}, "", &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10} //nolint:gosec // Only the dates are read.
	if in.Row != nil {
		settings, kind, conf = in.TLS(), in.Row.Name, tlsConfig(in)
	}
	listeners = slices.DeleteFunc(slices.Clone(listeners), q.excludes)
	if kind == "mariadb" {
		return mysqlHandshake(host, in, listeners, conf, memoOf(q.RunDir, word)+loginMemo)
	}
	var twins []handshake // They come last, so that maxHandshakes drops them first.
	for _, at := range q.addresses(listeners) {
		h := handshake{Endpoint: sockets.Endpoint{Network: "tcp", Address: at.String()}, port: at.Port()}
		monitored, isMail := q.monitoredNames(at.Port()), kind == "dovecot" || kind == "cyrus"
		switch speaks, configured := settings.Ports[at.Port()]; {
		case kind == "postgresql":
			h.before = startPostgresTLS
		case isMail && at.Port() == 143 && !slices.ContainsFunc(listeners, func(o netip.AddrPort) bool { return o.Port() == 993 }):
			h.before, h.after = startIMAPTLS, leaveIMAP
		case configured && !speaks, !configured && monitored == nil && !slices.Contains(assignedPorts, at.Port()):
			continue
		case isMail:
			h.after = askMail
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat([]string{""}, monitored, settings.Names)))) {
			h.conf = conf.Clone()
			h.conf.ServerName = name
			list = append(list, h)
		}
		for _, name := range settings.Twins {
			for _, suites := range twinSuites {
				h.conf = conf.Clone()
				h.conf.ServerName, h.conf.MaxVersion, h.conf.CipherSuites = name, tls.VersionTLS12, suites
				twins = append(twins, h)
			}
		}
	}
	return append(list, twins...)
}

// monitoredNames returns the hosts of the https URLs with a port.
func (q TLSQuery) monitoredNames(port uint16) (names []string) {
	for _, text := range q.URLs {
		if u, err := url.Parse(text); err == nil && u.Scheme == "https" && cmp.Or(u.Port(), "443") == strconv.Itoa(int(port)) {
			names = append(names, u.Hostname())
		}
	}
	return names
}

// addresses prefers a virtual IP to the loopback address, because a server can choose its certificate by the address.
func (q TLSQuery) addresses(listeners []netip.AddrPort) (list []netip.AddrPort) {
	own, _ := net.InterfaceAddrs() // Without them, only the loopback addresses are used.
	for _, at := range listeners {
		addresses := sockets.LocalAddrs(at.Addr(), own)
		for _, vip := range q.VIPs {
			if at.Addr().IsUnspecified() && vip.Is4() == at.Addr().Is4() {
				addresses = append(sockets.LocalAddrs(vip, own), addresses...)
			}
		}
		if len(addresses) > 0 && !slices.Contains(list, netip.AddrPortFrom(addresses[0], at.Port())) {
			list = append(list, netip.AddrPortFrom(addresses[0], at.Port()))
		}
	}
	return list
}

// run returns the chain even if the server then rejects this client.
func (h handshake) run(ctx context.Context) (chain []*x509.Certificate, err error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	c, err := (&net.Dialer{}).DialContext(ctx, h.Network, h.Address)
	if err != nil {
		return nil, err
	}
	h.conf.VerifyConnection = func(s tls.ConnectionState) error {
		chain = s.PeerCertificates
		return nil
	}
	err = converse(ctx, c, func(io.ReadWriter) error {
		if h.before != nil {
			if err := h.before(c); err != nil {
				return err
			}
		}
		secure := tls.Client(c, h.conf)
		if err := secure.HandshakeContext(ctx); err != nil {
			return err
		}
		if h.after != nil {
			_ = h.after(secure) // The certificate is known.
		}
		_ = secure.CloseWrite()
		_ = c.SetReadDeadline(time.Now().Add(250 * time.Millisecond))
		return drain(c)
	})
	return chain, err
}

func startPostgresTLS(c io.ReadWriter) error {
	const sslRequest = "\x04\xd2\x16\x2f"
	answer, err := exchange(c, postgresMessage("", sslRequest), 1)
	if err == nil && answer == "N" {
		return errNoTLS
	} else if err == nil && answer != "S" {
		return unexpected(answer)
	}
	return err
}

func startIMAPTLS(c io.ReadWriter) error {
	lines := bufio.NewReader(io.LimitReader(c, maxAnswer))
	greeting, err := lines.ReadString('\n')
	if err != nil {
		return err
	}
	if !strings.Contains(greeting, "STARTTLS") {
		_ = leaveIMAP(c)
		return errNoTLS
	}
	_, _ = io.WriteString(c, "a STARTTLS\r\n")
	answer, err := lines.ReadString('\n')
	if err == nil && !strings.HasPrefix(answer, "a OK") {
		return errNoTLS
	}
	return err
}

func leaveIMAP(c io.ReadWriter) error {
	_, _ = io.WriteString(c, "b LOGOUT\r\n")
	return drain(c)
}
