package watchdog

import (
	"fmt"
	"testing"
	"time"
)

const second = time.Second

var noDeadline time.Time

func eachChip(t *testing.T, test func(t *testing.T, s *server)) {
	for name, c := range chips {
		t.Run(name, func(t *testing.T) { onServer(t, c, test) })
	}
}

func TestHungDaemonIsResetByItsDeadline(t *testing.T) {
	for worked := keepalive; worked < 8*second; worked += second {
		t.Run(fmt.Sprint(worked), func(t *testing.T) {
			eachChip(t, func(_ *testing.T, s *server) {
				s.start()
				deadline := time.Now().Add(8 * second)
				s.work(worked, deadline)
				s.wantRunning()
				s.hang(deadline)
			})
		})
	}
}

func TestITCOWithoutBackstopCountsTwice(t *testing.T) {
	onServer(t, chips["iTCO"], func(t *testing.T, s *server) {
		s.options.LoadSoftdog = func() {}
		s.start()
		if s.Fixed() != 6*second {
			t.Errorf("the peer would wait for %s, want 6s", s.Fixed())
		}
		deadline := time.Now().Add(14 * second)
		s.work(12*second, deadline)
		s.wantRunning()
		s.hang(deadline)
	})
}

func TestBackstopIsNotAlwaysArmed(t *testing.T) {
	for name, change := range map[string]func(s *server){
		"the peer does not rely on it": func(s *server) { s.options.Relied = false },
		"the file is not a watchdog":   func(s *server) { s.chips[0].identity = "" },
		"it could not be disarmed":     func(s *server) { s.add(chip{identity: softdog, expiries: 1, noWayOut: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, chips["iTCO that cannot reset"], func(_ *testing.T, s *server) {
				change(s)
				s.start()
				time.Sleep(time.Minute)
				s.wantRunning()
			})
		})
	}
}

func TestPretimeoutIsTurnedOff(t *testing.T) {
	onServer(t, chips["hpwdt"], func(_ *testing.T, s *server) {
		s.options.Relied, s.options.Deadtime = false, 10*second
		s.start()
		time.Sleep(10 * second)
		s.wantRunning()
		s.hang(time.Now().Add(second))
	})
}

func TestBMCFaultsResetNoHealthyNode(t *testing.T) {
	for name, c := range map[string]struct {
		fault    func(c *chip)
		reported bool
	}{
		"one error":    {func(c *chip) { c.failures = 1 }, false},
		"many errors":  {func(c *chip) { c.failures = 16 }, true},
		"slow write":   {func(c *chip) { c.busyUntil = time.Now().Add(3 * second) }, true},
		"BMC restarts": {func(c *chip) { c.busyUntil = time.Now().Add(40 * second); c.timer.Stop() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, chips["IPMI"], func(t *testing.T, s *server) {
				s.start()
				s.work(second, noDeadline)
				s.change(0, c.fault)
				s.work(2*second, noDeadline)
				if s.Stalled() != c.reported {
					t.Errorf("reported is %v during the fault", s.Stalled())
				}
				s.work(time.Minute, noDeadline)
				s.wantRunning()
				if got := s.Unguarded(8 * second); got != "" {
					t.Errorf("after the fault: %s", got)
				}
			})
		})
	}
}

func TestTimeoutIsRequestedAgainAfterAnError(t *testing.T) {
	onServer(t, chips["IPMI"], func(_ *testing.T, s *server) {
		s.start()
		s.work(second, time.Now().Add(3*second))
		s.change(0, func(c *chip) { c.failures = 1 })
		s.work(second, noDeadline)
		time.Sleep(3 * second)
		s.wantRunning()
	})
}

func TestOutdatedFeedsAreDropped(t *testing.T) {
	onServer(t, chips["IPMI"], func(_ *testing.T, s *server) {
		s.options.Relied = false
		s.start()
		s.work(keepalive, noDeadline)
		deadline := time.Now().Add(4*second - keepalive)
		s.change(0, func(c *chip) { c.failures, c.busyUntil = 1, time.Now().Add(3*second) })
		s.work(second, noDeadline)
		s.hang(deadline)
	})
}

func TestBackstopWorksWhileTheBMCHangsAtTheStart(t *testing.T) {
	onServer(t, chips["IPMI"], func(t *testing.T, s *server) {
		began := time.Now()
		s.chips[0].busyUntil = began.Add(25 * second)
		s.start()
		if time.Since(began) > openLimit {
			t.Error("the start has waited for the BMC")
		}
		s.work(10*second, noDeadline)
		s.wantRunning()
		s.hang(time.Now().Add(4 * second))
	})
}

