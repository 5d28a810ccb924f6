package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/sickfs"
)

const (
	procFile  = "/run/drbd/proc"
	stateFile = "/run/drbdd/state.json"
)

// onSmallFileSystems is a Secondary without a peer whose status files are on file systems of their own.
func onSmallFileSystems(t *testing.T) (*rig.Rig, *rig.Node) {
	t.Helper()
	r, n := idle(t)
	n.Do("sh", "-ec", "for d in /run/drbd /run/drbdd; do mkdir -p $d; mount -t tmpfs -o size=64k small $d; done")
	n.Start()
	n.Do("sh", "-ec", "drbdadm -- --force create-md r0; drbdadm up r0; drbdadm primary --force r0; drbdadm secondary r0")
	awaitText(r, n, procFile, "ro:Secondary/")
	return r, n
}

// contents is empty for a file that does not exist.
func contents(n *rig.Node, file string) string {
	text, _ := os.ReadFile(n.Path(file))
	return string(text)
}

func awaitText(r *rig.Rig, n *rig.Node, file, text string) {
	r.Helper()
	r.Wait(soon, file+" has "+text, func() bool { return strings.Contains(contents(n, file), text) })
}

// fill uses up the space of the file system at dir.
func fill(n *rig.Node, dir string) {
	n.Fails(1, []string{"No space left"}, "sh", "-c", "cat /dev/zero >>"+dir+"/filler")
}

// The space of the old content is enough to keep each file current, and --reexec works even without that space.
func TestStatusFilesOnFullFileSystem(t *testing.T) {
	r, n := onSmallFileSystems(t)
	fill(n, "/run/drbd")
	fill(n, "/run/drbdd")
	n.Do("drbdadm", "primary", "r0")
	awaitText(r, n, procFile, "ro:Primary/")
	awaitText(r, n, stateFile, "Exposed")
	awaitText(r, n, "/run/drbdd/splits.json", `: -1`) // Primary until further notice

	// The hard link keeps the removal of the state file from freeing its space, so only the copy in memory is current.
	n.Do("sh", "-ec", "cd /run/drbdd; for f in *.json; do ln $f $f.link; done")
	fill(n, "/run/drbdd")
	n.Do("drbdadm", "disconnect", "r0")
	r.Wait(soon, "the state file is withdrawn", func() bool { return contents(n, stateFile) == "" })
	awaitDaemon(r, n, spawn(n, n.DaemonCommand("--reexec")))
	r.Wait(soon, "the successor goes on", func() bool {
		state := n.State(0)
		return strings.Contains(state, "StandAlone") && strings.Contains(state, "Primary")
	})
	n.Do("sh", "-c", "rm /run/drbdd/*.link")
	n.Do("drbdadm", "down", "r0")
	n.Signal(syscall.SIGTERM)
	r.Wait(soon, "the daemon ends", func() bool { return n.Daemon() == 0 })
	fill(n, "/run/drbdd")
	awaitDaemon(r, n, spawn(n, n.DaemonCommand()))
	if state := n.State(0); state != "" {
		t.Errorf("the successor brought up a resource that was down: %s", state)
	}
}

// A file that cannot be kept current shows nothing until it can be written again. The tools ask the daemon meanwhile.
func TestStatusFilesThatCannotBeWritten(t *testing.T) {
	for name, c := range map[string]struct{ spoil, repair string }{
		// The hard link keeps the removal of a file from freeing its space.
		"full": {"for f in $d/proc $d/*.json; do [ ! -e $f ] || ln $f $f.link; done; cat /dev/zero >$d/filler || true", "rm $d/filler"},
		// A file system with the open PID file cannot be remounted, but a read-only mount can be put over it.
		"read-only": {"mount --bind $d $d; mount -o remount,bind,ro $d", "mount -o remount,bind,rw $d"},
	} {
		t.Run(name, func(t *testing.T) {
			r, n := onSmallFileSystems(t)
			both := func(script string) { n.Do("sh", "-ec", "for d in /run/drbd /run/drbdd; do "+script+"; done") }
			both(c.spoil)
			n.Do("drbdadm", "disconnect", "r0")
			for _, file := range []string{procFile, stateFile} {
				r.Wait(soon, file+" is withdrawn", func() bool { return contents(n, file) == "" })
			}
			for _, tool := range []string{"drbdadm proc", "drbd-overview"} {
				if out := n.Do("sh", "-c", tool); !strings.Contains(out, "StandAlone") {
					t.Errorf("%s does not show the current state:\n%s", tool, out)
				}
			}
			n.Do("drbdadm", "disk-options", "r0") // saves the state again
			r.Wait(soon, "the log has the cause", func() bool { return n.Logged("cannot write the state file") > 0 })

			both(c.repair)
			awaitText(r, n, procFile, "cs:StandAlone")
			awaitText(r, n, stateFile, `"Connected": false`)
			if count := n.LoggedInTheEnd("cannot write the state file"); count != 1 {
				t.Errorf("the failure was logged %d times, want once", count)
			}
		})
	}
}

// A killed daemon cannot remove its text. drbdadm does not show it, and a successor replaces it.
func TestProcTextOfKilledDaemon(t *testing.T) {
	r, n := onSmallFileSystems(t)
	n.Kill()
	r.Wait(soon, "the daemon is gone", func() bool { return n.Daemon() == 0 })
	if res := n.Run("drbdadm", "proc"); res.Code == 0 || strings.Contains(res.Out, "cs:") {
		t.Errorf("drbdadm proc without a daemon: exit code %d\n%s", res.Code, res.Out)
	}
	if out := n.Do("drbd-overview"); !strings.Contains(out, "drbd not loaded") {
		t.Errorf("drbd-overview without a daemon:\n%s", out)
	}
	n.Do("sh", "-ec", "rm "+stateFile+"; mount -o remount,ro /run/drbd")
	n.Start()
	r.Wait(soon, "the text of the killed daemon is withdrawn", func() bool { return contents(n, procFile) == "" })
	n.Do("mount", "-o", "remount,rw", "/run/drbd")
	awaitText(r, n, procFile, "version: ")
}

// A log file and a state directory that hang hold up neither role changes, nor a reconnect, nor --reexec.
func TestFrozenVar(t *testing.T) {
	need(t)
	disk := sickfs.Ext4(t, t.TempDir())
	r, n := idle(t)
	words := []string{"--logfile=" + disk.Dir + "/log"}
	n.Do("sh", "-ec", "mkdir -p /var/lib/drbd; mount --bind "+disk.Dir+" /var/lib/drbd")
	n.Start(words...)
	n.Do("sh", "-ec", "drbdadm -- --force create-md r0; drbdadm up r0; drbdadm primary --force r0")
	disk.Freeze()
	defer disk.Thaw()
	n.Do("sh", "-ec", "drbdadm secondary r0; drbdadm disconnect r0; drbdadm connect r0; drbdadm primary r0")
	awaitDaemon(r, n, spawn(n, n.DaemonCommand(append(words, "--reexec")...)))
	r.Wait(soon, "the successor goes on", func() bool { return strings.Contains(n.State(0), "Primary") })
}
