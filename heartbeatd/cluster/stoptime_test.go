package cluster_test

import (
	"fmt"
	"testing"
)

// In this pair, pauses and jobs hang, so the active node uses all its stop time. The harness fails a run in which the peer
// starts the group before that node is reset.
const hangingPair = `cluster node1 node2 witness=gw no_quorum=stop stop_time=10s no_quorum_pause
	groups a=node1; boot 8s; runs a=node1; allow emergency; node1 holds-jobs; node1 mirror a primary=true; wait 2s`

func TestStopTimeHoldsInEveryOrder(t *testing.T) {
	for _, event := range []string{
		"node1 hb_standby all", "node1 stops", "node1 reloads", "node2 reloads", "node1 is-killed; node1 boots",
		"node1 hb_maint on; node1 hb_maint off",
	} {
		wait := "22s"
		if event == "node1 reloads" { // A reload extends the stop time by 10 s, to which the peer adds its margin.
			wait = "33s"
		}
		for _, cut := range []string{"cut node1", "cut to=node1", "cut from=node1"} {
			cut = "node1 witness unreachable; " + cut
			for _, gap := range []string{"0s", "1s", "2500ms"} {
				for _, order := range [][2]string{{event, cut}, {cut, event}} {
					steps := fmt.Sprintf("%s; wait %s; %s", order[0], gap, order[1])
					t.Run(steps, func(t *testing.T) {
						newHarness(t).run(hangingPair).run("%s; wait %s; runs a=node2", steps, wait)
					})
				}
			}
		}
	}
}

// The stop time begins again when maintenance mode ends. A peer that has the vote and still receives the heartbeats would
// take over at once, unless the node reports itself as exempt for that time.
func TestMaintenanceEndsBehindAOneWayCut(t *testing.T) {
	for _, gap := range []string{"0s", "1s", "2s", "3s", "4s", "6s", "12s", "14s", "16s", "30s"} {
		for _, then := range []string{"wait 0s", "node1 reloads", "node2 reloads", "node1 is-killed; node1 boots", "node1 hb_maint on; node1 hb_maint off"} {
			steps := fmt.Sprintf("wait %s; node1 hb_maint off; wait 1s; %s", gap, then)
			t.Run(steps, func(t *testing.T) {
				newHarness(t).run(hangingPair).
					run("node1 hb_maint on; wait 3s; node1 witness unreachable; cut to=node1; %s; wait 20s; expect node1 emergency", steps)
			})
		}
	}
}
