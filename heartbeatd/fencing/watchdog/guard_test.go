package watchdog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func fakeDriver(t *testing.T, ioctl func(request uint, seconds int) (int, error)) {
	saved := timeoutIoctl
	t.Cleanup(func() { timeoutIoctl = saved })
	timeoutIoctl = func(_ int, request uint, seconds int) (int, error) {
		if request == unix.WDIOC_SETPRETIMEOUT {
			return 0, unix.EOPNOTSUPP
		}
		return ioctl(request, seconds)
	}
}

// fixedAt is a driver that refuses every timeout.
func fixedAt(timeout int) func(uint, int) (int, error) {
	return func(request uint, _ int) (int, error) {
		if request == unix.WDIOC_GETTIMEOUT && timeout > 0 {
			return timeout, nil
		}
		return 0, unix.EINVAL
	}
}

// between is a driver that moves a timeout into its range.
func between(least, most int) func(uint, int) (int, error) {
	return func(_ uint, seconds int) (int, error) { return min(max(seconds, least), most), nil }
}

func deviceFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "watchdog")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheDriversOwnTimeoutCounts(t *testing.T) {
	for want, driver := range map[string]func(uint, int) (int, error){
		"": between(10, 60),
		"the watchdog needs 60 s, but only 23 s are allowed":  between(60, 600),
		"the watchdog needs 120 s, but only 23 s are allowed": fixedAt(120),
		"the watchdog refused its timeout and keeps 15 s":     fixedAt(15),
		"the watchdog refused its timeout and reports none":   fixedAt(0),
		"the watchdog does not report its timeout":            between(0, 0),
	} {
		fakeDriver(t, driver)
		d := Open(deviceFile(t), 3*time.Second, new(lines))
		d.Disarm()
		if got := d.Unguarded(23 * time.Second); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailedWriteIsReported(t *testing.T) {
	fakeDriver(t, between(1, 60))
	d := Open("/dev/full", 3*time.Second, new(lines))
	d.Pet()
	if got := d.Unguarded(time.Minute); got != writesFail {
		t.Errorf("got %q", got)
	}
}

func TestLeaveAnnouncesTheDriversTimeout(t *testing.T) {
	fakeDriver(t, between(1, 120))
	var log lines
	d := Open(deviceFile(t), 3*time.Second, &log)
	d.noWayOut = true
	d.Disarm()
	d.Leave()
	if last := log[len(log)-1]; !strings.Contains(last, "resets in 2m0s") {
		t.Errorf("got %q", last)
	}
}

// A driver that takes no less than 10 s must not be fed in the last 10 s before the deadline, but always while it moves.
func TestASlowDriverIsNotFedPastTheDeadline(t *testing.T) {
	fakeDriver(t, between(10, 60))
	path := deviceFile(t)
	synctest.Test(t, func(t *testing.T) {
		d := Open(path, 3*time.Second, new(lines))
		defer d.Disarm()
		pets := func() int {
			b, _ := os.ReadFile(path)
			return len(b)
		}
		for range 20 {
			d.PetWithin(8 * time.Second)
			time.Sleep(time.Second)
		}
		if pets() != 20 {
			t.Fatalf("a node whose deadline moves fed its watchdog %d times of 20", pets())
		}
		for left := 23; left > 0; left-- {
			d.PetWithin(time.Duration(left) * time.Second)
			time.Sleep(time.Second)
		}
		if got := pets() - 20; got != 14 {
			t.Errorf("fed %d times, want 14: from 23 s to 10 s before the deadline", got)
		}
	})
}
