package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

func TestLeftoversGiveWayToTheNodeThatTookOver(t *testing.T) {
	for _, witness := range []bool{true, false} {
		w := newParty(t, 2, func(c *Config) {
			c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
			if witness {
				c.Quorum = Quorum{Policy: quorum.Stop, Time: 10 * time.Second, Witness: "gw"}
			}
		})
		found := Saved{Groups: []string{w.cfg.Groups[0].Key}, Found: true, Confirmed: w.nodes[0].LastConfirmed()}
		w.nodes[0] = nil
		w.pass(time.Minute)
		w.boot(0, found)
		w.pass(time.Minute)
		if witness && w.emergencies != 1 {
			t.Errorf("%d emergencies, want one", w.emergencies)
		}
		w.emergencies = 0
		w.runsOn("node1 has started with leftovers", "node2")
		if slices.ContainsFunc(w.logs, func(l string) bool { return strings.Contains(l, "node2 stops them") }) {
			t.Error("node2 has stopped its service")
		}
	}
}

func TestLeftoversThatCannotBeStoppedKeepTheGroup(t *testing.T) {
	w := newParty(t, 2, func(c *Config) { c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff })
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.boot(0, Saved{Groups: []string{w.cfg.Groups[0].Key}, Found: true})
	w.nodes[0].here[0].state = GroupStuck
	w.pass(time.Minute)
	w.runsOn("node1 has started with a failed stop", "node1")
}
