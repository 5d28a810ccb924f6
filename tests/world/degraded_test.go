package world

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/wire"
)

// playCell runs a cell of the matrix. If then is not nil, it changes the state before the fault.
func playCell(t *testing.T, name string, then func(w *World, a, b *machine)) {
	t.Helper()
	all := cells()
	c := all[slices.IndexFunc(all, func(c cell) bool { return c.String() == name })]
	if reach := c.state.reach; then != nil {
		c.state.reach = func(w *World, a, b *machine) {
			reach(w, a, b)
			then(w, a, b)
		}
	}
	config := Arbitrated(c.setup, 1)
	config.Direct, config.Timed = true, true
	w := newWorld(config, nil)
	if _, err := w.play(func() { c.run(w) }); err != nil || w.missed != nil {
		t.Errorf("%s: error %v, missed rule %v", name, err, w.missed)
	}
}

func TestEvacuationKillsAHungService(t *testing.T) {
	playCell(t, "W/active-disk-failing/service-hangs", nil)
}

func TestPromotionEndsWithoutQuorum(t *testing.T) {
	playCell(t, "W/rolling-switchover/rack@active", func(w *World, _, b *machine) {
		for end := w.Now() + second; !b.services[0].active && w.Now() < end && w.err() == nil; {
			w.wait(second / 1000)
		}
	})
}

func TestStandbyWithAHungDiskTakesOver(t *testing.T) {
	playCell(t, "W/evicted/service-fails", nil)
	playCell(t, "F/evicted/client-cable@active", nil)
}

func TestFailoverEndsTheReadmissionPause(t *testing.T) {
	for _, name := range []string{"F/fresh/service-fails", "W/fresh/client-cable@active"} {
		playCell(t, name, func(w *World, a, b *machine) {
			for range 3 { // The third pause lasts 40 s.
				w.awaitOK()
				w.inflict("hang disk", b, 10*second)
				w.wait(10*second + checkInterval)
			}
			w.await("the eviction", func() bool { return w.pairs[0].View(a.i).Volumes[0].Delays.Evicted != "" })
		})
	}
}

func TestLastCopyReturnsWithoutAnOperator(t *testing.T) {
	for _, name := range []string{"W/fresh/service-fails", "F/fresh/service-fails"} {
		for _, outage := range []time.Duration{12 * second, 100 * second} {
			playCell(t, name, func(w *World, a, _ *machine) {
				w.inflict("cut replication", a, 22*second)
				w.wait(10 * second)
				w.inflict("fail disk", a, outage)
				w.wait(outage)
				repaired := w.Now()
				if w.awaitService(a); w.Now()-repaired > 20*second {
					t.Errorf("%s: the service returns %s after the disk", name, w.Now()-repaired)
				}
				w.awaitOK()
			})
		}
	}
}

// The standby is barred, but its drbdd hangs and so keeps an UpToDate disk. The active node then boots without its disk.
func TestDisklessNodeWaitsForItsNewerDisk(t *testing.T) {
	for name, then := range map[string]func(w *World, b *machine){
		"the mirror connects": func(*World, *machine) {},
		"the peer leaves":     func(w *World, b *machine) { w.inflict("stop heartbeatd", b, time.Minute) },
		"the peer restarts":   func(w *World, b *machine) { w.inflict("stop heartbeatd", b, 3*second) },
		"the peer restarts with a slow system disk": func(w *World, b *machine) {
			w.inflict("stop heartbeatd", b, 3*second)
			w.wait(2 * second)
			w.inflict("hang state disk", b, 3*second)
		},
	} {
		w := newWorld(Arbitrated("FW", 1), nil)
		_, err := w.play(func() {
			w.firstStart()
			w.awaitOK()
			nodes := w.byRole(w.machines)
			a, b := nodes[active], nodes[standby]
			w.inflict("hang drbdd", b, 28*second)
			w.wait(9 * second)
			w.inflict("power off", a, 45*second)
			w.wait(6 * second)
			w.inflict("fail disk", a, 2*time.Minute)
			w.await("a connection without a disk", func() bool { x := w.pairs[0].State(a.i); return a.power && x.Met && x.Disk == wire.Diskless })
			w.wait(10 * second)
			then(w, b)
			w.wait(30 * second)
			if a.services[0].active || b.services[0].active {
				t.Errorf("%s: the group runs on the older copy: %s", name, w.status())
			}
		})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The standby loses a pending write in a power cut, and the active node is lost before it may continue alone. That write was
// never acknowledged, so the standby can serve when it returns.
func TestStandbyReturnsWithoutAPendingWrite(t *testing.T) {
	for _, loss := range []string{"unplug", "suspend vm"} {
		for seed := range uint64(12) {
			w := newWorld(Arbitrated("FW", seed), nil)
			_, err := w.play(func() {
				w.firstStart()
				w.awaitOK()
				nodes := w.byRole(w.machines)
				a, b := nodes[active], nodes[standby]
				w.wait(5 * second)
				w.inflict("cut management", a, 10*second)
				w.inflict("hang disk", b, 3*second)
				w.wait(2 * second)
				w.inflict("power off", b, 10*second)
				w.wait(5 * second)
				w.inflict(loss, a, 2*time.Minute)
				w.wait(90 * second)
				if !b.services[0].app.alive {
					t.Errorf("%s, seed %d: the standby does not serve: %s", loss, seed, w.status())
				}
			})
			if err != nil {
				t.Errorf("%s, seed %d: %v", loss, seed, err)
			}
		}
	}
}

// A stop that was killed has failed, whatever the status says. Otherwise the daemon could still complete the promotion.
func TestPromotionInAHungDaemonEndsWithAReset(t *testing.T) {
	w := newWorld(Arbitrated("W", 1), nil)
	_, err := w.play(func() {
		w.firstStart()
		w.awaitOK()
		nodes := w.byRole(w.machines)
		a, b := nodes[active], nodes[standby]
		boot := b.boot
		w.inflict("unplug", a, 5*time.Minute)
		w.awaitTakeover(b)
		w.inflict("hang drbdd", b, 90*second)
		w.wait(85 * second)
		if b.boot == boot {
			t.Errorf("the node was not reset: %s", w.status())
		}
		w.wait(time.Minute)
	})
	if err != nil {
		t.Error(err)
	}
}

// A promotion hangs on the standby's disk until that node loses its power. Nothing was written there, so the former
// Primary is the source of the resync, although its reset has taken back an unflushed write.
func TestUnfinishedPromotionIsOverwritten(t *testing.T) {
	for seed := range uint64(8) {
		w := newWorld(Arbitrated("FW", seed), nil)
		_, err := w.play(func() {
			w.firstStart()
			w.awaitOK()
			nodes := w.byRole(w.machines)
			a, b := nodes[active], nodes[standby]
			w.clients[0].last++
			a.services[0].app.change(0, w.clients[0].last, false, func() { w.inflict("hang service", a, 20*second) })
			w.wait(second)
			w.inflict("power off", a, 20*second)
			w.awaitTakeover(b)
			w.inflict("hang controller", b, 47*second)
			w.wait(30 * second)
			w.inflict("power off", b, 30*second)
			w.wait(time.Minute)
			w.awaitOK()
		})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// awaitTakeover returns when m has begun to start the group, before its first script has run.
func (w *World) awaitTakeover(m *machine) {
	for end := w.Now() + time.Minute; !m.services[0].active && w.err() == nil && w.Now() < end; {
		w.wait(time.Millisecond)
	}
}
