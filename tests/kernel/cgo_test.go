package kernel

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestCgoBuild checks that all threads of a drbdd that was built with cgo have PR_SET_IO_FLUSHER. Containers often
// lack the capability for that, so the test runs itself in a virtual machine.
func TestCgoBuild(t *testing.T) {
	const programEnv = "CGO_DRBDD"
	program := os.Getenv(programEnv)
	if program == "" {
		dir := onTrixie(t)
		program = filepath.Join(dir, "drbdd")
		build := exec.Command("go", "build", "-o", program, "example.org/classicha.git/drbdd")
		build.Env = append(os.Environ(), "CGO_ENABLED=1")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		runSelfInGuest(t, dir, programEnv+"="+program)
		return
	}
	if threads, _ := flusher.Exposed(os.Getpid()); len(threads) == 0 {
		t.Fatal("drbdd would inherit PR_SET_IO_FLUSHER from the test")
	}
	dir := t.TempDir()
	daemon := exec.Command(program, "--run-dir="+dir, "--socket="+dir+"/control", "--logfacility=none")
	daemon.Env, daemon.Stderr = []string{"HA_EMERGENCY=log"}, os.Stderr
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = daemon.Process.Kill()
		_ = daemon.Wait()
	}()
	testkit.Eventually(t, "drbdd listens", func() bool {
		_, err := os.Stat(dir + "/control")
		return err == nil
	})
	if threads, err := flusher.Exposed(daemon.Process.Pid); err != nil || len(threads) > 0 {
		t.Errorf("the threads %v lack PR_SET_IO_FLUSHER (%v)", threads, err)
	}
	if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", daemon.Process.Pid)); string(name) != "drbdd\n" {
		t.Errorf("the process name is %q, want drbdd", name)
	}
}
