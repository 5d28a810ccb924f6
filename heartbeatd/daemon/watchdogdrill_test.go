package daemon

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestWatchdogDrillNeverRunsBesideAGroup(t *testing.T) {
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t, "watchdog "+os.DevNull)
	if err := b.ask("watchdog-drill", "begin"); err == nil || !strings.Contains(err.Error(), "runs groups") {
		t.Fatalf("a node with a group answers %v", err)
	}
	if err := b.ask("standby", "all"); err != nil {
		t.Fatal(err)
	}
	b.runsOnly()
	a.settled()
	b.settled()
	wantState := func(want cluster.WatchdogResult) {
		t.Helper()
		var state cluster.WatchdogDrill
		if err := ctl.Do(t.Context(), b.paths.control(), &state, "watchdog-drill", "state"); state.Result != want {
			t.Errorf("the state is %q (%v), want %q", state.Result, err, want)
		}
	}
	b.until("the drill begins", func() bool { return b.ask("watchdog-drill", "begin") == nil })
	wantState(cluster.WatchdogUnfed)
	a.halt()
	b.logged("the watchdog drill is cancelled")
	wantState(cluster.WatchdogUntested)
}

func TestWatchdogDrillResultBelongsToItsDevice(t *testing.T) {
	testkit.NeedRoot(t)
	a := newTestNode(t, mediatest.NewHub(1), "node1", "watchdog /dev/null")
	a.boot(options{})
	for _, word := range []string{"no_reset", "unfinished"} { // The second must not replace the first.
		result := base64.RawURLEncoding.EncodeToString([]byte(`{"node":"node1","result":"` + word + `","device":"/dev/null"}`))
		if err := a.ask("watchdog-drill", "record", result); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		device string
		want   cluster.WatchdogResult
	}{{"/dev/null", cluster.WatchdogNoReset}, {"/dev/zero", cluster.WatchdogUntested}} {
		a.halt()
		a.rewriteNow("ha.cf", func(s string) string { return strings.Replace(s, "watchdog /dev/null", "watchdog "+c.device, 1) })
		a.boot(options{})
		if got := a.view().WatchdogDrills; len(got) != 2 || got[0].Result != c.want {
			t.Errorf("with %s, the results are %+v, want %q first", c.device, got, c.want)
		}
	}
}
