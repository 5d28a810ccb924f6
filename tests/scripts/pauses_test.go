package scripts

import (
	"os"
	"strings"
	"testing"
)

// recordPauses replaces sleep with a program that also records its calls.
func recordPauses(t *testing.T) {
	t.Helper()
	tool(t, "sleep", `timeout "$1" tail -f /dev/null; exit 0`)
	called()
}

// A stop delays a switchover, so it must not pause for long if its obstacle goes away at once.
func TestDrbddiskStopRetriesSoon(t *testing.T) {
	tool(t, "drbdadm", `case $1 in
role) echo Primary/Secondary;;
secondary) [ -e /run/drbd.probed ] || { : >/run/drbd.probed; exit 11; };;
esac`)
	t.Cleanup(func() { _ = os.Remove("/run/drbd.probed") })
	recordPauses(t)
	run(t, "drbddisk", "r0", "stop").ok(t)
	if got, want := called(), "drbdadm secondary r0\nsleep 0.02\ndrbdadm secondary r0\n"; !strings.HasSuffix(got, want) {
		t.Errorf("the stop called\n%swant it to end with\n%s", got, want)
	}
}

// If grep fails, for example for lack of memory, a stop must not conclude that nothing is mounted.
func TestFilesystemStopWithoutGrep(t *testing.T) {
	dev, dir := disk(t, "x"), t.TempDir()+"/m"
	run(t, "Filesystem", dev, dir, "ext4", "start").ok(t)
	tool(t, "grep", "exit 2")
	run(t, "Filesystem", dev, dir, "ext4", "stop").ok(t)
	if mounted(dir)() {
		t.Error("the stop has succeeded, but the file system is still mounted")
	}
}

func TestFilesystemUnmountsSoonAfterTheSignal(t *testing.T) {
	dev, dir := disk(t, "x"), t.TempDir()+"/m"
	run(t, "Filesystem", dev, dir, "ext4", "start").ok(t)
	work(t, dir)
	recordPauses(t)
	run(t, "Filesystem", dev, dir, "ext4", "stop").ok(t)
	if got := called(); !strings.HasPrefix(got, "sleep 0.01\n") || mounted(dir)() {
		t.Errorf("the stop called\n%swant a first pause of 0.01 s, and the unmount", got)
	}
}
