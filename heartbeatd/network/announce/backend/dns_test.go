package backend

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/tests/kit/testkit"
)

const testZone = `$TTL 3600
@ SOA ns root 1 3600 600 86400 60
@ NS ns
ns A 127.0.0.1
slow A 10.0.1.5
alias CNAME ns
*.in.wild CNAME ns
*.out.wild CNAME www.example.net.
*.none.wild CNAME nothing
real.in.wild CNAME ns
moved DNAME example.net.
`

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// startBIND serves example.org on the loopback interface of the tests' namespace, and returns its directory.
func startBIND(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("named"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and the packages bind9 and bind9-dnsutils")
	}
	dir := t.TempDir()
	writeFile(t, dir+"/good.key", command(t, "tsig-keygen cluster"))
	writeFile(t, dir+"/old.key", command(t, "tsig-keygen cluster"))
	writeFile(t, dir+"/unknown.key", command(t, "tsig-keygen -a hmac-sha512 other"))
	writeFile(t, dir+"/zone", testZone)
	writeFile(t, dir+"/named.conf", fmt.Sprintf(`include "%[1]s/good.key";
options { directory "%[1]s"; pid-file none; session-keyfile none; recursion no; notify no; dnssec-validation no;
	listen-on port 5353 { 127.0.0.1; }; listen-on-v6 { none; }; };
controls { inet 127.0.0.1 port 5354 allow { 127.0.0.1; } keys { cluster; }; };
zone "example.org" { type primary; file "zone"; update-policy { grant cluster name db.example.org A AAAA; grant cluster name slow.example.org A;
	grant cluster subdomain wild.example.org A; }; };
`, dir))
	named := exec.Command("named", "-f", "-n", "1", "-L", dir+"/log", "-c", dir+"/named.conf")
	named.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := named.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = named.Process.Kill()
		_ = named.Wait()
	})
	return dir
}

// record is the name on one node. Node a has 10.0.1.5, and node b has 10.0.2.5.
func record(node, name, keyFile string) *DNS {
	d := &DNS{Node: node, Peers: []string{"peer"}}
	d.Address, d.Targets = netip.MustParseAddr("10.0.1.5"), []config.AnnounceTarget{
		{Address: netip.MustParseAddr("10.0.1.5"), Node: "a"}, {Address: netip.MustParseAddr("10.0.2.5"), Node: "b"},
	}
	d.AnnounceSettings = config.AnnounceSettings{Name: name, Server: netip.MustParseAddrPort("127.0.0.1:5353"), KeyFile: keyFile, TTL: 10, Timeout: time.Minute}
	return d
}

func TestDNSWithBIND(t *testing.T) {
	t.Parallel()
	dir := startBIND(t)
	key := dir + "/good.key"
	a, b := record("a", "db.example.org", key), record("b", "db.example.org", key)
	testkit.Eventually(t, "the name server", func() bool { return call(a, announce.Get).Err == "" })
	none, here := announce.Reading{}, announce.Reading{Here: true}

	expect(t, a, announce.Get, none)
	expect(t, a, announce.Set, none)
	expect(t, a, announce.Get, here)
	expect(t, b, announce.Get, announce.Reading{Target: "a"})

	v6 := record("b", "db.example.org", key)
	v6.Address, v6.Zone = netip.MustParseAddr("2001:db8::5"), "example.org"
	v6.Targets = []config.AnnounceTarget{{Address: v6.Address, VirtualIP: true}}
	expect(t, v6, announce.Set, none)
	expect(t, b, announce.Set, none)
	for d, other := range map[*DNS]string{b: "AAAA", v6: "A"} {
		if got := call(d, announce.Get); !got.Here || !strings.HasPrefix(got.Warning, "the name also has an "+other+" record") {
			t.Errorf("no line manages the %s record, but got %+v", other, got)
		}
	}
	b.Method = config.AnnounceDNS
	v6.All = []config.Announcement{b.Announcement}
	expect(t, v6, announce.Get, here)
	if got := strings.Fields(command(t, "dig -p 5353 @127.0.0.1 +noall +answer db.example.org")); strings.Join(got, " ") != "db.example.org. 10 IN A 10.0.2.5" {
		t.Errorf("dig prints %q, want only the address of b", got)
	}

	// Without node=, an address belongs to the node that has it on an interface.
	a.Targets = []config.AnnounceTarget{{Address: netip.MustParseAddr("10.0.2.5")}}
	expectError(t, a, announce.Get, "no announce line for this name has an address of a")
	a.Targets = append(a.Targets, config.AnnounceTarget{Address: netip.MustParseAddr("127.0.0.1")})
	expect(t, a, announce.Get, announce.Reading{Target: "peer"})
	expect(t, a, announce.Set, none)
	expect(t, b, announce.Get, announce.Reading{Target: "127.0.0.1"})

	slow := record("a", "slow.example.org", key)
	expect(t, slow, announce.Get, announce.Reading{Target: "a with a TTL of 3600 s"})
	expect(t, slow, announce.Set, none)
	expect(t, slow, announce.Get, here)

	for name, alias := range map[string]string{"db.in": "ns.example.org", "a.db.out": "www.example.net", "db.none": "nothing.example.org"} {
		wild := record("a", name+".wild.example.org", key)
		expect(t, wild, announce.Get, announce.Reading{Target: alias})
		expect(t, wild, announce.Set, none)
		expect(t, wild, announce.Get, here)
	}
	expectError(t, record("a", "real.in.wild.example.org", key), announce.Get, "is a CNAME")
	expectError(t, record("a", "db.moved.example.org", key), announce.Get, "is below a DNAME")

	expectError(t, record("a", "ns.example.org", key), announce.Set, "refuses the update; allow the key to change ns.example.org")
	expectError(t, record("a", "alias.example.org", key), announce.Get, "is a CNAME")
	expectError(t, record("a", "db.example.net", key), announce.Get, "must be the primary server of the zone")
	v6.Name, v6.Zone = "db.example.net", "example.net"
	expectError(t, v6, announce.Set, "is not authoritative for the zone")
	expectError(t, record("a", "db.example.org", dir+"/old.key"), announce.Get, "rejects the key in "+dir+"/old.key (BADSIG)")
	expectError(t, record("a", "db.example.org", dir+"/unknown.key"), announce.Get, "(BADKEY)")
	expectError(t, record("a", "db.example.org", dir+"/zone"), announce.Get, "is not valid")
	expectError(t, record("a", "db.example.org", dir), announce.Get, "is not a regular file")
	command(t, "rndc -s 127.0.0.1 -p 5354 -k "+key+" freeze example.org")
	expectError(t, b, announce.Set, "if the zone is frozen, run rndc thaw")
	if err := os.Chmod(key, 0o644); err != nil {
		t.Fatal(err)
	}
	expectError(t, b, announce.Set, "run chmod 600 "+key)
}

func TestSilentNameServer(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(t.TempDir(), "key")
	writeFile(t, key, `key "k" { algorithm hmac-sha256; secret "c2VjcmV0"; };`)
	d := record("a", "db.example.org", key)
	d.Server = netip.MustParseAddrPort(listener.Addr().String())
	got := (&Caller{Target: d, Timeout: 100 * time.Millisecond}).Call(context.Background(), announce.Get)
	if want := "the read got no answer from the name server 127.0.0.1 within 100ms"; got.Err != want {
		t.Errorf("got %+v, want %q", got, want)
	}
	_ = listener.Close()
	expectError(t, d, announce.Get, "the name server 127.0.0.1 cannot be reached: connect: connection refused")
}
