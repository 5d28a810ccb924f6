package machines

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Cause says why the cluster took a machine down.
type Cause string

// The causes of a Reset.
const (
	Fenced    Cause = "fenced"    // The BMC cut the power.
	Watchdog  Cause = "watchdog"  // The timer of /dev/watchdog expired.
	Emergency Cause = "emergency" // A daemon requested an emergency reboot.
)

// Reset records that a running machine was taken down. PowerOff and an orderly reboot are not recorded.
type Reset struct {
	Time  time.Time
	Cause Cause
}

// Resets returns the machine's resets, oldest first.
func (m *Machine) Resets() []Reset {
	m.power.Lock()
	defer m.power.Unlock()
	return slices.Clone(m.resets)
}

// Reset cuts the power of a running machine and records the cause.
// The machine boots again unless it was fenced, in which case the fence agent decides.
func (m *Machine) Reset(cause Cause) error {
	m.power.Lock()
	defer m.power.Unlock()
	return m.resetLocked(cause)
}

// reset is Reset for the devices of one boot, whose systemd has that PID. It does nothing to a later boot.
func (m *Machine) reset(pid int, cause Cause) error {
	m.power.Lock()
	defer m.power.Unlock()
	if m.pid.Load() != int64(pid) {
		return nil
	}
	return m.resetLocked(cause)
}

func (m *Machine) resetLocked(cause Cause) error {
	if !m.On() {
		return nil
	}
	now := time.Now()
	m.resets = append(m.resets, Reset{now, cause})
	if err := m.powerOff(); err != nil {
		return err
	}
	log, err := m.openConsoleLog()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(log, "\n--- reset at %s UTC: %s ---\n", now.UTC().Format(time.TimeOnly), cause)
	if err = errors.Join(err, log.Close()); err != nil || cause == Fenced {
		return err
	}
	return m.powerOn()
}
