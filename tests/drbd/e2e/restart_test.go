package e2e

import (
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// restarts are the two ways in which a new daemon takes over.
var restarts = map[string]func(*rig.Node){
	"kill":   func(n *rig.Node) { n.Kill(); n.Start() },
	"reexec": func(n *rig.Node) { n.Start("--reexec") },
}

// restartOpen restarts drbdd while a process has the device open, and waits until the node is Primary again.
func restartOpen(r *rig.Rig, restart func(*rig.Node)) {
	r.Helper()
	r.A.Do("sh", "-c", "exec 3</dev/drbd0; sleep 600 >/dev/null 2>&1 & echo $! >/run/holder")
	restart(r.A)
	r.Wait(soon, "the new daemon is Primary", func() bool { return r.A.Logged("Primary again; application I/O resumes") > 0 })
}

// A Primary has lost its disk and continues on the peer's. A new daemon must do the same: the own disk may work again,
// but it lacks the latest writes.
func TestRestartOfADisklessPrimary(t *testing.T) {
	need(t)
	t.Parallel()
	losses := map[string]func(*rig.Node){
		"detach": func(n *rig.Node) { n.Do("drbdadm", "detach", "r0") },
		"write errors": func(n *rig.Node) {
			disk := n.Disks["sda1"].(*rig.CrashDisk)
			disk.Bad(0, disk.Size(), false, true, nil)
			put(n, 1, "fails")
			n.Expect("Connected Primary/Secondary Diskless/UpToDate", soon)
			disk.Mend()
		},
	}
	for loss, lose := range losses {
		for name, restart := range restarts {
			t.Run(loss+", "+name, func(t *testing.T) {
				r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib)})
				put(r.A, 0, "stale")
				lose(r.A)
				put(r.A, 0, "fresh")
				restartOpen(r, restart)
				r.A.Expect("Connected Primary/Secondary Diskless/UpToDate", soon)
				if got := r.A.Do("timeout", "20", "dd", "if=/dev/drbd0", "bs=4k", "count=1", "iflag=direct", "status=none"); !strings.HasPrefix(got, "fresh") {
					t.Errorf("the device has %.5q after the restart", got)
				}
			})
		}
	}
}

func TestSuspendIOSurvivesARestart(t *testing.T) {
	need(t)
	t.Parallel()
	for name, restart := range restarts {
		t.Run(name, func(t *testing.T) {
			r := synced(t, rig.Options{Conf: conf("connect-int 1;", "")})
			r.A.Do("drbdadm", "suspend-io", "r0")
			restartOpen(r, restart)
			if status := r.A.Do("drbdadm", "status", "r0"); !strings.Contains(status, "suspended:user") {
				t.Errorf("status after the restart:\n%s", status)
			}
			r.A.Do("drbdadm", "resume-io", "r0")
			put(r.A, 0, "data")
			r.A.Expect(primary, soon)
		})
	}
}

func TestKilledKeeperIsReplaced(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Settings: []string{"front-end fuse"}, Journal: true})
	r.A.Do("sh", "-c", "exec 3</dev/drbd0; sleep 600 >/dev/null 2>&1 & echo $! >/run/holder")
	for i, name := range []string{"reexec", "kill"} {
		pid := r.A.Keeper()
		if pid == 0 {
			t.Fatal("no keeper is running")
		}
		r.Must(syscall.Kill(pid, syscall.SIGKILL))
		r.Wait(soon, "a new keeper holds the device", func() bool { return r.A.Logged("a new keeper") > i })
		restarts[name](r.A)
		r.Wait(soon, "the new daemon is Primary", func() bool { return r.A.Logged("Primary again; application I/O resumes") > i })
		r.A.Do("timeout", "20", "sh", "-c", "dd if=/proc/$(cat /run/holder)/fd/3 of=/dev/null bs=4k count=1 iflag=direct")
	}
}
