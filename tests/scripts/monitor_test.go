package scripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// recurring is the environment of a monitor's check.
var recurring = []string{"OCF_RESKEY_CRM_meta_interval=1000"}

// A damaged file system fails its monitor. It still counts as mounted, and a restart repairs it.
func TestFilesystemMonitorSeesDamage(t *testing.T) {
	needs(t, "xfs_io", "mkfs.xfs")
	for _, c := range []struct{ name, fstype, damage, reason string }{
		{"remounted", "ext4", "mount -o remount,ro $2", "read-only"},
		{"ext4 error", "ext4", "echo test >/sys/fs/ext4/${1##*/}/trigger_fs_error", "read-only"},
		{"ext4 shutdown", "ext4", "xfs_io -x -c shutdown $2", "has shut down"},
		{"XFS shutdown", "xfs", "xfs_io -x -c shutdown $2", "has shut down"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dev, dir, options := disk(t, "x"), t.TempDir(), "errors=remount-ro"
			if c.fstype == "xfs" {
				image := strings.TrimSpace(read("/sys/block/" + filepath.Base(dev) + "/loop/backing_file"))
				command(t, "sh", "-ec", "truncate -s 320M $1; losetup -c $2; mkfs.xfs -qf $2", "sh", image, dev)
				options = "rw"
			}
			link := t.TempDir() + "/link"
			if err := os.Symlink(dir, link); err != nil {
				t.Fatal(err)
			}
			do := func(env []string, op string) result {
				return runEnv(t, env, "Filesystem", dev, link, c.fstype, options, op)
			}
			do(nil, "start").ok(t)
			do(recurring, "status").ok(t)
			command(t, "sh", "-ec", c.damage, "sh", dev, dir)
			if r := do(recurring, "status").fails(t, c.reason); !strings.Contains(r.out, "ocf-monitor-result:1\n") {
				t.Errorf("the monitor gets %q", r.out)
			}
			do(nil, "status").ok(t)
			if do(nil, "stop").ok(t); mounted(dir)() {
				t.Fatal("it is still mounted after the stop")
			}
			do(nil, "start").ok(t)
			do(recurring, "status").ok(t)
			do(nil, "stop").ok(t)
		})
	}
}

func TestFilesystemMayBeReadOnlyOnPurpose(t *testing.T) {
	dev, dir := disk(t, "x"), t.TempDir()
	for _, op := range []string{"start", "status", "stop"} {
		runEnv(t, recurring, "Filesystem", dev, dir, "ext4", "noatime,ro", op).ok(t)
	}
}

// The PID of a dead server may belong to another instance, or to a program whose name begins like the server's.
func TestApacheIgnoresAReusedPID(t *testing.T) {
	needs(t, "apache2")
	dir := t.TempDir()
	put(t, dir+"/web.conf", "PidFile "+dir+"/web.pid\n")
	put(t, dir+"/other.conf", "")
	for _, c := range []struct {
		name, conf string
		runs       bool
	}{{"apache2", "web.conf", true}, {"apache2", "other.conf", false}, {"apa", "web.conf", false}} {
		program := filepath.Join(t.TempDir(), c.name)
		command(t, "cp", "/bin/dash", program)
		cmd := exec.Command(program, "-c", "read x", "-f", filepath.Join(dir, c.conf))
		in, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "its command line", func() bool { return strings.Contains(read(fmt.Sprintf("/proc/%d/cmdline", cmd.Process.Pid)), c.conf) })
		put(t, dir+"/web.pid", fmt.Sprintln(cmd.Process.Pid))
		status(t, c.runs, "apache", dir+"/web.conf")
		_ = in.Close()
		_ = cmd.Wait()
	}
}

func TestPortblockPairPassesItsMonitors(t *testing.T) {
	needs(t, "iptables")
	for _, action := range []string{"block", "unblock"} {
		run(t, "portblock", "tcp", "2049", action, "start").ok(t)
	}
	for _, action := range []string{"unblock", "block"} {
		runEnv(t, recurring, "portblock", "tcp", "2049", action, "status").ok(t)
	}
	for _, action := range []string{"unblock", "block"} {
		run(t, "portblock", "tcp", "2049", action, "stop").ok(t)
	}
}
