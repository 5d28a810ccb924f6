package freezer

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

func newCgroup(t *testing.T) string {
	testkit.NeedRoot(t)
	for _, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"} {
		if _, err := os.Stat(root + "/cgroup.controllers"); err != nil {
			continue
		}
		if dir, err := os.MkdirTemp(root, "freezer-test"); err == nil {
			t.Cleanup(func() { _ = os.Remove(dir) })
			return dir
		}
	}
	t.Skip("this needs a writable cgroup v2")
	return ""
}

// spawn creates a process as systemd 257 does: directly in the cgroup, and with a wait for its exec.
func spawn(t *testing.T, cgroup string) int {
	dir, err := os.Open(cgroup)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = dir.Close() }()
	cmd := exec.CommandContext(t.Context(), "sleep", "60")
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	if err := cmd.Start(); err != nil {
		t.Skipf("this needs CLONE_INTO_CGROUP: %v", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd.Process.Pid
}

func TestCommandInAFrozenCgroupDoesNotHangSystemd(t *testing.T) {
	if cgroup := os.Getenv("SPAWN_IN"); cgroup != "" {
		spawn(t, cgroup)
		return
	}
	cgroup := newCgroup(t)
	service, targets := spawn(t, cgroup), []Target{Target(cgroup)}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	systemd := exec.CommandContext(ctx, os.Args[0], "-test.run="+t.Name())
	systemd.Env = append(os.Environ(), "SPAWN_IN="+cgroup)
	if err := errors.Join(Ledger("").Freeze(targets[0]), systemd.Start()); err != nil {
		t.Fatal(err)
	}
	if err := testkit.Wait(10*time.Second, "the frozen command", func() bool { return len(targets[0].Processes()) == 2 }); err != nil {
		t.Error(err)
	}
	release := Host{Systemd: systemd.Process.Pid}.Hold(ctx, targets, func(string) {})
	err := systemd.Wait()
	release()
	if err != nil || !alive(service) || targets[0].thawed() {
		t.Errorf("systemd: %v; the service is alive: %t, thawed: %t", err, alive(service), targets[0].thawed())
	}
	_ = Ledger("").Thaw(targets)
}
