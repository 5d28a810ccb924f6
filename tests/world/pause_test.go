package world

import (
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// TestResumedMachine resumes the active node at various times after its peer has begun to take over.
func TestResumedMachine(t *testing.T) {
	for _, setup := range []string{"W", "B"} {
		for _, faults := range [][]string{{"pause vm"}, {"suspend vm"}, {"isolate", "pause vm"}} {
			for seed, later := range []time.Duration{second / 10, second / 2, 2 * second, 15 * second} {
				t.Run(fmt.Sprint(setup, faults, later), func(t *testing.T) {
					config := Arbitrated(setup, uint64(seed))
					config.Direct, config.Timed = true, true
					w := newWorld(config, nil)
					length := quorum.Waits(w.base.Deadtime+w.base.Quorum.Time) + second/10 + later
					if _, err := w.play(func() { resumeAfterFailover(t, w, faults, length) }); err != nil {
						t.Error(err)
					}
				})
			}
		}
	}
}

// TestResumedMachineThatIsStopping lets the loser hear the winner only after it has begun a stop that hangs.
func TestResumedMachineThatIsStopping(t *testing.T) {
	for seed := range uint64(16) {
		config := Arbitrated("B", seed)
		config.Direct, config.Serial, config.PerGroup = true, true, seed%2 == 0
		w := newWorld(config, nil)
		_, err := w.play(func() {
			w.firstStart()
			w.awaitOK()
			m := w.byRole(w.machines)[active]
			w.inflict("pause vm", m, 35*second)
			w.wait(7 * second)
			w.inflict("crash daemons", m, 24*second)
			w.wait(17 * second)
			w.inflict("partition", m, 19*second)
			w.wait(40 * second)
			if m.services[0].active {
				t.Errorf("seed %d: the loser still has the group: %s", seed, w.status())
			}
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// TestResumedMachineThatHasStopped lets the loser stop its group while it is cut off. Its reports from that time are
// retransmitted, and arrive after a status that shows the group as stopped.
func TestResumedMachineThatHasStopped(t *testing.T) {
	for seed := range uint64(16) {
		config := Arbitrated("B", seed)
		config.Direct, config.Serial, config.PerGroup = true, true, seed%2 == 0
		w := newWorld(config, nil)
		_, err := w.play(func() {
			w.firstStart()
			w.awaitOK()
			m := w.byRole(w.machines)[active]
			w.inflict("suspend vm", m, 30*second)
			w.wait(20 * second)
			w.inflict("fail service", m, 14*second)
			w.inflict("cut everything", m, 17*second)
			w.inflict("fail disk", m, 25*second)
			for range 400 {
				if w.wait(second / 10); !m.peer().services[0].app.alive {
					t.Errorf("seed %d: the winner has stopped the group: %s", seed, w.status())
					return
				}
			}
		})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestResumedMachineInMaintenance has a loser that is not reset for having lost the vote. Its stop hangs on the suspended
// mirror, and the reset follows the time limit of that stop.
func TestResumedMachineInMaintenance(t *testing.T) {
	w := newWorld(Arbitrated("W", 1), nil)
	_, err := w.play(func() {
		w.firstStart()
		w.awaitOK()
		m := w.byRole(w.machines)[active]
		w.inflict("suspend vm", m, 40*second)
		w.wait(30 * second)
		w.inflict("maintenance", m.peer(), 10*time.Minute)
		w.wait(12 * second)
		if loser := m.services[0]; loser.vip || loser.app.alive {
			t.Errorf("the loser still serves: %s", w.status())
		}
		w.wait(5 * time.Minute)
		if m.services[0].active || !m.peer().services[0].app.alive {
			t.Errorf("the group does not run on the winner alone: %s", w.status())
		}
	})
	if err != nil {
		t.Error(err)
	}
}

func resumeAfterFailover(t *testing.T, w *World, faults []string, length time.Duration) {
	w.unaided = true
	w.firstStart()
	w.awaitOK()
	nodes := w.byRole(w.machines)
	loser, winner := nodes[active].services[0], nodes[standby].services[0]
	lasting(faults...)(w, loser.m, length)
	w.wait(length - time.Millisecond)
	if !winner.active || !loser.vip {
		t.Fatalf("the group is not active on both nodes at the end of the pause: %s", w.status())
	}
	w.wait(second)
	if loser.vip {
		t.Errorf("the resumed node still has the virtual IP: %s", w.status())
	}
	for range 300 {
		w.wait(second / 10)
		if !winner.active {
			t.Fatalf("the winner has stopped the group: %s", w.status())
		}
	}
	w.awaitOK()
}

func TestEarlierPauseStretchesNoLease(t *testing.T) {
	w := newWorld(Arbitrated("F", 1), nil)
	_, err := w.play(func() {
		w.firstStart()
		w.awaitOK()
		m := w.byRole(w.machines)[standby]
		w.inflict("cut bmc", m, 130*second)
		m.pauseWithClock(2*time.Minute, packetsQueued)
		w.wait(3 * time.Minute)
		lasting("isolate", "cut bmc")(w, m, 5*time.Minute)
		w.wait(second)
		m.pauseWithClock(second/10, packetsQueued)
		if w.wait(w.base.FailoverLease + 2*second); m.leaseStretched(0) {
			t.Error("a pause from before the lease excuses a late promotion")
		}
	})
	if err != nil {
		t.Error(err)
	}
}
