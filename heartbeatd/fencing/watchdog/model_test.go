package watchdog

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/internal/hlog"

	"golang.org/x/sys/unix"
)

// chip is a driver with its hardware. As in Linux, an open, a write, an accepted timeout and a close without V all restart
// its timer.
type chip struct {
	identity   string
	least      int // It refuses a shorter timeout.
	expiries   int // It resets after this many timeouts, or never if that is 0.
	pretimeout int // It panics this long before a timeout that is longer.
	noWayOut   bool

	failures  int       // This many calls fail, as with a busy BMC.
	busyUntil time.Time // Calls block until then.

	timeout int
	magic   bool
	timer   *time.Timer
}

var chips = map[string]chip{
	"i6300esb":               {identity: "i6300ESB timer", expiries: 1},
	"softdog":                {identity: softdog, expiries: 1},
	"iTCO":                   {identity: itco, least: 3, expiries: 2},
	"iTCO that cannot reset": {identity: itco, least: 3},
	"IPMI":                   {identity: ipmi, expiries: 1},
	"hpwdt":                  {identity: "HPE iLO2+ HW Watchdog Timer", expiries: 1, pretimeout: 9},
}

// server is a machine in a synctest bubble. A file descriptor is an index into its chips.
type server struct {
	*Feeder
	t       *testing.T
	options Options

	mu      sync.Mutex
	chips   []*chip
	resetAt time.Time
}

func replace[T any](t *testing.T, variable *T, value T) {
	saved := *variable
	t.Cleanup(func() { *variable = saved })
	*variable = value
}

func onServer(t *testing.T, c chip, test func(t *testing.T, s *server)) {
	synctest.Test(t, func(t *testing.T) {
		s, boot := &server{t: t}, time.Now()
		replace(t, &sysfs, t.TempDir())
		replace(t, &sinceBoot, func() time.Duration { return time.Since(boot) })
		replace(t, &openDevice, s.open)
		replace(t, &writeDevice, s.write)
		replace(t, &closeDevice, s.close)
		replace(t, &timeoutIoctl, s.ioctl)
		replace(t, &identify, func(fd int) string { return s.look(fd).identity })
		s.add(c)
		s.options = Options{Path: "/dev/watchdog0", Deadtime: 3 * time.Second, Log: s, Relied: true, DeadlineFile: sysfs + "/deadline",
			LoadSoftdog: func() { s.add(chips["softdog"]) }}
		defer func() { s.Close(true) }()
		test(t, s)
	})
}

func (s *server) Log(_ hlog.Level, text string) { s.t.Log(text) }

func (s *server) add(c chip) {
	s.mu.Lock()
	defer s.mu.Unlock()
	dir := filepath.Join(sysfs, fmt.Sprint("class/watchdog/watchdog", len(s.chips)))
	files := map[string]string{"identity": c.identity}
	if c.noWayOut {
		files["nowayout"] = "1"
	}
	for name, text := range files {
		_ = os.MkdirAll(dir, 0o755)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o644); err != nil {
			s.t.Error(err)
		}
	}
	c.timeout, c.timer = 30, time.AfterFunc(time.Hour, s.reset)
	s.chips = append(s.chips, &c)
}

func (s *server) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resetAt.IsZero() {
		s.resetAt = time.Now()
	}
}

func (s *server) change(fd int, f func(c *chip)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(s.chips[fd])
}

func (s *server) look(fd int) (state chip) {
	s.change(fd, func(c *chip) { state = *c })
	return state
}

func (c *chip) restart() {
	if c.timeout <= c.pretimeout {
		c.pretimeout = 0
	}
	if c.expiries > 0 {
		c.timer.Reset(time.Duration(c.timeout*c.expiries-c.pretimeout) * time.Second)
	}
}

// command is a call that reaches the hardware.
func (s *server) command(fd int, f func(c *chip)) (err error) {
	time.Sleep(time.Until(s.look(fd).busyUntil))
	s.change(fd, func(c *chip) {
		if c.failures > 0 {
			c.failures, err = c.failures-1, unix.EINVAL
			return
		}
		f(c)
		c.restart()
	})
	return err
}

func (s *server) open(path string, _ int, _ uint32) (int, error) {
	fd := slices.Index([]string{"/dev/watchdog0", "/dev/watchdog1"}, path)
	s.change(fd, (*chip).restart)
	return fd, nil
}

func (s *server) write(fd int, data []byte) (int, error) {
	s.change(fd, func(c *chip) { c.magic = data[0] == 'V' })
	return 1, s.command(fd, func(*chip) {})
}

func (s *server) close(fd int) error {
	s.change(fd, func(c *chip) {
		c.restart()
		if c.magic && !c.noWayOut {
			c.timer.Stop()
		}
	})
	return nil
}

func (s *server) ioctl(fd int, request uint, seconds int) (int, error) {
	switch c := s.look(fd); {
	case request == unix.WDIOC_GETTIMEOUT:
		return c.timeout, nil
	case request == unix.WDIOC_SETPRETIMEOUT:
		return seconds, s.command(fd, func(c *chip) { c.pretimeout = seconds })
	case seconds < c.least:
		return 0, unix.EINVAL
	}
	return seconds, s.command(fd, func(c *chip) { c.timeout = seconds })
}

const keepalive = 500 * time.Millisecond

func (s *server) start() { s.Feeder = Start(s.options) }

// end ends the daemon, or executes it again.
func (s *server) end(restart bool) {
	s.Close(restart)
	s.Feeder = nil
}

// work runs the daemon's loop for d. A zero deadline means that there is none.
func (s *server) work(d time.Duration, deadline time.Time) {
	for range d / keepalive {
		before := time.Now()
		s.Feed(max(time.Until(deadline), 0))
		if time.Since(before) > 0 {
			s.t.Error("Feed has blocked the loop")
		}
		time.Sleep(keepalive)
	}
}

func (s *server) wantRunning() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.resetAt.IsZero() {
		s.t.Errorf("the machine was reset %s ago", time.Since(s.resetAt))
	}
}

// hang does nothing until the machine must have been reset.
func (s *server) hang(deadline time.Time) {
	s.t.Helper()
	time.Sleep(time.Until(deadline) + time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resetAt.IsZero() {
		s.t.Error("the machine was not reset by its deadline")
	}
}
