package e2e

import (
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

const pidFile = "/run/drbdd/drbdd.pid"

// idle is a node on which no daemon runs yet.
func idle(t *testing.T) (*rig.Rig, *rig.Node) {
	t.Helper()
	need(t)
	t.Parallel()
	r := rig.New(t, rig.Options{Conf: conf("", ""), Disks: rig.FileDisks(16 * mib)})
	return r, r.A
}

// spawn starts a shell command in the background and returns its PID on the node.
func spawn(n *rig.Node, command string) string {
	return strings.TrimSpace(n.Do("sh", "-c", command+" </dev/null >>/var/log/drbdd.out 2>&1 & echo $!"))
}

// awaitDaemon waits until the process with that PID is the daemon.
func awaitDaemon(r *rig.Rig, n *rig.Node, pid string) {
	r.Helper()
	r.Wait(soon, "process "+pid+" is the daemon", func() bool { return n.Run("cat", pidFile).Out == pid+"\n" })
	n.Answers()
}

// lives reports whether a process exists and is not a zombie.
func lives(n *rig.Node, pid string) bool {
	return n.Run("grep", "-q", "^State:.[^Z]", "/proc/"+pid+"/status").Code == 0
}

// The parent of the old daemon does not collect it, like process 1 of many containers.
func TestReexecAfterZombie(t *testing.T) {
	r, n := idle(t)
	spawn(n, "("+n.DaemonCommand()+" & exec sleep 600)")
	n.Answers()
	awaitDaemon(r, n, spawn(n, n.DaemonCommand("--reexec")))
}

// After kill -9 the PID in the file can belong to any process, even to another drbdd.
func TestReexecSignalsNoStranger(t *testing.T) {
	r, n := idle(t)
	other := spawn(n, n.DaemonCommand("--run-dir=/run/other --socket=/run/other/ctl --proc-file=/run/other/proc"))
	r.Wait(soon, "the other drbdd listens", func() bool { return n.Run("test", "-S", "/run/other/ctl").Code == 0 })
	n.Do("mkdir", "-p", "/run/drbdd")
	// The first round has no daemon to replace. In the second, the file does not name the daemon that runs.
	for _, stranger := range []string{spawn(n, "sleep 600"), other} {
		n.Do("sh", "-c", "echo "+stranger+" >"+pidFile)
		awaitDaemon(r, n, spawn(n, n.DaemonCommand("--reexec")))
		if !lives(n, stranger) {
			t.Errorf("--reexec ended process %s, which was only named in the PID file", stranger)
		}
	}
}

func TestReexecSignalsNoStrangerWithTheLock(t *testing.T) {
	r, n := idle(t)
	n.Do("mkdir", "-p", "/run/drbdd")
	stranger := spawn(n, "sh -c 'exec 9>"+pidFile+"; flock 9; echo $$ >&9; exec sleep 600'")
	r.Wait(soon, "the file is locked", func() bool { return n.Run("cat", pidFile).Out == stranger+"\n" })
	n.Fails(1, []string{"another program has locked", "lslocks"}, "sh", "-c", "timeout 20 "+n.DaemonCommand("--reexec"))
	if !lives(n, stranger) {
		t.Error("--reexec ended a process that is not a drbdd")
	}
}

// Two successors wait for a daemon that is slow to end. One takes over, and the other ends.
func TestReexecWaitsAsLongAsItTakes(t *testing.T) {
	r, n := idle(t)
	n.Start()
	old := n.Daemon()
	n.Signal(syscall.SIGSTOP)
	first, second := spawn(n, n.DaemonCommand("--reexec")), spawn(n, n.DaemonCommand("--reexec"))
	r.Wait(syncLimit, "both log that they wait", func() bool { return n.Logged("still waiting for the running drbdd") >= 2 })
	r.Must(syscall.Kill(old, syscall.SIGCONT))
	r.Wait(soon, "one successor is left", func() bool { return lives(n, first) != lives(n, second) })
	if !lives(n, first) {
		first = second
	}
	awaitDaemon(r, n, first)
	n.Signal(syscall.SIGTERM)
	r.Wait(soon, "the daemon ends", func() bool { return !lives(n, first) })
	if left := strings.TrimSpace(n.Do("cat", pidFile)); left != "" {
		t.Errorf("the PID file still names process %s", left)
	}
}

// A successor that could not work is refused while the old daemon still serves.
func TestReexecRefusesBeforeTheSignal(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	n := r.A
	old := strings.TrimSpace(n.Do("cat", pidFile))
	n.Do("sh", "-c", "echo 'buffers many' >/run/bad.cf; : >/run/file")
	refused := func(option, cause string) {
		t.Helper()
		n.Fails(1, []string{cause}, "sh", "-c", "timeout 20 "+n.DaemonCommand("--reexec", option))
		if !lives(n, old) || n.State(0) != primary {
			t.Fatalf("--reexec %s ended the running daemon", option)
		}
	}
	refused("-f /run/bad.cf", "/run/bad.cf:1")
	refused("--logfacility=kernel7", "logfacility")
	refused("--socket=/run/file", "is not a socket")
	refused("--socket=/run/"+strings.Repeat("x", 120), "socket: ")
	refused("--proc-file=/run/file/proc", "proc-file: ")
	refused("--dev-dir=/run/none", "dev-dir: ")
	refused("--front-end=export", "drbdadm secondary r0")
	refused("--run-dir=/run/file/dir", "/run/file")
	refused("--run-dir=/run/typo", "another drbdd is using this socket")
	n.Do("sh", "-c", "cp /run/drbdd/state.json /run/file; echo '{' >/run/drbdd/state.json")
	refused("", "state.json")
	n.Do("cp", "/run/file", "/run/drbdd/state.json")
	awaitDaemon(r, n, spawn(n, n.DaemonCommand("--reexec")))
	n.Expect(primary, soon)
}

// The init script must not take another drbdd, which has got the PID of a killed one, for its daemon.
func TestInitScriptSignalsNoStranger(t *testing.T) {
	need(t)
	t.Parallel()
	r := rig.New(t, rig.Options{Conf: conf("", ""), Disks: rig.FileDisks(16 * mib), Etc: initScript(t)})
	n := r.A
	other := spawn(n, n.DaemonCommand("--run-dir=/run/other --socket=/run/other/ctl --proc-file=/run/other/proc"))
	r.Wait(soon, "the other drbdd listens", func() bool { return n.Run("test", "-S", "/run/other/ctl").Code == 0 })
	own := spawn(n, n.DaemonCommand())
	awaitDaemon(r, n, own)
	n.Do("sh", "-c", "echo "+other+" >"+pidFile)
	n.Do("/etc/init.d/drbd", "stop")
	if !lives(n, other) {
		t.Fatal("stop ended a drbdd that was only named in the PID file")
	}
	n.Do("sh", "-c", "echo "+own+" >"+pidFile)
	n.Do("/etc/init.d/drbd", "stop")
	r.Wait(soon, "stop ends the daemon", func() bool { return !lives(n, own) })
}

// Every user can read the PID file, and so can lock it.
func TestAnotherUsersLockDoesNotBlockTheStart(t *testing.T) {
	r, n := idle(t)
	n.Do("sh", "-c", "mkdir -p /run/drbdd; echo 1 >"+pidFile+"; chmod 755 /run/drbdd; chmod 644 "+pidFile)
	for _, how := range []string{"--shared", "--exclusive"} {
		spawn(n, "setpriv --reuid=65534 --regid=65534 --clear-groups flock "+how+" "+pidFile+" sleep 600")
		r.Wait(soon, "the file is locked", func() bool { return n.Run("flock", "-n", pidFile, "true").Code != 0 })
		pid := spawn(n, n.DaemonCommand())
		awaitDaemon(r, n, pid)
		n.Fails(1, []string{"is already running with PID " + pid}, "sh", "-c", "timeout 20 "+n.DaemonCommand())
		n.Do("kill", pid)
		r.Wait(soon, "the daemon ends", func() bool { return !lives(n, pid) })
	}
}

// Earlier releases lock only the PID file. A daemon whose private lock file was removed looks the same.
func TestDaemonWithoutThePrivateLockIsDetected(t *testing.T) {
	r, n := idle(t)
	old := spawn(n, n.DaemonCommand())
	awaitDaemon(r, n, old)
	n.Do("rm", "/run/drbdd/drbdd.lock")
	n.Fails(1, []string{"is already running with PID " + old}, "sh", "-c", "timeout 20 "+n.DaemonCommand())
	n.Fails(1, []string{"another PID namespace"}, "sh", "-c", "timeout 20 unshare --pid --fork --kill-child --mount-proc "+n.DaemonCommand())
	awaitDaemon(r, n, spawn(n, n.DaemonCommand("--reexec")))
}
