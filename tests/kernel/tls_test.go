package kernel

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/tests/kernel/talk"
	"example.org/classicha.git/tests/kernel/vm"
)

// tlsWorld is a machine with DRBD 9 and tlshd. The hosts are called "kernel" and "drbdd".
type tlsWorld struct {
	*world
	ca *keystest.Authority
}

func newTLSWorld(t *testing.T) *tlsWorld {
	t.Helper()
	if !vm.NineTLS() {
		t.Skip("needs DRBD 9 and tlshd in INTEROP_KERNEL_NINE; with them, make interop-kernel runs it")
	}
	w := &tlsWorld{newWorld(t), keystest.NewAuthority(t)}
	const files = "x509.certificate=/etc/host.crt\nx509.private_key=/etc/host.key\nx509.truststore=/etc/ca.crt\n"
	w.put(t, "/etc/tlshd.conf", "[authenticate.client]\n"+files+"[authenticate.server]\n"+files)
	w.put(t, "/etc/tlshd/tags.d/empty", "") // tlshd 1.4 needs the directory.
	w.install(t, w.ca.Issue("kernel"))
	return w
}

func (w *tlsWorld) put(t *testing.T, path, text string) {
	t.Helper()
	if _, err := w.m.Call(vm.CallLimit, talk.Request{Op: talk.OpPut, Path: path, Args: []string{text}}); err != nil {
		t.Fatal(err)
	}
}

// install gives tlshd its files, which it reads for each handshake.
func (w *tlsWorld) install(t *testing.T, f tlskeys.Files) {
	t.Helper()
	for to, from := range map[string]string{"/etc/host.crt": f.Certificate, "/etc/host.key": f.Key, "/etc/ca.crt": f.Trust} {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		w.put(t, to, string(text))
	}
}

func (w *tlsWorld) startTlshd(t *testing.T) {
	t.Helper()
	if _, err := w.m.Call(vm.CallLimit, talk.Request{Op: talk.OpStart, Args: []string{"tlshd", "-s"}}); err != nil {
		t.Fatal(err)
	}
	logged(t, &theirs{m: w.m}, setupLimit, "Built from ktls-utils")
}

// withCertificates are the options of a pair in which drbdd has these files.
func withCertificates(f tlskeys.Files) options {
	return options{
		net:     []string{"--tls=yes", "--verify-alg=sha1", "--cram-hmac-alg=sha1", "--shared-secret=" + keystest.Secret},
		netOurs: []string{"--tls-name=drbdd", "--tls-peer-name=kernel"},
		daemon:  []string{"--tls-certificate=" + f.Certificate, "--tls-key=" + f.Key, "--tls-trust=" + f.Trust},
	}
}

// connectInOrder lets one side wait for the other, which then opens the data socket.
func (p *pair) connectInOrder(first side) {
	p.t.Helper()
	p.connect(first)
	state(p.t, first, stateLimit, "WFConnection", "", "")
	p.connect(p.other(first))
}

// standAlone disconnects the sides that are not StandAlone yet.
func (p *pair) standAlone() {
	p.t.Helper()
	for _, s := range p.sides() {
		if look(s).cs != "StandAlone" {
			p.disconnect(s)
		}
	}
}

// dataServer returns the side that has accepted the data socket, and so is its TLS server. The socket is recognized by
// having carried megabytes.
func (p *pair) dataServer() side {
	p.t.Helper()
	var out strings.Builder
	cmd := exec.Command("ss", "-Htin", "state", "established", "sport", "=", ":7788")
	cmd.Stdout = &out
	if err := p.w.net.Start(cmd); err != nil {
		p.t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		p.t.Fatal(err)
	}
	if regexp.MustCompile(`bytes_(sent|received):\d{7}`).MatchString(out.String()) {
		return p.o
	}
	return p.k
}

func (p *pair) wantCipher(cipher string) {
	p.t.Helper()
	if out := must(p.t, p.o, "status", "--verbose"); !strings.Contains(out, "tls-cipher:"+cipher) {
		p.t.Errorf("drbdd does not show %s:\n%s", cipher, out)
	}
	if stat := p.k.cat("/proc/net/tls_stat"); !regexp.MustCompile(`TlsCurrRxSw\s+[1-9](?s:.*)TlsDecryptError\s+0`).MatchString(stat) {
		p.t.Errorf("the kernel does not decrypt, or has had errors:\n%s", stat)
	}
}

// Each side is Primary and the source of resyncs, both as the TLS server and as the TLS client of the data socket.
func TestTLSWithNine(t *testing.T) {
	w := newTLSWorld(t)
	w.startTlshd(t)
	for i, name := range []string{"ours", "kernel"} {
		t.Run(name, func(t *testing.T) {
			p := w.newPair(t, withCertificates(w.ca.Issue("drbdd")))
			primary := p.sides()[i]
			p.fullSync(primary)
			p.writes(primary)
			server := p.other(p.dataServer())
			await(t, syncLimit, func() string { // If the connections cross, chance decides the roles.
				p.standAlone()
				p.writes(primary)
				p.connectInOrder(server)
				p.synced()
				p.writes(primary)
				if p.dataServer() != server {
					return fmt.Sprint(server.name(), " has never been the TLS server of the data socket")
				}
				return ""
			})
			p.wantCipher("TLS_AES_")
			p.move(p.other(primary))
			p.reads(p.other(primary))
			must(t, p.other(primary), "secondary", "0")
			p.finish()
		})
	}
}

// With the configuration of GnuTLS from drbd.conf(5), the cipher has no usage limit. The pair also survives kill -9.
func TestTLSWithNineAndChaCha(t *testing.T) {
	w := newTLSWorld(t)
	w.put(t, "/etc/gnutls/config", "[overrides]\ntls-disabled-cipher = AES-128-GCM\ntls-disabled-cipher = AES-256-GCM\n")
	w.startTlshd(t)
	p := w.newPair(t, withCertificates(w.ca.Issue("drbdd")))
	p.fullSync(p.o)
	p.wantCipher("TLS_CHACHA20")
	p.move(p.k)
	p.o.kill()
	p.writes(p.k)
	p.o.start(t)
	p.synced()
	p.wantCipher("TLS_CHACHA20")
	must(t, p.k, "secondary", "0")
	p.finish()
}

// A kernel in clear text gets no data, whichever side opens the data socket. This test also runs with DRBD 8.4.
func TestTLSWithKernelInClear(t *testing.T) {
	const message = "the peer does not use TLS"
	fromEach(t, options{}, func(t *testing.T, p *pair, first side) {
		p.fullSync(p.o)
		p.standAlone()
		p.writes(p.o)
		before := countLogged(p.k, "Handshake.* successful")
		p.opt.netOurs = []string{"--tls=yes", "--shared-secret=" + keystest.Secret}
		p.connectInOrder(first)
		logged(t, p.o, stateLimit, message)
		for _, s := range p.sides() {
			state(t, s, stateLimit, "WFConnection", "", "")
		}
		if countLogged(p.k, "Handshake.* successful") != before {
			t.Error("the kernel has connected in clear text")
		}
		must(t, p.o, "net-options", p.o.addr(), p.k.addr(), "--tls=no")
		p.synced()
		must(t, p.o, "secondary", "0")
		p.finish()
	})
}
