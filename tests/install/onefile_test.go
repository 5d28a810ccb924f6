package install

import (
	"os"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// bring copies a program alone into the system, as scp does.
func bring(t *testing.T, s *machines.System, name string) {
	t.Helper()
	data, err := os.ReadFile(program(t, name))
	if err != nil {
		t.Fatal(err)
	}
	s.Write("/root/"+name, string(data), 0o755)
}

// TestOneFile does what docs/reference/packages.md says of one copied file, on a machine that has the
// originals: it says what it kept and what to type next, and that works.
func TestOneFile(t *testing.T) {
	t.Parallel()
	s := machines.NewSystem(t)
	s.Install(
		other(t, "heartbeat", []string{"/etc/init.d/heartbeat", "/etc/ha.d/harc"}, []string{"/usr/libexec/heartbeat/heartbeat", "/usr/bin/cl_status"}),
		other(t, "drbd-utils", []string{"/etc/drbd.conf", "/etc/init.d/drbd"}, []string{"/usr/sbin/drbdadm"}))
	bring(t, s, "heartbeatd")
	bring(t, s, "drbdd")
	blocks := commands(t, "file")
	if len(blocks) != 2 {
		t.Fatalf("the guide has %d blocks for one file", len(blocks))
	}
	out := s.Run("sh", "-e", "-c", "cd /root\n"+blocks[0])
	t.Logf("%s", out)
	for _, want := range []string{
		"heartbeatd 1.2.3 is installed", "drbdd 1.2.3 is installed",
		"kept: /usr/libexec/heartbeat/heartbeat.before", "kept: /usr/bin/cl_status.before", "kept: /etc/ha.d/harc.before", "kept: /usr/sbin/drbdadm.before",
		"belong to the package heartbeat: ", "belong to the package drbd-utils: ",
		"write ha.cf, haresources and authkeys in /etc/ha.d", "heartbeatd --check", "/etc/init.d/heartbeat start", "/etc/init.d/drbd start",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("it does not say %q", want)
		}
	}
	if s.Read("/etc/drbd.conf") != "of drbd-utils\n" {
		t.Error("drbd.conf has changed")
	}

	// What it said to type, and the next version while this one runs.
	s.Write("/etc/ha.d/ha.cf", "keepalive 200ms\ndeadtime 2\ninitdead 2\nucast lo 127.0.0.1\nauto_failback off\nnode serv-a\n", 0o644)
	s.Write("/etc/ha.d/haresources", "", 0o644)
	s.Write("/etc/ha.d/authkeys", "auth 1\n1 sha1 secret\n", 0o600)
	out = s.Run("sh", "-e", "-c", `hostname serv-a; ip link set lo up
		heartbeatd --check || [ $? -lt 2 ]
		/etc/init.d/heartbeat start
		cp /root/heartbeatd /root/next; echo >>/root/next
		echo same; /root/heartbeatd --install
		echo next; /root/next --install
		/usr/libexec/heartbeat/heartbeat -s
		/etc/init.d/heartbeat restart
		echo restarted; heartbeatd --install
		! heartbeatd --uninstall || exit 1
		/etc/init.d/heartbeat stop`)
	t.Logf("%s", out)
	_, rest, _ := strings.Cut(out, "\nsame\n")
	same, rest, _ := strings.Cut(rest, "\nnext\n")
	next, restarted, _ := strings.Cut(rest, "\nrestarted\n")
	const goesOn = "is still the previous program"
	if strings.Contains(same, goesOn) || !strings.Contains(next, goesOn) || !strings.Contains(next, "/etc/init.d/heartbeat restart") || strings.Contains(restarted, goesOn) ||
		!strings.Contains(restarted, "0 files and links are new") {
		t.Error("it does not tell when the running daemon is another program")
	}
	if !strings.Contains(restarted, "the daemon is running (PID ") {
		t.Error("--uninstall does not say that the daemon runs")
	}

	s.Write("/etc/ha.d/shellfuncs", "# mine\n", 0o644)
	out = s.Run("sh", "-e", "-c", blocks[1])
	t.Logf("%s", out)
	for _, want := range []string{"kept, because it was modified: /etc/ha.d/shellfuncs\n", "saved by the installation; rename it to restore it: /usr/sbin/drbdadm.before\n",
		"heartbeatd was removed: ", "drbdd was removed: "} {
		if !strings.Contains(out, want) {
			t.Errorf("it does not say %q", want)
		}
	}
	s.Want(false, "/usr/sbin/heartbeatd", "/usr/libexec/heartbeat/heartbeatd", "/usr/sbin/drbdd", "/usr/sbin/drbdadm", "/etc/init.d/heartbeat", "/etc/systemd/system/drbd.service",
		"/usr/share/doc/heartbeatd", "/usr/share/man/man8/heartbeatd.8", "/etc/ha.d/resource.d")
	s.Want(true, "/etc/ha.d/ha.cf", "/etc/ha.d/authkeys", "/etc/drbd.conf", "/etc/ha.d/shellfuncs", "/var/lib/heartbeat/hb_uuid", "/etc/logrotate.d", "/usr/bin/cl_status.before")
}

// TestReadOnly: a system that cannot be written to is as it was.
func TestReadOnly(t *testing.T) {
	t.Parallel()
	s := machines.NewSystem(t)
	bring(t, s, "heartbeatd")
	before, _ := tree(t, s.Path("/etc"))
	out, err := s.Try("", "sh", "-c", "mount --bind /usr /usr && mount -o remount,ro,bind /usr && /root/heartbeatd --install")
	if err == nil || !strings.Contains(out, "read-only file system; nothing was changed. Make the file system writable") {
		t.Errorf("%v %s", err, out)
	}
	if after, _ := tree(t, s.Path("/etc")); !slices.Equal(before, after) {
		t.Errorf("/etc has changed:\n%q\n%q", before, after)
	}
}
