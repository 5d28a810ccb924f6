package scripts

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// parentMount returns a directory on a mount with that propagation. Under systemd, all mounts are shared.
func parentMount(t *testing.T, propagation string) string {
	t.Helper()
	dir := t.TempDir()
	command(t, "mount", "-t", "tmpfs", "--make-"+propagation, "parent", dir)
	t.Cleanup(func() { command(t, "umount", "-l", dir) })
	return dir
}

// readers starts a job whose four loops replace each ended reader at once. The loops have nothing open in dir.
func readers(t *testing.T, dir, wrapper string) (pid int) {
	t.Helper()
	words := append(strings.Fields(wrapper), "timeout", "60", "sh", "-c",
		`for n in 1 2 3 4; do while :; do (exec <"$0/file"; : >"$0/read$n"; exec sleep 60); done & done; wait`, dir)
	put(t, dir+"/file", "")
	job := exec.Command(words[0], words[1:]...)
	job.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-job.Process.Pid, syscall.SIGKILL)
		_ = job.Wait()
	})
	testkit.Eventually(t, "the readers to start", func() bool { return os.Remove(dir+"/read4") == nil })
	return job.Process.Pid
}

func expectFree(t *testing.T, device string) {
	t.Helper()
	f, err := os.OpenFile(device, os.O_EXCL, 0)
	if err != nil {
		t.Fatalf("the device is not free after the stop: %v", err)
	}
	_ = f.Close()
}

func TestFilesystemWithEverNewUsers(t *testing.T) {
	const sandbox = "unshare -m --propagation slave"
	coverProgram(t, "fuser", "/dev/null")
	for _, c := range []struct {
		name, propagation, wrapper string
		bind                       bool
	}{
		{"private", "private", "", false},
		{"shared", "shared", "", false},
		{"sandboxed unit", "shared", sandbox, false},
		{"container", "shared", "unshare -m", false},
		{"bind mount", "shared", sandbox, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dev, parent := disk(t, "x"), parentMount(t, c.propagation)
			args := []string{dev, parent + "/m", "ext4"}
			if c.bind {
				run(t, "Filesystem", dev, parent+"/source", "ext4", "start").ok(t)
				args = []string{parent + "/source/lost+found", parent + "/m", "none", "bind"}
			}
			before := read("/proc/self/mountinfo")
			run(t, "Filesystem", append(args, "start")...).ok(t)
			job := readers(t, parent+"/m", c.wrapper)
			runEnv(t, []string{"HA_FS_ROUNDS=2"}, "Filesystem", append(args, "stop")...).ok(t)
			if !c.bind {
				expectFree(t, dev)
			}
			if after := read("/proc/self/mountinfo"); after != before {
				t.Errorf("the mounts are\n%swant\n%s", after, before)
			}
			if seen := read(fmt.Sprintf("/proc/%d/mountinfo", job)); seen == "" || strings.Contains(seen, parent+"/m ") {
				t.Errorf("the job has ended, or still has a mount there:\n%s", seen)
			}
			status(t, false, "Filesystem", args...)
		})
	}
}

func TestFilesystemAfterAKilledStop(t *testing.T) {
	dev, dir := disk(t, "x"), parentMount(t, "shared")+"/m"
	run(t, "Filesystem", dev, dir, "ext4", "start").ok(t)
	readers(t, dir, "")
	work(t, dir)
	killer := t.TempDir()
	put(t, killer+"/nsenter", "#!/bin/sh\nkill -KILL $PPID\n")
	put(t, killer+"/umount", "#!/bin/sh\nexit 32\n")
	command(t, "chmod", "-R", "755", killer)
	for _, next := range []string{"start", "stop"} {
		runEnv(t, []string{"PATH=" + killer + ":/usr/bin:/sbin"}, "Filesystem", dev, dir, "ext4", "stop").fails(t, "")
		if r := run(t, "Filesystem", dev, dir, "ext4", "status"); r.exit != 4 {
			t.Errorf("status after the killed stop: exit code %d, %q, want 4", r.exit, r.out)
		}
		run(t, "Filesystem", dev, dir, "ext4", next).ok(t)
		if _, err := os.Stat(dir + "/file"); (err == nil) != (next == "start") {
			t.Errorf("a file of the file system after the %s: %v", next, err)
		}
	}
	expectFree(t, dev)
}

// A mount namespace without a process is out of the script's reach.
func TestFilesystemThatStaysMountedOutOfSight(t *testing.T) {
	dev, dir, handle := disk(t, "x"), t.TempDir(), t.TempDir()+"/pid"
	run(t, "Filesystem", dev, dir, "ext4", "start").ok(t)
	command(t, "unshare", "-m", "sh", "-c", `sleep 60 >/dev/null 2>&1 & printf $! >"$0"`, handle)
	namespace, err := os.Open("/proc/" + read(handle) + "/ns/mnt")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = namespace.Close() }()
	command(t, "sh", "-c", "kill -KILL "+read(handle))
	for range 2 {
		runEnv(t, []string{"HA_FS_ROUNDS=0"}, "Filesystem", dev, dir, "ext4", "stop").fails(t, "is still in use")
		run(t, "Filesystem", dev, dir, "ext4", "status").fails(t, "may be running")
	}
	_ = namespace.Close()
	run(t, "Filesystem", dev, dir, "ext4", "stop").ok(t)
	expectFree(t, dev)
}
