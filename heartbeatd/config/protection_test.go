package config

import (
	"errors"
	"net/netip"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

func withMirror(t *testing.T, env Env, ha, ext string) *Config {
	t.Helper()
	env.Hostname = "a"
	c, fs := Load(Files{HA: File{Name: "ha.cf", Data: []byte("bcast eth0\nauto_failback off\nlogfacility daemon\n" + ha)},
		Ext: File{Name: "haext.cf", Data: []byte(ext)}, Authkeys: File{Data: []byte("auth 1\n1 sha1 x\n"), Mode: 0o600},
		Haresources: File{Name: "haresources", Data: []byte("a drbddisk::r0 192.0.2.10/24\n")}}, env)
	if fs.stage(StageExt).Refused() {
		t.Fatal(fs)
	}
	return c
}

func TestGaps(t *testing.T) {
	const two, three, watchdog = "node a b\n", "node a b c\n", "watchdog /dev/watchdog\n"
	env := Env{Stat: func(path string) FileInfo {
		if path == "/dev/watchdog" {
			return FileInfo{Kind: CharDevice}
		}
		return FileInfo{}
	}}
	for _, c := range []struct {
		ha, ext string
		gap     Gap
		policy  quorum.Policy
	}{
		{two, "", NoProof, quorum.Ignore},
		{two, "no_quorum ignore\n", NoGap, quorum.Ignore},
		{two, "no_quorum freeze\n", NoFailover, quorum.Ignore},
		{two, "track_copies yes\n", NoFailover, quorum.Ignore},
		{two + watchdog, "no_quorum stop\nwitness w\n", NoGap, quorum.Stop},
		{three, "", NoMajority, quorum.Ignore},
		{three + "watchdog /dev/missing\n", "", NoMajority, quorum.Ignore},
		{three + watchdog, "", NoGap, quorum.Stop},
		{three + watchdog, "no_quorum ignore\n", NoGap, quorum.Ignore},
	} {
		if conf := withMirror(t, env, c.ha, c.ext); conf.Gap() != c.gap || conf.Ext.Quorum.Policy != c.policy {
			t.Errorf("%q with %q: gap %d, no_quorum %s", c.ha, c.ext, conf.Gap(), conf.Ext.Quorum.Policy)
		}
	}
}

func TestWitnessOnNode(t *testing.T) {
	hosts := map[string]string{"b": "192.0.2.12", "b.example.org": "192.0.2.12", "w": "192.0.2.30"}
	env := Env{Resolve: func(_, host string) (netip.Addr, error) {
		if hosts[host] == "" {
			return netip.Addr{}, errors.New("no such host")
		}
		return netip.ParseAddr(hosts[host])
	}}
	for witness, want := range map[string]bool{
		"w": false, "unknown": false, "192.0.2.31": false,
		"b.example.org": true, "192.0.2.12": true, "192.0.2.10": true, "198.51.100.12": true, "localhost": true, "127.0.0.2:1694": true, "[::1]:694": true,
	} {
		c := withMirror(t, env, "node a b\n", "no_quorum stop\nwitness "+witness+"\n")
		if why := c.WitnessOnNode(env, netip.MustParseAddr("198.51.100.12")); (why != "") != want {
			t.Errorf("%s: got %q", witness, why)
		}
	}
}
