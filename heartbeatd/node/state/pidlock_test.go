package state

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

func TestLockOnThePIDFileDoesNotBlockAStart(t *testing.T) {
	for _, how := range []int{syscall.LOCK_SH, syscall.LOCK_EX} {
		path := filepath.Join(t.TempDir(), "heartbeat.pid")
		if err := os.WriteFile(path, []byte("         1\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		reader, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := syscall.Flock(int(reader.Fd()), how); err != nil {
			t.Fatal(err)
		}
		p, other, err := AcquirePID(path, 4682)
		if p == nil {
			t.Fatalf("a reader's lock blocks the start: other %d, %v", other, err)
		}
		if info, err := os.Stat(path + lockSuffix); err != nil || info.Mode() != 0o600 {
			t.Errorf("other users can open the lock file: %v, %v", info, err)
		}
		_, _ = p.Close(), reader.Close()
	}
}

func TestAnotherUsersProcessIsNotTheDaemon(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	path := filepath.Join(t.TempDir(), "heartbeat.pid")
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	if err := writePID(path, cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	if mayHaveWritten(cmd.Process.Pid, path) || !mayHaveWritten(os.Getpid(), path) {
		t.Error("only root's process can be the daemon of root's pid file")
	}
}
