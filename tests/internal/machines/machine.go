package machines

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
)

// Machine is a server that systemd boots in namespaces and a cgroup of its own. It shares the host's kernel.
// After its first boot, its methods may be called concurrently.
type Machine struct {
	spec   Spec
	lab    *Lab
	number int // from 1
	dir    string
	disks  map[string]rig.Disk // by their names in /dev

	startBMC func()       // It is nil if the machine has no BMC.
	model    atomic.Int64 // Each newer model has another address for its BMC.

	data    *rig.CrashDisk // /dev/sdb, or nil
	system  *rig.CrashDisk // the disk of /var if it can fail, or nil
	closers []io.Closer    // these disks and their files

	pid      atomic.Int64 // of its systemd, or 0 without power
	paused   atomic.Bool
	bmcDelay atomic.Int64 // a time.Duration

	power   sync.Mutex // guards the fields below, and the machine's cables
	pulled  [ManagementNet + 1]bool
	loops   string       // "NAME:MINOR" of each plugged disk, for the boot script
	group   string       // the cgroup of the running machine
	varDir  *os.File     // keeps /var of a volatile machine mounted until the power is cut
	cut     func() error // cuts the power of the running machine
	detach  func()       // ends the console and the watchdog of the running machine
	console *os.File     // the test's end of /dev/console
	resets  []Reset
}

const (
	commandTimeout = time.Minute
	bootTimeout    = 5 * time.Minute
)

var errNoPower = errors.New("no power")

// Name returns the host name.
func (m *Machine) Name() string { return m.spec.Name }

// Path returns the host's path of a file on the machine's root file system, which is accessible even without power.
// That file system does not include /usr, /run, /tmp, or /var if that is a disk.
func (m *Machine) Path(name string) string { return filepath.Join(m.dir, "root", name) }

// Try runs a command as root for at most a minute, and returns its trimmed output.
func (m *Machine) Try(args ...string) (string, error) {
	pid := m.pid.Load()
	if pid == 0 {
		return "", errNoPower
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"-t", fmt.Sprint(pid), "-m", "-u", "-i", "-n", "-p", "-C", "-r", "-w", "--"}, args...)...)
	cmd.Env = Environment()
	out, err := runNsenter(cmd)
	return string(bytes.TrimSpace(out)), err
}

// runNsenter returns the combined output. At the end of a shutdown, systemd stops all processes for a moment, and nsenter
// then stops itself. Without SIGCONT it would never reap its child, which keeps the machine from ending.
func runNsenter(cmd *exec.Cmd) ([]byte, error) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.WaitDelay = time.Second // Only nsenter is killed at the timeout, and its child holds the pipe.
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for {
		select {
		case err := <-done:
			return out.Bytes(), err
		case <-time.After(time.Second):
			_ = cmd.Process.Signal(syscall.SIGCONT)
		}
	}
}

// Runs reports whether the machine has power, and a process with that text in its command line. It starts no process.
func (m *Machine) Runs(text string) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root/proc/[0-9]*/cmdline", m.pid.Load()))
	return slices.ContainsFunc(files, func(file string) bool {
		line, _ := os.ReadFile(file)
		return bytes.Contains(line, []byte(text))
	})
}

// Must is like Try, but ends the test if the command fails.
func (m *Machine) Must(t testing.TB, args ...string) string {
	t.Helper()
	out, err := m.Try(args...)
	if err != nil {
		t.Fatalf("journal:\n%s\n%s: %v: %v\n%s", m.Journal("--lines=60"), m.Name(), args, err, out)
	}
	return out
}

// Await repeats a command until its output contains the text. It ends the test after a minute.
func (m *Machine) Await(t testing.TB, text string, args ...string) {
	t.Helper()
	m.await(t, commandTimeout, text, args...)
}

// AwaitBoot waits until systemd has started all enabled units. Before that, systemd empties /tmp and
// creates directories in /run, which would disturb the commands of a test.
func (m *Machine) AwaitBoot(t testing.TB) {
	t.Helper()
	m.await(t, bootTimeout, "boot finished", "sh", "-c", "case $(systemctl is-system-running) in running | degraded) echo boot finished ;; *) systemctl list-jobs ;; esac")
}

func (m *Machine) await(t testing.TB, timeout time.Duration, text string, args ...string) {
	t.Helper()
	var out string
	if err := testkit.Wait(timeout, fmt.Sprintf("%v prints %q on %s", args, text, m.Name()), func() bool {
		out, _ = m.Try(args...)
		return strings.Contains(out, text)
	}); err != nil {
		t.Fatalf("journal:\n%s\n%v; the last output was:\n%s", m.Journal("--lines=60"), err, out)
	}
}

// Journal returns what the machine has logged, whether it runs or not. The arguments are options of journalctl.
func (m *Machine) Journal(args ...string) string {
	args = append([]string{"--directory", m.Path("/journal"), "--utc", "--output=short-precise"}, args...)
	out, _ := exec.CommandContext(context.Background(), "journalctl", args...).CombinedOutput()
	return string(out)
}
