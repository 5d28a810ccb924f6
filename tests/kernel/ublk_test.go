package kernel

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestUblk runs the tests of ublk devices (drbdd/blockdev/ublk) on the kernel of Debian 13, which has ublk: what holds for
// every front end, and kill -9 of the server under fio and below a mounted file system.
func TestUblk(t *testing.T) {
	dir := onTrixie(t)
	prog := compile(t, dir, "./drbdd/blockdev/ublk")
	runOnTrixie(t, dir, []string{"TestFrontEnd", "TestKilledUnderFio", "TestFileSystemOutlivesServers", "TestUsers", "TestCloseNeedsNoBackend", "TestGiveUpByKernelName", "TestGiveUpZombie", "TestNVMeTarget"}, "TMPDIR=/run", prog, "-test.v", "-test.timeout=14m")
}

// TestUblkPair has a pair of drbdd on such devices there: the Primary's is killed under fio.
func TestUblkPair(t *testing.T) {
	dir := onTrixie(t)
	drbdd := testkit.Program(t, "drbdd")
	prog := compile(t, dir, "./tests/drbd/crash")
	runOnTrixie(t, dir, []string{"TestKillPrimary"}, rig.ProgramEnv+"="+drbdd, rig.UblkEnv+"=1", "DRBD_CRASHES=3",
		prog, "-test.v", "-test.timeout=8m", "-test.run=^TestKillPrimary$")
}

// TestUblkHangingDisk gives up a hanging disk below a ublk device, whose tags get new buffers then.
func TestUblkHangingDisk(t *testing.T) {
	dir := onTrixie(t)
	drbdd := testkit.Program(t, "drbdd")
	prog := compile(t, dir, "./tests/drbd/e2e")
	runOnTrixie(t, dir, []string{"TestAbandonedReadGetsThePeersData", "TestAbandonedWriteKeepsItsData"}, rig.ProgramEnv+"="+drbdd, rig.UblkEnv+"=1",
		prog, "-test.v", "-test.timeout=8m", "-test.parallel=1", "-test.run=^TestAbandoned")
}

// onTrixie is a directory for a machine with the kernel of Debian 13.
func onTrixie(t *testing.T) string {
	t.Helper()
	if os.Getenv("INTEROP_KERNEL") != "1" {
		t.Skip("needs a virtual machine; make interop-kernel runs it")
	}
	if why := vm.MissingShared(); why != "" {
		t.Skip(why)
	}
	return t.TempDir()
}

// compile has the go command make a program of a package, its last argument.
func compile(t *testing.T, dir, pkg string) (program string) {
	t.Helper()
	program = filepath.Join(dir, filepath.Base(pkg)+".test")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", program, pkg)
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, out)
	}
	return program
}

// runOnTrixie runs a program of tests, some of which have to pass and not to be skipped.
func runOnTrixie(t *testing.T, dir string, pass []string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	release := os.Getenv("INTEROP_KERNEL_RELEASE")
	if release == "" {
		release = vm.Trixie
	}
	r, err := vm.RunSharedOn(ctx, release, dir, 15*time.Minute, t.Logf, args...)
	t.Logf("in the machine:\n%s", r.Out)
	if err != nil || r.Code != 0 {
		t.Errorf("exit code %d, %v", r.Code, err)
	}
	// CI's check of skips cannot see into the machine. Only growing may be skipped: it needs Linux 6.16.
	for line := range strings.Lines(r.Out) {
		if strings.Contains(line, "--- SKIP: ") && !strings.Contains(line, "/grow ") {
			t.Errorf("in the machine: %s", strings.TrimSpace(line))
		}
	}
	for _, name := range pass {
		if !strings.Contains(r.Out, "--- PASS: "+name+" ") {
			t.Errorf("%s did not pass there", name)
		}
	}
}
