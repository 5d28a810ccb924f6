package check_test

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// TestCheckOutdater: drbd-peer-outdater without dopd.
func TestCheckOutdater(t *testing.T) {
	outdated := func() config.Mirrors {
		m := twoMirrors()
		m.List[0].Outdater = true
		return m
	}
	const want = "WARN /etc/ha.d/haresources:1:7: drbddisk::user: a stale copy can be promoted after the replication link has failed, so acknowledged writes can be lost: " +
		"the resource user in /etc/drbd.conf uses drbd-peer-outdater, but ha.cf does not start dopd; add respawn hacluster "
	for hares, warned := range map[string]bool{
		"node1 drbddisk::user\n": true, "node1 drbddisk\n": true, "node1 drbddisk::mail\n": false, "node1 10.0.0.1\n": false,
	} {
		got := strings.Join(storageFindings(hares, outdated), "\n")
		if hares == "node1 drbddisk\n" {
			got = strings.Replace(got, "drbddisk:", "drbddisk::user:", 1)
		}
		if strings.HasPrefix(got, want) != warned || !warned && got != "" || strings.Contains(got, "\n") {
			t.Errorf("%q: %q", hares, got)
		}
	}
	env := machine()
	env.Hostname = "node1"
	env.Mirrors = outdated
	env.Script = func(string) (string, bool) { return "x", true }
	for _, f := range check.Files(configtest.Files(configtest.GoodHA+"respawn hacluster /usr/lib/heartbeat/dopd\n", "auth 1\n1 sha1 x\n", "node1 drbddisk::user\n"), env) {
		if strings.Contains(f.Text, "stale copy") {
			t.Errorf("with dopd: %s", f.Sentence())
		}
	}
}

// TestCheckOutdaterFits: a time limit that is too short, and peers without names.
func TestCheckOutdaterFits(t *testing.T) {
	const dopd, stonith = "respawn hacluster /usr/lib/heartbeat/dopd\n", "deadtime 10\nstonith_host * meatware node2\n"
	for name, c := range map[string]struct {
		ha     string
		change func(*config.Mirror)
		want   string // in the one finding; empty: none
	}{
		"good":            {dopd + stonith, func(*config.Mirror) {}, ""},
		"short":           {dopd + stonith, func(m *config.Mirror) { m.OutdaterTime = 12 * time.Second }, "drbd-peer-outdater of the resource user in /etc/drbd.conf waits only 12s, but a failed peer is not fenced until deadtime (10s) has passed"},
		"short, no reset": {dopd, func(m *config.Mirror) { m.OutdaterTime = time.Second }, ""},
		"floating":        {dopd + stonith, func(m *config.Mirror) { m.Floating = true }, "have no names: the peer would never be outdated or fenced"},
		"other names":     {dopd, func(m *config.Mirror) { m.Hosts = []string{"NODE1", "node7"} }, "node7 is not a node in ha.cf: that host would always be reported as unreachable"},
		"upper case":      {dopd, func(m *config.Mirror) { m.Hosts = []string{"NODE1", "Node2"} }, ""},
		"stacked":         {dopd, func(m *config.Mirror) { m.Hosts, m.Stacked = []string{"node1", "far"}, true }, ""},
	} {
		env := machine()
		env.Hostname = "node1"
		env.Mirrors = func() config.Mirrors {
			m := twoMirrors()
			m.List[0].Outdater, m.List[0].OutdaterTime = true, time.Minute
			c.change(&m.List[0])
			return m
		}
		env.Script = func(string) (string, bool) { return "x", true }
		var got []string
		for _, f := range check.Files(configtest.Files(withoutStonith(configtest.GoodHA)+c.ha, "auth 1\n1 sha1 x\n", "node1 drbddisk::user\n"), env) {
			if s := f.Sentence(); f.Level > config.OK && strings.Contains(s, "peer-outdater") {
				got = append(got, s)
			}
		}
		if len(got) != min(len(c.want), 1) || c.want != "" && !strings.Contains(got[0], c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// TestCheckPrimariesAsk: with no_quorum the mirrors of haresources have to ask, too. That is said once.
func TestCheckPrimariesAsk(t *testing.T) {
	for name, c := range map[string]struct {
		ext    string
		change func(*config.Mirror)
		found  int
	}{
		"asks":               {"no_quorum freeze\nwitness gw\n", func(m *config.Mirror) { m.Freezes, m.Outdater = true, true }, 0},
		"does not wait":      {"no_quorum freeze\nwitness gw\n", func(m *config.Mirror) { m.Outdater = true }, 1},
		"asks somebody else": {"no_quorum freeze\nwitness gw\n", func(m *config.Mirror) { m.Freezes = true }, 1},
		"said already":       {"no_quorum freeze\nwitness gw\n", func(m *config.Mirror) { m.Freezes, m.FenceHandler = true, "/x" }, 0},
		"no_quorum ignore":   {"no_quorum ignore\n", func(*config.Mirror) {}, 0},
	} {
		env := machine()
		env.Hostname = "node1"
		env.Mirrors = func() config.Mirrors {
			m := twoMirrors()
			for i := range m.List {
				m.List[i].OutdaterTime = time.Minute
				c.change(&m.List[i])
			}
			return m
		}
		env.Script = func(string) (string, bool) { return "x", true }
		files := configtest.Files(configtest.GoodHA+"respawn hacluster /usr/lib/heartbeat/dopd\n", "auth 1\n1 sha1 x\n", "node1 drbddisk::user\nnode2 drbddisk::mail\n")
		files.Ext = configtest.Present("haext.cf", c.ext, 0o644)
		found := 0
		for _, f := range check.Files(files, env) {
			if strings.Contains(f.Sentence(), "does not consult heartbeat before it continues without its peer") {
				found++
			}
		}
		if found != c.found {
			t.Errorf("%s: %d findings, want %d", name, found, c.found)
		}
	}
}

func withoutStonith(ha string) (out string) {
	for line := range strings.Lines(ha) {
		if !strings.HasPrefix(line, "stonith") {
			out += line
		}
	}
	return out
}
