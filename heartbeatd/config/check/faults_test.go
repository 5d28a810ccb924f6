package check_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// TestSingleFaults expects the advice to add a witness.
func TestSingleFaults(t *testing.T) {
	const (
		dopd    = "respawn hacluster /usr/lib/heartbeat/dopd\n"
		device  = "stonith_host * meatware node1 node2\n"
		witness = "no_quorum stop 20s\nwitness gw\nno_quorum_pause yes\n"
		lease   = "stonith_sequence status-off-on\nfailover_lease 90s\n"
	)
	for _, c := range []struct {
		ha, ext, without string
		want             []string
	}{
		{"", witness, "nothing", nil},
		{device, witness, "nothing", nil},
		{device, lease, "nothing", []string{"no failover", "power cut"}},
		{device, "", "nothing", []string{"no failover", "stay suspended", "power cut"}},
		{"", "", "track_copies yes", []string{"witness HOST"}},
	} {
		env := machine()
		env.Hostname = "node1"
		env.Script = func(string) (string, bool) { return "x", true }
		env.Mirrors = func() config.Mirrors {
			m := twoMirrors()
			m.List[0].Freezes, m.List[0].Outdater, m.List[0].BootTimeout = true, true, true
			return m
		}
		remove := strings.NewReplacer(c.without, "").Replace
		files := configtest.Files(remove(withoutStonith(configtest.GoodHA)+dopd+c.ha), "auth 1\n1 sha1 x\n", "node1 drbddisk::user\n")
		files.Ext = configtest.Present("haext.cf", remove("monitor all\ntrack_copies yes\n"+c.ext), 0o644)
		all := check.Files(files, env)
		got := slices.DeleteFunc(slices.Clone(all), func(f config.Finding) bool { return f.Pos.File != config.FaultsTopic })
		if all.Refused() || got.ExitCode() != 0 || !slices.EqualFunc(got, c.want, func(f config.Finding, want string) bool { return strings.Contains(f.Sentence(), want) }) {
			t.Errorf("%q without %q: got %v, want the advice %q", c.ha+c.ext, c.without, all, c.want)
		}
	}
}
