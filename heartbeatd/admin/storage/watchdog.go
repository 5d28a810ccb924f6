package storage

import "time"

// Watchdog describes a node's watchdog device. A time is 0 if the driver does not report it.
type Watchdog struct {
	Missing bool
	Holder  string        // This program has the device open, and is not heartbeatd.
	Least   time.Duration // The driver accepts no shorter timeout.
	Running time.Duration // The device is armed with this timeout.
}

// Obstacle returns why heartbeatd could not open the device, and the remedy. Both are empty if it could.
func (w Watchdog) Obstacle(device string) (problem, remedy string) {
	switch {
	case w.Missing:
		return device + " is missing", `load the driver of the host's watchdog, or run "modprobe softdog"; heartbeat.service loads softdog at each boot`
	case w.Holder == "systemd":
		return device + " is in use by systemd", `remove RuntimeWatchdogSec from /etc/systemd/system.conf and its drop-ins, and run "systemctl daemon-reexec"`
	case w.Holder != "":
		return device + " is in use by " + w.Holder, "stop and disable that program, because only one can open a watchdog"
	}
	return "", ""
}
