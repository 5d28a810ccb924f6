package world

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// story runs steps on a healthy cluster whose group is on a.
func story(t *testing.T, c Config, steps func(w *World, a, b *machine)) {
	t.Helper()
	w := newWorld(c, nil)
	_, err := w.play(func() {
		w.firstStart()
		w.awaitOK()
		steps(w, w.machines[0], w.machines[1])
	})
	if err != nil {
		t.Error(err)
	}
}

// expectOn waits, and checks that only these machines run the group.
func (w *World) expectOn(after time.Duration, machines ...*machine) {
	w.wait(after)
	var on []*machine
	for _, m := range w.machines {
		if m.services[0].vip || m.services[0].app.alive {
			on = append(on, m)
		}
	}
	if fmt.Sprint(on) != fmt.Sprint(machines) {
		w.fail("script", "the group runs on %v, and not on %v: %s", on, machines, w.status())
	}
}

func TestPlainStandbyWaitsForProof(t *testing.T) {
	story(t, Arbitrated(Plain, 1), func(w *World, a, b *machine) {
		w.inflict("isolate", a, time.Minute)
		w.expectOn(59*second, a)
		w.awaitOK()

		w.inflict("stop heartbeatd", a, 20*second)
		w.expectOn(5*second, b)
		w.awaitOK()

		w.inflict("break", b, forever)
		w.expectOn(2 * time.Minute)
		if a.heart.core.View().Nodes[1].Override == nil {
			t.Error("the status offers no way out")
		}
		a.heart.event(cluster.IsOff{Node: b.name})
		w.expectOn(5*second, a)

		a.reboot("it boots alone")
		w.expectOn(3 * time.Minute)
	})
}

func TestPlainActiveNodeContinues(t *testing.T) {
	for _, fault := range []string{"break", "isolate", "cut replication", "cut eth in", "pause vm", "hang drbdd", "stop heartbeatd"} {
		c := Arbitrated(Plain, 1)
		c.Timed, c.Serial, c.Shared = true, false, fault == "cut eth in"
		story(t, c, func(w *World, _, b *machine) {
			w.c.Progress = Progress{From: w.Now(), Outage: 10 * second}
			w.inflict(fault, b, time.Minute)
			w.wait(time.Minute)
			w.clients[0].checkProgress()
		})
	}
}

func TestNodeWithTheClientsKeepsTheGroup(t *testing.T) {
	for _, failback := range []model.Failback{model.FailbackOn, model.FailbackOff, model.FailbackLegacy} {
		for _, perGroup := range []bool{false, true} {
			for _, fault := range []string{"cut eth", "cut eth out", "pause vm"} { // Only the first takes the carrier away.
				for cut := range 2 {
					t.Run(fmt.Sprint(failback, perGroup, fault, cut), func(t *testing.T) {
						c := Classic(1)
						c.Failback, c.PerGroup, c.Serial = failback, perGroup, false
						story(t, c, func(w *World, _, _ *machine) {
							w.inflict(fault, w.machines[cut], 40*second)
							w.expectOn(80*second, w.machines[1-cut])
						})
					})
				}
			}
		}
	}
}

func TestForkWithoutClientsKeepsTheFormerOwner(t *testing.T) {
	story(t, Classic(1), func(w *World, a, _ *machine) {
		w.clients[0].gone = true
		w.inflict("cut everything", a, 40*second)
		w.expectOn(60*second, a)
	})
}

func TestClassicStaleCopyIsNotPromoted(t *testing.T) {
	for _, end := range [][]string{{"stop heartbeatd"}, {"break"}, {"standby", "break"}} {
		c := Classic(1)
		c.Shared = false
		story(t, c, func(w *World, a, b *machine) {
			w.inflict("cut replication", a, forever)
			w.expectOn(20*second, a)
			for _, fault := range end {
				w.expectOn(15*second, a)
				w.inflict(fault, a, forever)
			}
			w.expectOn(30 * second)
			b.reboot("the record must outlast this")
			w.expectOn(6 * time.Minute)
			w.pairs[0].Promote(b.i, false, func(ok bool) {
				if ok {
					t.Error("DRBD has promoted the stale copy without force")
				}
			})
			w.expectOn(5 * second)
			w.c.Classic = false // The operator gives the writes up.
			w.pairs[0].Promote(b.i, true, func(bool) {})
			w.expectOn(10*second, b)
		})
	}
}

