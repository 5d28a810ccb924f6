package daemon

import (
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"example.org/classicha.git/internal/sdnotify"
	"example.org/classicha.git/internal/wording"
)

// This file tells the service manager how the daemon is (Type=notify).
// Without one (no NOTIFY_SOCKET) everything does nothing.

// serviceManager speaks to systemd. The zero value is ready; it belongs to one
// goroutine. Errors are not reported: a service manager that is gone is no
// reason to do anything.
type serviceManager struct {
	last  string
	every time.Duration
	next  time.Time
	known bool
}

// Ready says that the start is complete. It is the only method that waits for a busy systemd.
func (m *serviceManager) Ready() { _, _ = daemon.SdNotify(false, daemon.SdNotifyReady) }

// Status sets the line that `systemctl status` shows; the same line again is not sent.
func (m *serviceManager) Status(line string) {
	if line != m.last && notifyManager("STATUS="+wording.OneLine(line)) {
		m.last = line
	}
}

// Reloading says that configuration is read again; Ready ends it.
func (m *serviceManager) Reloading() { notifyManager(daemon.SdNotifyReloading) }

// Stopping says that a graceful stop has begun.
func (m *serviceManager) Stopping() { notifyManager(daemon.SdNotifyStopping) }

// Alive feeds the service manager's watchdog (WatchdogSec=) at half of its
// interval; call it whenever the loop goes round.
func (m *serviceManager) Alive(now time.Time) {
	if !m.known {
		m.known = true
		if d, err := daemon.SdWatchdogEnabled(false); err == nil && d > 0 {
			m.every = d / 2
		}
	}
	if m.every > 0 && !now.Before(m.next) {
		m.next = now.Add(m.every)
		notifyManager(daemon.SdNotifyWatchdog)
	}
}

func notifyManager(state string) bool { return sdnotify.FromEnv().Send(state) }
