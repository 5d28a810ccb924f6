package watchdog

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/hlog"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type lines []string

func (l *lines) Log(level hlog.Level, text string) { *l = append(*l, level.String()+": "+text) }

func TestTimeoutIsRoundedUp(t *testing.T) {
	for d, want := range map[time.Duration]int{
		30 * time.Second:        31, // 30.010 s
		3 * time.Second:         4,
		990 * time.Millisecond:  1,
		991 * time.Millisecond:  2,
		200 * time.Millisecond:  1,
		0:                       1,
		2995 * time.Millisecond: 4,
	} {
		if got := Timeout(d); got != want {
			t.Errorf("deadtime %v: %d s, want %d", d, got, want)
		}
	}
}

// A FIFO plays the device: what was written can be read, WDIOC_SETTIMEOUT fails.
func TestLifeOfADevice(t *testing.T) {
	path := filepath.Join(t.TempDir(), "watchdog")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var log lines
	d := Open(path, 3*time.Second, &log)
	if !d.Armed() {
		t.Fatalf("not armed: %q", log)
	}
	for range 3 {
		d.Pet()
	}
	d.Disarm()
	d.Disarm()
	d.Pet()
	buf := make([]byte, 100)
	n, err := r.Read(buf)
	if err != nil || string(buf[:n]) != "\x00\x00\x00V" {
		t.Errorf("the device got %q %v, want three NUL bytes and V", buf[:n], err)
	}
	want := lines{"info: Using watchdog device: " + path,
		"ERROR: WDIOC_SETTIMEOUT: Failed to set watchdog timer to 4 seconds.",
		"info: Successful watchdog 'V' write", "info: Successful watchdog close"}
	if !reflect.DeepEqual(log, want) {
		t.Errorf("log:\n%q\nwant\n%q", log, want)
	}
}

// A driver with nowayout: the device is fed during the stop, never told that it is over, and left with
// a word about what will happen.
func TestNoWayOut(t *testing.T) {
	dir := t.TempDir()
	sysfs = dir
	t.Cleanup(func() { sysfs = "/sys" })
	path := filepath.Join(dir, "watchdog")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	class := filepath.Join(dir, "class/watchdog/watchdog0")
	if err := os.MkdirAll(class, 0o755); err != nil {
		t.Fatal(err)
	}
	r, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	for value, want := range map[string]string{"1\n": "\x00\x00\x00", "0\n": "\x00V"} {
		if err := os.WriteFile(filepath.Join(class, "nowayout"), []byte(value), 0o644); err != nil {
			t.Fatal(err)
		}
		var log lines
		d := Open(path, 3*time.Second, &log)
		d.Pet()
		d.Disarm()
		d.Pet() // resources are being released
		d.Leave()
		buf := make([]byte, 100)
		n, err := r.Read(buf)
		if err != nil || string(buf[:n]) != want || d.Armed() {
			t.Errorf("nowayout %q: the device got %q %v, want %q", value, buf[:n], err, want)
		}
		said := strings.Contains(strings.Join(log, "\n"), "CRIT: The watchdog "+path+" cannot be disarmed (nowayout): this machine resets in a short time, unless heartbeat is started again by then")
		if said != (value == "1\n") {
			t.Errorf("nowayout %q: log %q", value, log)
		}
	}
}

func TestFailures(t *testing.T) {
	var log lines
	none := Open("/nonexistent/watchdog", time.Second, &log)
	none.Pet()
	none.Disarm()
	if none.Armed() || fmt.Sprint(log) != "[ERROR: Cannot open watchdog device: /nonexistent/watchdog]" {
		t.Errorf("missing device: armed %v, %q", none.Armed(), log)
	}

	log = nil
	full := Open("/dev/full", time.Second, &log)
	log = nil
	full.Pet()
	full.Pet()
	if !full.Armed() || fmt.Sprint(log) != "[CRIT: Watchdog write failure: /dev/full: no space left on device; heartbeat keeps trying]" {
		t.Errorf("device that refuses: armed %v, %q, want open and one line", full.Armed(), log)
	}

	full = Open("/dev/full", time.Second, &log)
	log = nil
	full.Disarm()
	if fmt.Sprint(log) != "[CRIT: Watchdog write magic character failure: closing /dev/full! info: Successful watchdog close]" {
		t.Errorf("V refused: %q", log)
	}
}

func TestTimeoutFollowsTheTimeThatIsLeft(t *testing.T) {
	path := filepath.Join(t.TempDir(), "watchdog")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var set []int
	fakeDriver(t, func(_ uint, seconds int) (int, error) {
		set = append(set, seconds)
		return seconds, nil
	})
	d := Open(path, 3*time.Second, new(lines))
	for _, ms := range []time.Duration{0, 9000, 3900, 3100, 1000, 900, 0} {
		d.PetWithin(ms * time.Millisecond)
	}
	d.Disarm()
	if want := []int{4, 3, 1, 4}; !reflect.DeepEqual(set, want) {
		t.Errorf("timeouts %v, want %v", set, want)
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != strings.Repeat("\x00", 6)+"V" {
		t.Errorf("written: %q, %v; want nothing in the last second", got, err)
	}
}