func TestClassicFailoversStay(t *testing.T) {
	for name, fault := range map[string]func(w *World, a, b *machine){
		"power cut": func(w *World, a, _ *machine) { w.inflict("break", a, forever) },
		"power cut of both": func(w *World, a, b *machine) {
			w.inflict("break", a, forever)
			w.inflict("power off", b, second)
		},
		"switchover after the loss of the only network card": func(w *World, a, _ *machine) {
			w.inflict("cut eth", a, forever)
			w.wait(30 * second)
			w.inflict("standby", a, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			story(t, Classic(1), func(w *World, a, b *machine) {
				fault(w, a, b)
				w.expectOn(6*time.Minute, b)
			})
		})
	}
}

func TestLoneWriterIsRememberedWithoutItsDisk(t *testing.T) {
	for _, setup := range []string{"F", Plain} {
		story(t, Arbitrated(setup, 1), func(w *World, a, b *machine) {
			w.inflict("cut bmc", b, 100*second)
			w.inflict("isolate", b, 100*second)
			w.expectOn(60*second, a)
			w.inflict("fail disk", a, forever)
			w.inflict("power off", a, second)
			w.expectOn(3 * time.Minute)
		})
	}
}

// The boot script waits for a peer that a split brain has left StandAlone, and that may not take over.
func TestClassicActiveNodeBootsDuringASplitBrain(t *testing.T) {
	for seed := range uint64(4) {
		c := Classic(seed + 1)
		c.Serial = false
		story(t, c, func(w *World, a, b *machine) {
			w.inflict("isolate", b, 40*second)
			w.expectOn(80*second, a)
			if !w.pairs[0].Split() {
				t.Error("there is no split brain")
			}
			a.reboot("its kernel is updated")
			w.expectOn(60*second, a)
		})
	}
}

// The stop cannot demote the mirror, so the restarted drbdd is Primary again.
func TestLoserOfAForkStaysBarredAfterAFailedDemotion(t *testing.T) {
	c := Classic(1)
	c.Serial = false
	story(t, c, func(w *World, a, b *machine) {
		w.inflict("isolate", b, 40*second)
		w.wait(40 * second)
		for i := 0; i < 10000 && b.services[0].fs.status(); i++ {
			w.wait(time.Millisecond)
		}
		w.inflict("kill drbdd", b, 15*second)
		w.expectOn(30*second, a)
		if !w.pairs[0].State(b.i).Primary {
			t.Error("the mirror was demoted")
		}
		w.inflict("break", a, forever)
		w.expectOn(time.Minute)
	})
}

func TestLegacyFailbackFollowsAFork(t *testing.T) {
	c := Classic(1)
	c.Failback, c.Serial = model.FailbackLegacy, false
	story(t, c, func(w *World, a, b *machine) {
		w.inflict("pause", a, 40*second)
		w.expectOn(80*second, b)
		w.pairs[0].GiveUp(a.i)
		w.pairs[0].Nurse()
		w.until(time.Minute, w.pairs[0].InSync)
		w.expectOn(3*second, a)
	})
}

// At the end of the pause, the new daemon still reads a connected mirror. It then ignores the peer's first reports about
// its clients. The seed fixes the order in which the two daemons wake up.
func TestDaemonThatStartsAfterAPauseGivesWay(t *testing.T) {
	c := DrawClassic(1799167832)
	if faults := fmt.Sprint(c.Faults); !strings.Contains(faults, "pause vm serv-a") || !strings.Contains(faults, "kill heartbeatd serv-a") {
		t.Fatalf("the seed now has other faults: %s", faults)
	}
	if _, err := Run(c, nil); err != nil {
		t.Error(err)
	}
}
