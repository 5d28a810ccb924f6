package machines

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"golang.org/x/sys/unix"
)

// emergencyLine matches what a daemon logs in place of a reboot, in the form in which journald writes it to the console.
var emergencyLine = regexp.MustCompile(`\[ *\d+\.\d+\] \S+: .*HA_EMERGENCY=log, nothing is done`)

// Console returns everything that the machine has written to /dev/console, in all its boots.
func (m *Machine) Console() string {
	text, _ := os.ReadFile(m.consolePath()) // The file does not exist before the first boot.
	return string(text)
}

// Type enters a line at the machine's console.
func (m *Machine) Type(line string) error {
	m.power.Lock()
	defer m.power.Unlock()
	if !m.On() {
		return errNoPower
	}
	if err := m.console.SetWriteDeadline(time.Now().Add(time.Second)); err != nil {
		return err
	}
	_, err := m.console.WriteString(line + "\r")
	return err
}

func (m *Machine) consolePath() string { return filepath.Join(m.dir, "console") }

func (m *Machine) openConsoleLog() (*os.File, error) {
	return os.OpenFile(m.consolePath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// attachConsole creates /dev/console, and records its output until ctx ends. The caller holds m.power.
func (m *Machine) attachConsole(ctx context.Context, pid int) error {
	master, slave, err := newTerminal(pid, "console")
	if err != nil {
		return err
	}
	console := os.NewFile(uintptr(master), "console")
	m.console = console
	// The slave stays open, because reading the master fails while nobody has the slave open.
	context.AfterFunc(ctx, func() { _, _ = console.Close(), unix.Close(slave) })
	log, err := m.openConsoleLog()
	if err != nil {
		return err
	}
	m.lab.background.Go(func() error {
		defer func() { _ = log.Close() }()
		for lines := bufio.NewReader(io.TeeReader(console, log)); ; {
			switch line, err := lines.ReadString('\n'); {
			case ctx.Err() != nil:
				return nil
			case err != nil:
				return fmt.Errorf("record the console of %s: %w", m.Name(), err)
			case emergencyLine.MatchString(line):
				return m.reset(pid, Emergency)
			}
		}
	})
	return nil
}

// newTerminal creates a pseudo-terminal in the machine whose first process is pid, and links /dev/NAME to it.
// It returns both ends as non-blocking descriptors.
func newTerminal(pid int, name string) (master, slave int, err error) {
	const flags = unix.O_RDWR | unix.O_NOCTTY | unix.O_NONBLOCK | unix.O_CLOEXEC
	dev := fmt.Sprintf("/proc/%d/root/dev/", pid)
	if master, err = unix.Open(dev+"pts/ptmx", flags, 0); err != nil {
		return 0, 0, fmt.Errorf("open a terminal for /dev/%s: %w", name, err)
	}
	number, err := unix.IoctlGetUint32(master, unix.TIOCGPTN)
	target := fmt.Sprint("pts/", number)
	if err = errors.Join(err, unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0), os.Symlink(target, dev+name)); err == nil {
		slave, err = unix.Open(dev+target, flags, 0)
	}
	if err != nil {
		return 0, 0, errors.Join(fmt.Errorf("create /dev/%s: %w", name, err), unix.Close(master))
	}
	return master, slave, nil
}
