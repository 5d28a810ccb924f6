package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

// witnessParty is two nodes with a witness and one group, which runs on node1.
func witnessParty(t *testing.T, policy quorum.Policy) *party {
	w := newParty(t, 2, func(c *Config) {
		c.Groups, c.AutoFailback = c.Groups[:1], FailbackOff
		c.Quorum = Quorum{Policy: policy, Time: 10 * time.Second, Witness: "gw"}
	})
	w.runsOn("at first", "node1")
	return w
}

func (w *party) runsOn(when, want string) {
	w.t.Helper()
	var on []string
	for _, n := range w.nodes {
		if n != nil && n.here[0].state.runs() {
			on = append(on, n.cfg.Node)
		}
	}
	if got := strings.Join(on, " "); got != want || w.emergencies > 0 {
		w.t.Fatalf("%s: the group runs on %q, want %q; %d emergencies\n%s", when, got, want, w.emergencies, strings.Join(w.logs, "\n"))
	}
}

// reports checks that node i shows a trouble, and returns it.
func (w *party) reports(i int, kind string) Trouble {
	w.t.Helper()
	list := w.nodes[i].View().Troubles
	at := slices.IndexFunc(list, func(t Trouble) bool { return t.Kind == kind })
	if at < 0 {
		w.t.Fatalf("node%d does not report %s, only %+v", i+1, kind, list)
	}
	return list[at]
}

func (w *party) partition(on bool) { w.cut = func(string, int, int) bool { return on } }

func (w *party) restartWitness(state quorum.Baton) { w.baton, w.witnessRun = state, w.witnessRun+"+" }

func TestAWitnessThatLostItsStateGivesNoSecondVote(t *testing.T) {
	for _, file := range []string{"", "node2"} {
		for _, holderReachesIt := range []bool{true, false} {
			w := witnessParty(t, quorum.Stop)
			w.nodes[1] = nil
			w.pass(time.Minute)
			w.restartWitness(quorum.Recovering(file))
			w.noWitness[0] = !holderReachesIt
			w.partition(true)
			w.boot(1, Saved{})
			w.pass(3 * time.Minute)
			w.runsOn("node2 has booted behind a cut", "node1")
			if trouble := w.reports(1, "takeover_blocked"); !trouble.Critical {
				t.Errorf("not critical: %+v", trouble)
			}

			w.partition(false)
			w.noWitness[0] = false
			w.pass(time.Minute)
			w.nodes[0] = nil
			w.pass(time.Minute)
			w.runsOn("the nodes have met, and node1 has died", "node2")
		}
	}
}

// A witness of an earlier release takes a missing file for a free vote.
func TestTheHolderDefendsItsVoteAtAnEarlierWitness(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.nodes[1] = nil
	w.pass(time.Minute)
	w.restartWitness(quorum.Baton{})
	w.pass(10 * time.Second)
	if w.baton.Holder != "node1" {
		t.Fatalf("the vote is with %q: node1 has not claimed it again", w.baton.Holder)
	}
	w.restartWitness(quorum.Baton{Holder: "node2"})
	w.pass(10 * time.Second)
	w.runsOn("the witness has voted for node2", "")
}

func TestASickWitnessIsReportedOnBothNodes(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.witnessDisk = "read-only file system"
	w.pass(time.Minute)
	w.reports(0, "witness_disk")
	w.reports(1, "witness_disk")

	w.noWitness[1] = true
	w.restartWitness(quorum.Recovering(""))
	w.pass(time.Minute)
	w.reports(0, "witness_unreachable")
	w.reports(1, "witness_unreachable")
}

func TestASickDiskStopsNoFailover(t *testing.T) {
	for name, disk := range map[string]partyDisk{"fails": {fails: true}, "hangs": {hangs: true}} {
		for sick := range 2 {
			for event, c := range map[string]struct {
				do   func(w *party)
				want string
			}{
				"the standby dies":      {func(w *party) { w.nodes[1] = nil }, "node1"},
				"the standby stops":     {func(w *party) { w.step(1, Stop{}) }, "node1"},
				"the active node dies":  {func(w *party) { w.nodes[0] = nil }, "node2"},
				"the active node stops": {func(w *party) { w.step(0, Stop{}) }, "node2"},
				"partition":             {func(w *party) { w.partition(true) }, "node1"},
			} {
				t.Run(name+" on "+[]string{"node1", "node2"}[sick]+", "+event, func(t *testing.T) {
					w := witnessParty(t, quorum.Stop)
					w.disks[sick].fails, w.disks[sick].hangs = disk.fails, disk.hangs
					c.do(w)
					if strings.HasSuffix(event, "stops") {
						w.pass(3 * time.Second)
						w.runsOn("right after the stop", c.want)
					}
					w.pass(2 * time.Minute)
					w.runsOn("later", c.want)
					if w.nodes[sick] != nil {
						w.reports(sick, "quorum_state_unwritable")
					}
				})
			}
		}
	}
}

func TestAnUnwrittenVoteSurvivesARestartAndIsGivenBack(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.disks[0].fails = true
	w.nodes[1] = nil
	w.pass(time.Minute)
	w.boot(0, w.nodes[0].saved())
	w.pass(time.Minute)
	w.runsOn("after a restart in place", "node1")

	w.boot(1, Saved{})
	w.pass(time.Minute)
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.runsOn("node2 has rejoined, and node1 has died", "node2")

	w.partition(true)
	w.boot(0, Saved{})
	w.pass(3 * time.Minute)
	w.runsOn("node1 has booted behind a cut", "node2")
}

