package watchdog

import (
	"math/bits"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// timer is the hardware. As in the kernel, both a write and an accepted timeout restart it.
type timer struct {
	*Device
	timeout int
	resetAt time.Time
}

// grant returns the timeout that a driver makes of a request, or 0 if it refuses.
type grant func(seconds int) int

func raisesTo(least int) grant { return func(s int) int { return max(s, least) } }

func acceptsOnly(least, most int) grant {
	return func(s int) int {
		if s < least || s > most {
			return 0
		}
		return s
	}
}

var drivers = map[string]struct {
	grant        grant
	preset, need int
}{
	"any timeout":       {raisesTo(1), 60, 2},
	"raises to 2":       {raisesTo(2), 60, 2},
	"raises to 3":       {raisesTo(3), 60, 3},
	"raises to 4":       {raisesTo(4), 60, 4},
	"raises to 7":       {raisesTo(7), 60, 7},
	"refuses below 3":   {acceptsOnly(3, 600), 30, 3},
	"refuses below 6":   {acceptsOnly(6, 600), 30, 6},
	"refuses above 3":   {acceptsOnly(1, 3), 3, 2},
	"refuses all":       {acceptsOnly(0, 0), 4, 4},
	"rounds to 2, 4, 8": {func(s int) int { return 1 << bits.Len(uint(s-1)) }, 64, 2},
}

func eachDriver(t *testing.T, test func(t *testing.T, w *timer)) {
	for name, driver := range drivers {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &timer{timeout: driver.preset}
				fakeDriver(t, func(request uint, seconds int) (int, error) {
					if request == unix.WDIOC_SETTIMEOUT {
						if driver.grant(seconds) == 0 {
							return 0, unix.EINVAL
						}
						w.timeout = driver.grant(seconds)
						w.restart()
					}
					return w.timeout, nil
				})
				w.Device = Open(deviceFile(t), 3*time.Second, new(lines))
				defer w.Disarm()
				usual := w.timeout
				w.Measure()
				if want := time.Duration(driver.need) * time.Second; w.Fixed() != want || w.timeout != usual {
					t.Errorf("measured %v and left %d s, want %v and %d s", w.Fixed(), w.timeout, want, usual)
				}
				test(t, w)
				if w.PetWithin(0); w.timeout != usual {
					t.Errorf("the timeout stays at %d s instead of %d s", w.timeout, usual)
				}
			})
		})
	}
}

func (w *timer) restart() { w.resetAt = time.Now().Add(time.Duration(w.timeout) * time.Second) }

// feed checks what would happen if the daemon hung afterwards.
func (w *timer) feed(t *testing.T, within time.Duration) {
	t.Helper()
	before, _ := os.ReadFile(w.path)
	w.PetWithin(within)
	if after, _ := os.ReadFile(w.path); len(after) > len(before) {
		w.restart()
	}
	if late := time.Until(w.resetAt) - within; late > 0 {
		t.Errorf("a node that hangs %v before its deadline is reset %v after it", within, late)
	}
}

func TestACutOffNodeIsResetAtItsDeadline(t *testing.T) {
	const keepalive = 500 * time.Millisecond
	eachDriver(t, func(t *testing.T, w *timer) {
		for left := 7700 * time.Millisecond; left > 0; left -= keepalive {
			w.feed(t, left)
			if time.Sleep(keepalive); left > time.Second && time.Now().After(w.resetAt) {
				t.Errorf("a working node is reset %v before its deadline", left-keepalive)
			}
		}
	})
}

// Each delayed confirmation moves the deadline a little.
func TestLateConfirmationsDoNotDelayTheReset(t *testing.T) {
	eachDriver(t, func(t *testing.T, w *timer) {
		for left := 7700 * time.Millisecond; left > 0; left -= 300 * time.Millisecond {
			w.feed(t, left)
			time.Sleep(500 * time.Millisecond)
		}
	})
}

func TestARefusalIsStillReportedAfterMeasuring(t *testing.T) {
	eachDriver(t, func(t *testing.T, w *timer) {
		_, refusal := timeoutIoctl(w.fd, unix.WDIOC_SETTIMEOUT, Timeout(3*time.Second))
		if got := w.Unguarded(time.Minute); (got != "") != (refusal != nil) {
			t.Errorf("the driver answers %v, and the report is %q", refusal, got)
		}
	})
}

// Linux restarts the timer when the killed daemon's descriptor is closed.
func TestAKilledDaemonIsResetBeforeThePeerTakesOver(t *testing.T) {
	const keepalive, within = 500 * time.Millisecond, 8 * time.Second
	margin := quorum.Waits(within) - within
	synctest.Test(t, func(t *testing.T) {
		w := &timer{timeout: 60}
		fakeDriver(t, func(request uint, seconds int) (int, error) {
			if request == unix.WDIOC_SETTIMEOUT {
				w.timeout = seconds
				w.restart()
			}
			return w.timeout, nil
		})
		w.Device = Open(deviceFile(t), 3*time.Second, new(lines))
		defer w.Disarm()
		w.identity, w.keepalive = softdog, keepalive
		w.Measure()
		deadline := time.Now().Add(within)
		for ; time.Until(deadline) > keepalive; time.Sleep(keepalive) {
			if !w.resetAt.After(time.Now()) {
				t.Errorf("a working node is reset %v before its deadline", deadline.Sub(w.resetAt))
			}
			w.feed(t, time.Until(deadline))
			if late := w.resetAt.Add(time.Duration(w.timeout) * time.Second).Sub(deadline); late >= margin || late > 0 && time.Until(deadline) >= 2*time.Second {
				t.Errorf("a daemon that hangs %v before its deadline, and is killed, is reset up to %v late", time.Until(deadline), late)
			}
		}
	})
}
