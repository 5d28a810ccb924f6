package machines

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// On reports whether the machine has power.
func (m *Machine) On() bool { return m.pid.Load() != 0 }

// PowerOn boots the machine unless it runs. It does not wait for any service.
func (m *Machine) PowerOn() error {
	m.power.Lock()
	defer m.power.Unlock()
	return m.powerOn()
}

// PowerOff cuts the power. The machine stays off until PowerOn is called or its BMC turns it on.
func (m *Machine) PowerOff() error {
	m.power.Lock()
	defer m.power.Unlock()
	return m.powerOff()
}

func (m *Machine) powerOn() error {
	if m.On() || m.lab.closed.Load() {
		return nil
	}
	if err := m.plugDisks(); err != nil {
		return err
	}
	group, err := newCgroup()
	if err != nil {
		return err
	}
	defer func() { _ = group.Close() }()
	systemd, proceed, err := m.startBootScript(group)
	if err != nil {
		return errors.Join(err, os.Remove(group.Name()))
	}
	defer func() { _ = proceed.Close() }()
	cut, err := startSwitch(systemd.Process.Pid, group.Name())
	if err != nil {
		_ = proceed.Close()
		return errors.Join(err, systemd.Wait(), os.Remove(group.Name()))
	}
	m.cut, m.group = cut, group.Name()
	m.pid.Store(int64(systemd.Process.Pid))
	m.lab.background.Go(func() error { return m.reap(systemd) })
	if m.spec.Volatile && m.spec.VarSize != 0 {
		if m.varDir, err = os.Open(fmt.Sprintf("/proc/%d/root/var", systemd.Process.Pid)); err != nil {
			return err
		}
	}
	for _, segment := range m.segments() {
		if err := m.addInterface(segment); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(proceed)
	return err
}

// powerOff removes the cables first, so that the kernel cannot close the machine's TCP connections.
func (m *Machine) powerOff() error {
	if m.pid.Swap(0) == 0 {
		return nil
	}
	err := errors.Join(m.removeCables(), m.cut())
	if m.spec.Volatile {
		err = errors.Join(err, m.unplugDisks(true))
	}
	return err
}

// reap waits for the end of systemd. If the machine has shut itself down, reap turns it off or reboots it.
func (m *Machine) reap(systemd *exec.Cmd) error {
	_ = systemd.Wait() // systemd always ends by a signal.
	m.power.Lock()
	defer m.power.Unlock()
	if !m.pid.CompareAndSwap(int64(systemd.Process.Pid), 0) {
		return nil
	}
	_ = m.removeCables() // They may have gone with the machine's network namespace.
	err := errors.Join(m.cut(), m.unplugDisks(false))
	// In a PID namespace, reboot(2) ends the first process as if by SIGHUP for a restart.
	if status, _ := systemd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() == syscall.SIGHUP {
		err = errors.Join(err, m.powerOn())
	}
	return err
}
