package hbservice

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/tests/kit/testkit"
)

// site is a server block of nginx. files are in its configuration, and loaded is what it presents.
type site struct {
	name          string
	files, loaded []tls.Certificate
}

// serveSites returns a query for an imitation of nginx.
func serveSites(t *testing.T, minVersion uint16, sites ...site) (*audit.Host, TLSQuery) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	host, text := &audit.Host{Root: t.TempDir()}, ""
	must(t, os.MkdirAll(host.Root+"/etc/nginx", 0o700))
	for i, s := range sites {
		text += fmt.Sprintf("server { listen %d ssl; server_name %s;\n", netip.MustParseAddrPort(l.Addr().String()).Port(), s.name)
		for j, c := range s.files {
			file := fmt.Sprintf("/etc/nginx/%d-%d.pem", i, j)
			must(t, os.WriteFile(filepath.Join(host.Root, file), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}), 0o600))
			text += "ssl_certificate " + file + ";\n"
		}
		text += "}\n"
	}
	must(t, os.WriteFile(host.Root+"/etc/nginx/nginx.conf", []byte(text), 0o600))
	conf := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		loaded := sites[0].loaded
		for _, s := range sites {
			if s.name == hello.ServerName {
				loaded = s.loaded
			}
		}
		return &tls.Config{Certificates: loaded, MinVersion: minVersion}, nil
	}}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_ = tls.Server(c, conf).Handshake()
			_ = c.Close()
		}
	}()
	return host, TLSQuery{Services: []writes.Service{{Name: "nginx", Word: "nginx", Mark: holderOf(t, l)}}}
}

func TestExpiredCertificateOfOneSite(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	ecKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	cert := func(key crypto.Signer, until time.Time, names string) []tls.Certificate {
		template := &x509.Certificate{DNSNames: strings.Fields(names), NotAfter: until}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		must(t, err)
		return []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}
	}
	const www = "www.example.org"
	good, goodEC, oldEC := cert(rsaKey, future, www), cert(ecKey, future, www), cert(ecKey, past, www)
	wildcard, second := cert(ecKey, past, "*.example.org"), cert(ecKey, past, "example.net shop.example.net")
	twins, renewed, first := slices.Concat(good, oldEC), slices.Concat(good, goodEC), site{www, good, good}
	for name, c := range map[string]struct {
		minVersion uint16
		sites      []site
		want       string
	}{
		"valid twins":        {0, []site{{www, renewed, renewed}}, ""},
		"wildcard":           {0, []site{first, {"app.example.org", wildcard, wildcard}}, "presented"},
		"second name":        {0, []site{first, {"shop.example.net", second, second}}, "presented"},
		"twin":               {0, []site{{www, twins, twins}}, "presented"},
		"twin with TLS 1.3":  {tls.VersionTLS13, []site{{www, twins, twins}}, "presented"},
		"twin not reloaded":  {0, []site{{www, renewed, twins}}, "presented"},
		"regular expression": {0, []site{first, {"~^app", wildcard, wildcard}}, "file"},
		"rolled back":        {0, []site{{www, oldEC, good}}, "file"},
	} {
		t.Run(name, func(t *testing.T) {
			host, q := serveSites(t, c.minVersion, c.sites...)
			got := ""
			for _, found := range Certificates(t.Context(), host, q).List {
				switch {
				case found.Until.After(time.Now()):
				case found.File == "":
					got += "presented"
				default:
					got += "file"
				}
			}
			if got != c.want {
				t.Errorf("the expired certificate: got %q, want %q", got, c.want)
			}
		})
	}
}

// holderOf starts a process that has the listener open, and returns the variable by which it is found.
func holderOf(t *testing.T, l *net.TCPListener) (mark string) {
	t.Helper()
	file, err := l.File()
	must(t, err)
	mark = "SITES=" + rand.Text()
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.Env, cmd.ExtraFiles = []string{mark}, []*os.File{file}
	must(t, cmd.Start())
	t.Cleanup(func() { _, _ = file.Close(), cmd.Wait() })
	must(t, syscall.SetNonblock(int(file.Fd()), true))
	testkit.Eventually(t, "an idle process", func() bool { return readProcess(cmd.Process.Pid).state == "S" })
	return mark
}
