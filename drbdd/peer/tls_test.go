package peer

import (
	"bufio"
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/drbdd/wire"
)

func derivedKeys(t testing.TB, name, peer string) *tlskeys.Config {
	return &tlskeys.Config{Name: name, PeerName: peer, Secret: keystest.Secret, Root: t.TempDir()}
}

func certifiedKeys(ca *keystest.Authority, name, peer string) *tlskeys.Config {
	return &tlskeys.Config{Name: name, PeerName: peer, Files: ca.Issue(name)}
}

// Small socket buffers split the records, and the keys change many times.
func TestTLSCarriesAllPackets(t *testing.T) {
	defer func(was uint64) { updateKeysAfter = was }(updateKeysAfter)
	updateKeysAfter = 10000
	ca := keystest.NewAuthority(t)
	for keys, change := range map[string]func(a, b *Config){
		"shared-secret": func(a, b *Config) {
			a.TLS, b.TLS = derivedKeys(t, "a", "b"), derivedKeys(t, "b", "a")
			a.CramAlg, b.CramAlg, a.Secret, b.Secret = "sha1", "sha1", keystest.Secret, keystest.Secret
			a.SndBuf = 16 << 10
		},
		"certificates": func(a, b *Config) { a.TLS, b.TLS = certifiedKeys(ca, "a", "b"), certifiedKeys(ca, "b", "a") },
	} {
		t.Run(keys, func(t *testing.T) {
			a, b := two(t, change)
			sa, sb := up(t, a, b)
			if sa.Encryption.Keys != keys || sa.Encryption != sb.Encryption {
				t.Errorf("the sessions have %+v and %+v", sa.Encryption, sb.Encryption)
			}
			for range 3 {
				talk(t, sa, b, packets(sa.Dialect))
				talk(t, sb, a, packets(sb.Dialect))
			}
			// Nothing follows these packets, so the receiver must not wait for more bytes than they have.
			for _, size := range []int{48 << 10, 1 << 20} {
				talk(t, sa, b, []got{{wire.DataSocket, wire.Packet{Cmd: wire.CmdData, Body: wire.Data{Sector: 8}, Payload: block(size, 3)}}})
			}
			sa.Close()
			if e := b.wait("down"); !strings.Contains(e.text, "shut down by peer") {
				t.Errorf("the end of the session is reported as %q", e.text)
			}
		})
	}
}

func (n *node) awaitLog(part string) {
	n.t.Helper()
	n.await("log line with "+part, func() bool { return strings.Contains(strings.Join(n.logs, "\n"), part) })
}

func TestTLSMismatchesAreExplainedAndRetried(t *testing.T) {
	ca := keystest.NewAuthority(t)
	for name, c := range map[string]struct {
		change   func(a, b *Config)
		onA, onB string
	}{
		"clear text":   {func(_, b *Config) { b.TLS = nil }, "the peer does not use TLS", "the peer uses TLS, but this host does not"},
		"wrong secret": {func(_, b *Config) { b.TLS.Secret += "x" }, "a different shared-secret", "a different shared-secret"},
		"wrong name":   {func(a, _ *Config) { a.TLS.PeerName = "c" }, `the peer calls itself "b"`, "different host names"},
		"kinds":        {func(_, b *Config) { b.TLS = certifiedKeys(ca, "b", "a") }, "one host uses certificates", "one host uses certificates"},
		"expired": {func(a, b *Config) {
			a.TLS, b.TLS = certifiedKeys(ca, "a", "b"), certifiedKeys(ca, "b", "a")
			b.TLS.Files = ca.Issue("b", keystest.ExpiresIn(-time.Hour))
		}, "", "expired on"}, // b does not contact a.
		"untrusted": {func(a, b *Config) {
			a.TLS, b.TLS = certifiedKeys(ca, "a", "b"), certifiedKeys(keystest.NewAuthority(t), "b", "a")
			b.TLS.Files.Trust = a.TLS.Files.Trust
		}, "is not trusted", "has refused this host's certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := two(t, func(a, b *Config) {
				a.TLS, b.TLS = derivedKeys(t, "a", "b"), derivedKeys(t, "b", "a")
				c.change(a, b)
			})
			a.dial()
			b.dial()
			for n, want := range map[*node]string{a: c.onA, b: c.onB} {
				if want != "" {
					n.awaitLog(want)
					n.wait("failed")
				}
				if n.count("up")+n.count("gave up") > 0 {
					t.Errorf("%s has connected or given up", n.name)
				}
			}
		})
	}
}

func listenOnLoopback(t testing.TB) *net.TCPListener {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	_ = l.SetDeadline(time.Now().Add(time.Minute))
	return l
}

func accept(t testing.TB, l *net.TCPListener) *net.TCPConn {
	t.Helper()
	conn, err := l.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	return conn
}

// sockets returns both ends of four connections.
func sockets(t *testing.T) (clients, servers [4]*tlsHandshake) {
	t.Helper()
	l := listenOnLoopback(t)
	for i := range clients {
		conn, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		clients[i], servers[i] = &tlsHandshake{conn: conn, role: tlskeys.Client}, &tlsHandshake{conn: accept(t, l), role: tlskeys.Server}
	}
	return clients, servers
}