// A node whose disk says alone would serve after a boot, so it must not let its peer rely on the witness.
func TestANodeStaysAloneWhileItsDiskSaysSo(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.nodes[1] = nil
	w.pass(time.Minute)
	w.disks[0].fails = true
	w.boot(1, Saved{})
	w.pass(time.Minute)
	w.reports(1, "quorum_not_agreed")
	w.disks[0].fails = false
	w.pass(time.Minute)
	w.nodes[0] = nil
	w.pass(time.Minute)
	w.runsOn("the disk was repaired, and node1 has died", "node2")
}

// The nodes cannot agree to do without the witness while one cannot write. They must use it again when it returns.
func TestTheWitnessReturnsWhileTheStandbyCannotWrite(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	w.disks[1].fails, w.noWitness = true, [3]bool{true, true}
	w.pass(time.Minute)
	w.noWitness = [3]bool{}
	w.pass(time.Minute)
	w.nodes[1] = nil
	w.pass(time.Minute)
	w.runsOn("the standby has died", "node1")
}

func TestAWaitForTheOperatorIsCritical(t *testing.T) {
	w := witnessParty(t, quorum.Freeze)
	w.nodes[1] = nil
	w.pass(time.Minute)
	w.boot(0, Saved{})
	w.pass(3 * time.Minute)
	w.runsOn("node1 has booted", "")
	if trouble := w.reports(0, "takeover_blocked"); !trouble.Critical || !strings.Contains(trouble.Text, "no_quorum freeze") || !strings.Contains(trouble.Text, "hb_takeover --off node2") {
		t.Errorf("got %+v, want a critical trouble with the reason and the command", trouble)
	}
	w.step(0, IsOff{Node: "node2"})
	w.pass(10 * time.Second)
	w.runsOn("the operator has typed the command", "node1")
}

func TestMaintenanceIsUnconfirmedUntilAStopWouldKeepTheServices(t *testing.T) {
	w := witnessParty(t, quorum.Stop)
	unconfirmed := func() bool {
		w.step(0, Tick{}) // sends what is due
		for _, a := range w.nodes[0].Step(w.now, Maintain{On: true}) {
			if done, ok := a.(MaintainDone); ok {
				return done.Unconfirmed
			}
		}
		t.Fatal("no answer")
		return false
	}
	if !unconfirmed() {
		t.Fatal("confirmed before the peer can know of it")
	}
	for i := 0; unconfirmed(); i++ {
		if w.pass(100 * time.Millisecond); i > 200 {
			t.Fatal("never confirmed")
		}
	}
	w.step(0, Stop{})
	if !w.nodes[0].shutdown.keeps {
		t.Error("the maintenance was confirmed, but the stop does not leave the services running")
	}
}

// A start that waits for quorum must not run when the peer is heard but has not confirmed this node for long, because this
// node would have to reset itself at once. Nor must it run afterwards if the peer has the group by then. The simulation
// needs tens of thousands of seeds to come to either state.
func TestAStartThatWaitedForQuorum(t *testing.T) {
	checkStartThatWaited(t, map[mutation]string{soundRules: "never"})
}

// TestMutationsOfAStartThatWaited checks that TestAStartThatWaitedForQuorum can fail.
func TestMutationsOfAStartThatWaited(t *testing.T) {
	needMutations(t)
	checkStartThatWaited(t, map[mutation]string{startUnheard: "unconfirmed", startWhatWaited: "confirmed"})
}

// checkStartThatWaited checks for each mutation when the start runs.
func checkStartThatWaited(t *testing.T, wants map[mutation]string) {
	t.Helper()
	for broken, want := range wants {
		n := witnessParty(t, quorum.Stop).nodes[1]
		n.broken = broken
		n.queueJob(Acquire, []int{0}, false, func([]int) {})
		got := "never"
		for _, step := range []struct {
			name string
			age  time.Duration
		}{{"unconfirmed", n.within()}, {"confirmed", 0}} {
			n.partner().vote.confirmed = n.now.Add(-step.age)
			if n.startJob(); n.jobs.running != nil && got == "never" {
				got = step.name
			}
		}
		if got != want {
			t.Errorf("mutation %d: the start ran %s, want %s", broken, got, want)
		}
	}
}

// A node that has restarted in place waits initdead for its peer, and a peer that reloads announces a longer deadtime.
// Both times end after the active node would have to stop its services.
func TestThePeerIsLostDuringAReload(t *testing.T) {
	for name, reload := range map[string]func(w *party){
		"of the active node": func(w *party) {
			saved := w.nodes[0].saved()
			saved.Confirmed = w.nodes[0].LastConfirmed()
			w.nodes[1], w.cfg.Initdead = nil, time.Minute
			w.boot(0, saved)
		},
		"of the standby": func(w *party) { w.step(1, Reload{}); w.nodes[1] = nil },
	} {
		t.Run(name, func(t *testing.T) {
			w := witnessParty(t, quorum.Stop)
			reload(w)
			for range 90 {
				w.pass(time.Second)
				w.runsOn("the standby is lost", "node1")
			}
			w.boot(1, Saved{})
			w.pass(time.Minute)
			w.nodes[0] = nil
			w.pass(time.Minute)
			w.runsOn("the standby has returned, and node1 has died", "node2")
		})
	}
}