func TestStopAndReloadDisarmBothDevices(t *testing.T) {
	eachChip(t, func(_ *testing.T, s *server) {
		for _, restart := range []bool{true, false} {
			s.start()
			s.work(second, time.Now().Add(8*second))
			s.change(0, func(c *chip) { c.busyUntil = time.Now().Add(second) })
			s.Disarm()
			s.Feed(7 * second)
			s.end(restart)
			time.Sleep(time.Minute)
			s.wantRunning()
		}
		s.start()
		s.hang(time.Now().Add(4 * second))
	})
}

func TestReloadThatKeepsTheDevicesArmed(t *testing.T) {
	eachChip(t, func(_ *testing.T, s *server) {
		reload := func() {
			s.start()
			s.work(second, time.Now().Add(8*second))
			s.HandOver()
			s.end(true)
		}
		reload()
		time.Sleep(7 * second)
		s.wantRunning()
		reload()
		s.hang(time.Now().Add(10 * second))
	})
}

func TestSlowReloadWithNoWayOut(t *testing.T) {
	onServer(t, chip{identity: softdog, expiries: 1, noWayOut: true}, func(_ *testing.T, s *server) {
		s.start()
		s.Disarm()
		s.end(true)
		time.Sleep(8 * second)
		s.wantRunning()
	})
}

func TestRestartDoesNotPostponeTheReset(t *testing.T) {
	for worked := second; worked < 7*second; worked += second {
		t.Run(fmt.Sprint(worked), func(t *testing.T) {
			eachChip(t, func(_ *testing.T, s *server) {
				s.start()
				deadline := time.Now().Add(8 * second)
				s.work(worked, deadline)
				s.end(true)
				time.Sleep(second)
				s.start()
				s.hang(deadline)
			})
		})
	}
}

func TestRestartedDaemonFeedsOnceItHasQuorum(t *testing.T) {
	eachChip(t, func(t *testing.T, s *server) {
		s.start()
		fixed := s.Fixed()
		s.work(5*second, time.Now().Add(8*second))
		s.end(true)
		s.start()
		if s.Armed() || s.Fixed() != fixed {
			t.Errorf("armed is %v, and the shortest timeout %s instead of %s", s.Armed(), s.Fixed(), fixed)
		}
		s.work(time.Minute, noDeadline)
		s.wantRunning()
		s.hang(time.Now().Add(4 * second))
	})
}

func TestDrillTestsOnlyTheConfiguredDevice(t *testing.T) {
	eachChip(t, func(t *testing.T, s *server) {
		s.start()
		if !s.BeginDrill(14 * second)() {
			t.Fatal("the last feed was not written")
		}
		if expiries := time.Duration(s.look(0).expiries); expiries > 0 {
			s.work(expiries*4*second-keepalive, noDeadline)
			s.wantRunning()
			s.hang(time.Now().Add(keepalive))
			return
		}
		s.work(15*second, noDeadline)
		s.wantRunning()
		if info, err := s.Info(); info.Drill != DrillSurvived || !info.Backstop {
			t.Errorf("got %+v, %v", info, err)
		}
	})
}

func TestCancelledDrillFeedsAtOnce(t *testing.T) {
	eachChip(t, func(_ *testing.T, s *server) {
		s.start()
		s.BeginDrill(14 * second)
		s.work(3*second, noDeadline)
		s.EndDrill()()
		time.Sleep(3 * second)
		s.work(time.Minute, noDeadline)
		s.wantRunning()
	})
}

func TestSuccessorDisarmsWhatItDoesNotFeed(t *testing.T) {
	eachChip(t, func(_ *testing.T, s *server) {
		s.start()
		s.work(second, noDeadline)
		s.HandOver()
		inherited := s.HandedOver()
		s.end(true)
		s.options.Relied = false // The backstop is no longer fed.
		s.start()
		s.Disarmer(inherited, s.options.Log)()
		s.work(time.Minute, noDeadline)
		s.wantRunning()

		s.HandOver()
		inherited = s.HandedOver()
		s.end(true)
		s.Disarmer(inherited, s.options.Log)() // No watchdog is configured any more.
		time.Sleep(time.Minute)
		s.wantRunning()
	})
}