// Two resources have the same keys, and a relay has exchanged their meta sockets.
func TestTLSSocketsOfDifferentSessionsAreRefused(t *testing.T) {
	clients, servers := sockets(t)
	var wg sync.WaitGroup
	run := func(c *tlskeys.Config, data, meta *tlsHandshake) {
		wg.Go(func() {
			if got := (&Config{TLS: c}).secure(t.Context(), data, meta); got.OK || !strings.Contains(got.Text, "do not lead to the same peer") {
				t.Errorf("got %+v", got)
			}
		})
	}
	a, b := derivedKeys(t, "a", "b"), derivedKeys(t, "b", "a")
	run(a, clients[0], clients[1])
	run(a, clients[2], clients[3])
	run(b, servers[0], servers[3])
	run(b, servers[2], servers[1])
	wg.Wait()
}

// openSSL starts the program with the certificate of host b, and returns its standard input and output.
func openSSL(t *testing.T, files tlskeys.Files, args ...string) (io.Writer, *bufio.Scanner) {
	t.Helper()
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("the test needs openssl")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	cmd := exec.CommandContext(ctx, "openssl", append(args, "-cert", files.Certificate, "-key", files.Key, "-CAfile", files.Trust, "-verify_return_error")...)
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cancel(); _ = cmd.Wait() })
	return in, bufio.NewScanner(out)
}

func awaitLine(t *testing.T, lines *bufio.Scanner, part string) string {
	t.Helper()
	var seen []string
	for lines.Scan() {
		if seen = append(seen, lines.Text()); strings.Contains(lines.Text(), part) {
			return lines.Text()
		}
	}
	t.Fatalf("openssl has not printed %.40q:\n%s", part, strings.Join(seen, "\n"))
	return ""
}

// OpenSSL stands in for tlshd and the kernel: it has no ALPN, and is the judge of our records and key updates.
func TestTLSWithOpenSSL(t *testing.T) {
	ca := keystest.NewAuthority(t)
	keys, err := certifiedKeys(ca, "a", "b").Load(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, suite := range []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"} {
		for program, role := range map[string]tlskeys.Role{"s_client": tlskeys.Server, "s_server": tlskeys.Client} {
			t.Run(suite+"/"+program, func(t *testing.T) {
				h := &tlsHandshake{role: role, keys: keys}
				var in io.Writer
				var out *bufio.Scanner
				if role == tlskeys.Server {
					l := listenOnLoopback(t)
					in, out = openSSL(t, ca.Issue("b"), program, "-ciphersuites", suite, "-connect", l.Addr().String(), "-verify_hostname", "a")
					h.conn = accept(t, l)
				} else {
					in, out = openSSL(t, ca.Issue("b"), program, "-ciphersuites", suite, "-accept", "127.0.0.1:0", "-Verify", "1")
					conn, err := net.Dial("tcp", strings.TrimPrefix(awaitLine(t, out, "ACCEPT "), "ACCEPT "))
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { _ = conn.Close() })
					h.conn = conn.(*net.TCPConn)
				}
				if err := h.run(t.Context()); err != nil || new(Config).encryption(h).Cipher != suite {
					t.Fatalf("handshake: %v, %+v", err, new(Config).encryption(h))
				}
				exchangeWithOpenSSL(t, h, in, out)
			})
		}
	}
}

func exchangeWithOpenSSL(t *testing.T, h *tlsHandshake, in io.Writer, out *bufio.Scanner) {
	t.Helper()
	long := strings.Repeat("0123456789", 4000)
	exchange := func() {
		_, _ = io.WriteString(in, "from openssl\n")
		if line, err := bufio.NewReader(h.stream).ReadString('\n'); line != "from openssl\n" {
			t.Fatalf("received %q, %v", line, err)
		}
		if _, err := h.stream.Write([]byte(long + "\n")); err != nil {
			t.Fatal(err)
		}
		awaitLine(t, out, long)
	}
	exchange()
	_, _ = io.WriteString(in, "K\n") // It updates its key, and requests an update of ours.
	// OpenSSL must have read that command before the next line is written, or it would take both for the command.
	_ = h.conn.SetReadDeadline(time.Now().Add(time.Minute))
	if h.role == tlskeys.Server {
		awaitLine(t, out, "KEYUPDATE")
	} else {
		n, err := h.conn.Read(h.stream.in.Space())
		if err != nil {
			t.Fatal(err)
		}
		h.stream.in.Received(n)
	}
	exchange()
}

// DRBD 9 can become StandAlone after a failed handshake, so a host whose own keys are unusable must not begin one.
func TestTLSUnusableKeysAreReportedWithoutAPeer(t *testing.T) {
	ca := keystest.NewAuthority(t)
	a, b := two(t, func(a, b *Config) { a.TLS, b.TLS = certifiedKeys(ca, "a", "b"), certifiedKeys(ca, "b", "a") })
	if err := os.Chmod(a.cfg.TLS.Files.Key, 0o644); err != nil {
		t.Fatal(err)
	}
	a.dial()
	a.awaitLog("other users have access to the TLS key")
	if err := os.Chmod(a.cfg.TLS.Files.Key, 0o600); err != nil {
		t.Fatal(err)
	}
	up(t, a, b)
}
