package rt

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

// A program that cannot be read yet, as on a disk that hangs: a write lease on its file holds whoever
// wants to execute it in the kernel. The others go on, as heartbeats must.
func TestOthersRunWhileAProgramIsRead(t *testing.T) {
	was := runtime.GOMAXPROCS(0)
	percent, limit := debug.SetGCPercent(100), debug.SetMemoryLimit(-1)
	t.Cleanup(func() {
		turns.alone = false
		runtime.GOMAXPROCS(was)
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	})
	LimitGC()
	TakeTurns()
	path := filepath.Join(t.TempDir(), "sleep")
	program, err := os.ReadFile("/bin/sleep")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, program, 0o755); err != nil {
		t.Fatal(err)
	}
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(fd) }()
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skipf("no leases here: %v", err)
	}
	started := make(chan error, 1)
	cmd := exec.Command(path, "60")
	go func() { started <- Starter{}.Start(cmd) }()
	// The kernel says when somebody waits for the lease: it wants it down then.
	var garbage []byte
	testkit.Eventually(t, "a process opens the program", func() bool {
		lease, _ := unix.FcntlInt(uintptr(fd), unix.F_GETLEASE, 0)
		return lease != unix.F_WRLCK
	})
	for range 100 { // work goes on, and leaves enough behind for the collector
		garbage = make([]byte, 1<<20)
		time.Sleep(time.Millisecond)
	}
	runtime.KeepAlive(garbage)
	if executed(path) {
		t.Error("nothing ran until the kernel had lost its patience and read the program")
	}
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_UNLCK); err != nil {
		t.Error(err)
	}
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if n := runtime.GOMAXPROCS(0); n != 1 {
		t.Errorf("%d threads run Go code after the start, want 1", n)
	}
}

// executed: some process runs the program of that path.
func executed(path string) bool {
	links, _ := filepath.Glob("/proc/[0-9]*/exe")
	for _, l := range links {
		if to, err := os.Readlink(l); err == nil && to == path {
			return true
		}
	}
	return false
}
