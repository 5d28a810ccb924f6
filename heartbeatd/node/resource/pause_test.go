package resource

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/tests/kit/testkit"
)

// The peer takes a paused group for stopped, so a resource that would keep running must fail the pause.
func TestPauseRefusesWhatCannotBeFrozen(t *testing.T) {
	e := newEnv(t, quick(Options{}))
	e.script("LabRsc", labScript)
	e.script("IPaddr", labScript)
	for _, word := range []string{"LabRsc::a", "Filesystem::/dev/sdc::/shared::ext4"} {
		resume, err := e.r.PauseGroup(t.Context(), group("node1", "drbddisk::r0", "192.0.2.10", word), GroupOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), word) {
			t.Errorf("%s: the pause has returned %v", word, err)
		}
		if err := resume(); err != nil || e.calls() != "" {
			t.Errorf("%s: the refused pause has run %q: %v", word, e.calls(), err)
		}
	}
}

// withFreezer is a host whose cgroups are plain directories. db is an umbrella unit, as Debian's postgresql is.
func withFreezer(t *testing.T) *env {
	t.Helper()
	e := withSystemd(t, Options{FrozenDir: t.TempDir()})
	e.r.host = freezer.Host{Cgroups: e.dir + "/cgroup", Unified: true, Guests: e.dir}
	e.r.o.Env = append(e.r.o.Env, "HA_RSCTMP="+e.dir)
	e.file("db.service")
	e.unit("db.service", "LoadState=loaded\nActiveState=active\nSubState=exited\nRemainAfterExit=yes\nWants=db@a.service\nConsistsOf=db@a.service\n")
	e.unit("db@a.service", runningDB)
	e.cgroup("db@a.service", e.process("db-server"))
	return e
}

func (e *env) cgroup(name string, pid int) {
	e.write("cgroup/"+name+"/cgroup.freeze", "0")
	e.write("cgroup/"+name+"/cgroup.procs", fmt.Sprintln(pid))
}

// process starts an idle process with a name and arguments.
func (e *env) process(name string, args ...string) int {
	e.write(name, "#!/bin/sh\nread -r line\n")
	cmd := exec.CommandContext(e.t.Context(), e.dir+"/"+name, args...)
	_, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = cmd.Wait() })
	e.awaitState(cmd.Process.Pid, "S")
	return cmd.Process.Pid
}

func (e *env) awaitState(pid int, want string) {
	e.t.Helper()
	if err := testkit.Wait(30*time.Second, "the state "+want, func() bool { state, _ := proc.Stat(pid); return state == want }); err != nil {
		e.t.Fatal(err)
	}
}

// pauseFreezes pauses and resumes a resource, and compares the cgroups that were frozen meanwhile.
func (e *env) pauseFreezes(word string, want ...string) {
	e.t.Helper()
	frozen := func() (names []string) {
		files, _ := filepath.Glob(e.dir + "/cgroup/*/cgroup.freeze")
		for _, file := range files {
			if read(e.t, file) == "1" {
				names = append(names, filepath.Base(filepath.Dir(file)))
			}
		}
		return names
	}
	resume, err := e.r.PauseGroup(e.t.Context(), group("node1", word), GroupOptions{})
	if got := frozen(); err != nil || !slices.Equal(got, want) {
		e.t.Errorf("the pause of %s has frozen %v, want %v: %v", word, got, want, err)
	}
	if err := resume(); err != nil || frozen() != nil || freezer.Ledger(e.r.o.FrozenDir).Frozen() != nil {
		e.t.Errorf("the resume of %s has left %v: %v", word, frozen(), err)
	}
}

