package hbservice

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/tests/kit/testkit"
)

func serverConfig(t *testing.T, name string) *tls.Config {
	text := []byte(testkit.Certificate(t, name, time.Unix(1e9, 0), time.Unix(1.1e9, 0)))
	cert, err := tls.X509KeyPair(text, text)
	must(t, err)
	return &tls.Config{Certificates: []tls.Certificate{cert}, ClientAuth: tls.RequireAnyClientCert}
}

func TestOnlyKnownTLSPortsAreAsked(t *testing.T) {
	for name, want := range map[string]string{"shop.example": "shop.example 1100000000", "MariaDB Server": ""} {
		s, conf := newServer(t), serverConfig(t, name)
		var connections atomic.Int32
		go s.serve(func(c net.Conn) {
			connections.Add(1)
			_ = tls.Server(c, conf).Handshake()
		})
		at := netip.MustParseAddrPort(s.Addr().String())
		url := []string{fmt.Sprintf("https://%s/", at)}
		for _, q := range []TLSQuery{{}, {URLs: []string{fmt.Sprintf("http://%s/", at)}}, {URLs: url, Exclude: []string{fmt.Sprint("tls:", at.Port())}}} {
			q.Others = []netip.AddrPort{at}
			if got := Certificates(t.Context(), s.host, q); len(got.List) > 0 || connections.Load() > 0 {
				t.Errorf("%+v: got %+v after %d connections", q, got, connections.Load())
			}
		}
		found, got := Certificates(t.Context(), s.host, TLSQuery{Others: []netip.AddrPort{at}, URLs: url}), ""
		for _, c := range found.List {
			got += fmt.Sprint(c.Name, " ", c.Until.Unix())
		}
		if got != want || found.Partly {
			t.Errorf("got %+v, want %q", found, want)
		}
	}
}

func TestServersThatOfferNoTLSAreLeftPolitely(t *testing.T) {
	for _, c := range []struct {
		start        func(io.ReadWriter) error
		answer, sent string
		offers       bool
	}{
		{startPostgresTLS, "S", "\x00\x00\x00\x08\x04\xd2\x16\x2f", true},
		{startPostgresTLS, "N", "\x00\x00\x00\x08\x04\xd2\x16\x2f", false},
		{startIMAPTLS, "* OK [CAPABILITY IMAP4rev1 STARTTLS] ready\r\na OK go\r\n", "a STARTTLS\r\n", true},
		{startIMAPTLS, "* OK ready\r\n", "b LOGOUT\r\n", false},
	} {
		var sent strings.Builder
		err := c.start(struct {
			io.Reader
			io.Writer
		}{strings.NewReader(c.answer), &sent})
		if (err == nil) != c.offers || err != nil && !isRefusalOfTLS(err) || sent.String() != c.sent {
			t.Errorf("%q: got %v after %q", c.answer, err, sent.String())
		}
	}
}

func FuzzOffersOfTLS(f *testing.F) {
	f.Add("\x0a11.8.3-MariaDB\x00abcd12345678\x00\xfe\xff")
	f.Fuzz(func(t *testing.T, text string) {
		if offersMySQLTLS(text) && !strings.Contains(text, "\x00") {
			t.Error("it has no version")
		}
		for _, start := range []func(io.ReadWriter) error{startPostgresTLS, startIMAPTLS} {
			_ = start(struct {
				io.Reader
				io.Writer
			}{strings.NewReader(text), io.Discard})
		}
	})
}

func TestOlderFileOfAPresentedCertificate(t *testing.T) {
	file := func(path, name string, until int64) audit.CertificateFile {
		return audit.CertificateFile{File: path, Certificate: &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Unix(until, 0)}}
	}
	files := []audit.CertificateFile{file("/old", "shop", 100), file("/loaded", "shop", 200), file("/renewed", "shop", 300), file("/ca", "root", 100), file("/excluded/old", "shop", 100)}
	got := TLSQuery{Exclude: []string{"/excluded"}}.unseen([]sighting{{Certificate: Certificate{Port: 443, Name: "shop", Until: time.Unix(200, 0)}}}, files, time.Unix(50, 0))
	if len(got) != 1 || got[0].File != "/old" || got[0].Port != 443 {
		t.Errorf("got %+v, want only /old for port 443", got)
	}
}
