package kernel

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestKillsOnOldKernel kills drbdd 20 times under PostgreSQL on a connected mirror, on the test system's kernel.
// That of Debian 12 is Linux 6.1, which cannot resend FUSE requests.
func TestKillsOnOldKernel(t *testing.T) {
	dir := onTrixie(t)
	drbdd := testkit.Program(t, "drbdd")
	prog := compile(t, dir, "./tests/drbd/crash")
	const setup = `uname -r
		echo 0 >/proc/sys/kernel/randomize_va_space # QEMU can then reuse translated code.
		export TMPDIR=/tmp/disks # On this kernel, a loop device with direct I/O fails on the guest's overlay.
		mkdir -p $TMPDIR
		mount -t tmpfs disks $TMPDIR
		exec "$@"`
	r, err := vm.RunShared(t.Context(), dir, 30*time.Minute, t.Logf, rig.ProgramEnv+"="+drbdd, "DRBD_CRASHES=20",
		"sh", "-ec", setup, "sh", prog, "-test.v", "-test.timeout=29m", "-test.run=^TestKillUnderPgbench$")
	t.Logf("in the machine:\n%s", r.Out)
	if err != nil || r.Code != 0 || !strings.Contains(r.Out, "--- PASS: TestKillUnderPgbench ") {
		t.Errorf("exit code %d, %v", r.Code, err)
	}
}