func TestCheckPause(t *testing.T) {
	e := withFreezer(t)
	e.unit("firewall.service", "LoadState=loaded\nActiveState=inactive\nRemainAfterExit=yes\n")
	e.unit("su.timer", "LoadState=loaded\nActiveState=inactive\nTriggers=su.service\n")
	e.unit("web.socket", "LoadState=loaded\nActiveState=inactive\n")
	for name, property := range map[string]string{
		"pam": "PAMName=login", "lxc": "ExecStart={ path=/usr/bin/lxc-start ; argv[]=/usr/bin/lxc-start -F }",
		"su": "ExecStart={ path=/bin/sh ; argv[]=/bin/sh -c cd /srv;su - app }", "plain": "PAMName=\nExecStart={ path=/bin/sum }",
	} {
		e.unit(name+".service", "LoadState=loaded\nActiveState=inactive\n"+property+"\n")
	}
	pausable := func(word string) bool {
		return e.r.CheckPause(t.Context(), group("node1", "drbddisk::r0", "Filesystem::/dev/drbd0::/srv::ext4", word)) == nil
	}
	for word, want := range map[string]bool{
		"db": true, "web": true, "MailTo::root": true, "Compose::/srv/app": true, "VirtualMachine::/srv/web": true,
		"Filesystem::/srv/mail::/var/mail::none::bind": true, "Filesystem::/srv2::/var/mail::none::bind": false,
		"firewall": false, "web.socket": true, "su.timer": false, "missing": false, "pam": false, "lxc": false, "su": false, "plain": true,
	} {
		if got := pausable(word); got != want {
			t.Errorf("%s: pausable is %v", word, got)
		}
	}
	e.r.host = freezer.Host{}
	if pausable("db") || pausable("Compose::/srv/app") {
		t.Error("a service is pausable without a freezer")
	}
}

func TestPauseDoesNotWaitForSystemd(t *testing.T) {
	e := withFreezer(t)
	e.pauseFreezes("db", "db@a.service")
	e.unit("dead-bus", "")
	e.pauseFreezes("db", "db@a.service")
}

func TestPauseFreezesContainers(t *testing.T) {
	e := withFreezer(t)
	id := func(digit string) string { return strings.Repeat(digit, 64) }
	named, other, podman := "docker-"+id("1")+".scope", "docker-"+id("2")+".scope", "libpod-"+id("3")+".scope"
	e.cgroup(named, 0)
	e.cgroup(other, 0)
	e.cgroup(podman, e.process("server"))
	e.pauseFreezes("db", "db@a.service")

	e.pauseFreezes("Compose::/srv/app", named, other, podman)
	e.write(freezer.ProjectFile("", "/srv/app"), id("2"))
	e.pauseFreezes("Compose::/srv/app/", other)

	const procs = "cgroup/db@a.service/cgroup.procs"
	e.write(procs, read(t, e.dir+"/"+procs)+fmt.Sprintln(os.Getpid())) // The test stands for conmon.
	e.pauseFreezes("db", "db@a.service", podman)

	e.write("bin/docker", "#!/bin/sh\n[ $5 = shop ] && echo "+id("1"))
	t.Setenv("PATH", e.dir+"/bin:"+os.Getenv("PATH"))
	defer func(old time.Duration) { dockerLimit = old }(dockerLimit)
	dockerLimit = time.Minute
	e.cgroup("db@a.service", e.process("docker", "run", "--name=shop", "image"))
	e.pauseFreezes("db", "db@a.service", named)
	e.cgroup("db@a.service", e.process("docker", "run", "image"))
	e.pauseFreezes("db", "db@a.service", named, other)
}

func TestPausedGuestIsResumedFromTheLedger(t *testing.T) {
	e := withFreezer(t)
	pid := e.process("qemu-system-x86")
	e.write("web.pid", fmt.Sprint(pid))
	if _, err := e.r.PauseGroup(t.Context(), group("node1", "VirtualMachine::/srv/web"), GroupOptions{}); err != nil {
		t.Fatal(err)
	}
	e.awaitState(pid, "T")
	ledger := freezer.Ledger(e.r.o.FrozenDir)
	if err := ledger.Thaw(ledger.Frozen()); err != nil {
		t.Fatal(err)
	}
	e.awaitState(pid, "S")
}

const runningDB = "LoadState=loaded\nActiveState=active\nSubState=running\nControlGroup=/db@a.service\n"

func TestPauseFailsUnlessTheServiceIsFrozen(t *testing.T) {
	for name, c := range map[string]struct {
		word     string
		pausable bool
		prepare  func(*env)
	}{
		"empty cgroup":         {"db", false, func(e *env) { e.cgroup("db@a.service", 0) }},
		"main process outside": {"db", false, func(e *env) { e.unit("db@a.service", fmt.Sprintf("%sMainPID=%d\n", runningDB, e.process("main"))) }},
		"child outside":        {"db", false, func(e *env) { e.cgroup("db@a.service", os.Getpid()) }},
		"write without effect": {"db", true, func(e *env) {
			file := e.dir + "/cgroup/db@a.service/cgroup.freeze"
			if err := errors.Join(os.Remove(file), os.Symlink(os.DevNull, file)); err != nil {
				e.t.Fatal(err)
			}
		}},
		"no PID file":    {"VirtualMachine::/srv/web", true, func(*env) {}},
		"stale PID file": {"VirtualMachine::/srv/web", true, func(e *env) { e.write("web.pid", "99999999") }},
		"no container":   {"Compose::/srv/app", true, func(*env) {}},
		"other containers": {"Compose::/srv/app", true, func(e *env) {
			e.cgroup(strings.Repeat("1", 64), 0)
			e.write(freezer.ProjectFile("", "/srv/app"), strings.Repeat("2", 64))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e, g := withFreezer(t), group("node1", c.word)
			c.prepare(e)
			if err := e.r.CheckPause(t.Context(), g); (err == nil) != c.pausable {
				t.Errorf("the check has returned %v", err)
			}
			resume, err := e.r.PauseGroup(t.Context(), g, GroupOptions{})
			if err == nil {
				t.Error("the pause has succeeded")
			}
			if err := resume(); err != nil || freezer.Ledger(e.r.o.FrozenDir).Frozen() != nil {
				t.Errorf("the resume is incomplete: %v", err)
			}
		})
	}
}

func TestPauseAfterARestartOfTheService(t *testing.T) {
	e := withFreezer(t)
	e.unit("db@a.service", runningDB+"MainPID=99999999\n")
	e.pauseFreezes("db", "db@a.service")
}

// systemd 252 thaws the cgroup of a unit before each start, stop and reload.
func TestPauseOutlastsAThawBySystemd(t *testing.T) {
	const file = "cgroup/db@a.service/cgroup.freeze"
	e := withFreezer(t)
	frozen := func() bool { return read(t, e.dir+"/"+file) == "1" }
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "db"), GroupOptions{})
	e.write(file, "0")
	if err := errors.Join(err, testkit.Wait(10*time.Second, "the second freeze", frozen), resume()); err != nil {
		t.Fatal(err)
	}
	if testkit.Wait(300*time.Millisecond, "a late freeze", frozen) == nil {
		t.Error("the resumed service was frozen")
	}
}

// A script that starts a daemon through su leaves it in a login session, without a parent in the unit.
func TestPauseFreezesSessionsThatUseTheMirror(t *testing.T) {
	e := withFreezer(t)
	e.write("mirror/data", "")
	const uses, other = "user.slice/user-5.slice/session-c1.scope", "user.slice/user-5.slice/session-c2.scope"
	for name, dir := range map[string]string{uses: e.dir + "/mirror", other: e.dir} {
		cmd := exec.CommandContext(t.Context(), "sleep", "60")
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() })
		e.cgroup(name, cmd.Process.Pid)
	}
	state := func(name string) string { return read(t, e.dir+"/cgroup/"+name+"/cgroup.freeze") }
	resume, err := e.r.PauseGroup(t.Context(), group("node1", "Filesystem::/dev/drbd0::"+e.dir+"/mirror::ext4", "db"), GroupOptions{})
	if err != nil || state(uses) != "1" || state(other) != "0" {
		t.Errorf("the pause has left the sessions at %s and %s: %v", state(uses), state(other), err)
	}
	if err := resume(); err != nil || state(uses) != "0" {
		t.Errorf("the session stays frozen: %v", err)
	}
}
