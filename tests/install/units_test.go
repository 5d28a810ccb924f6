package install

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// bootAlone boots the image as the only machine of a lab. The machine has an empty disk, /dev/sda1.
func bootAlone(t *testing.T, image *machines.System) *machines.Machine {
	t.Helper()
	l, err := machines.NewLab("192.168.77.254")
	noError(t, err)
	t.Cleanup(func() { noError(t, l.Close()) })
	m, err := l.Add(machines.Spec{Name: "serv-a", Image: image, Addresses: map[machines.Segment]string{machines.ClientNet: "192.168.77.1"}})
	noError(t, err)
	noError(t, m.AddDisk("sda1", 4*diskSize, ""))
	noError(t, m.PowerOn())
	return m
}

// shutDown powers the machine off as its administrator does.
func shutDown(t *testing.T, m *machines.Machine) {
	t.Helper()
	_, _ = m.Try("systemctl", "poweroff") // The machine may be off before it answers.
	noError(t, testkit.Wait(2*time.Minute, "the machine is off", func() bool { return !m.On() }))
}

// readLog returns a file in /var/log of a machine from bootAlone, which need not run.
func readLog(t *testing.T, m *machines.Machine, name string) string {
	t.Helper()
	text, err := os.ReadFile(m.Path("/var/log/" + name))
	noError(t, err)
	return string(text)
}

// bootServing boots a machine without a peer, on which heartbeat has mounted a mirror at /srv.
func bootServing(t *testing.T) *machines.Machine {
	t.Helper()
	needSystemd(t)
	s := machines.NewImage(t)
	s.Install(pack(t, "heartbeatd", "deb"), pack(t, "drbdd", "deb"))
	for file, text := range map[string]string{
		"/etc/ha.d/ha.cf":       "logfile /var/log/ha-log\nlogfacility local0\nkeepalive 200ms\ndeadtime 2\ninitdead 3\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n",
		"/etc/ha.d/haresources": "serv-a drbddisk::user Filesystem::/dev/drbd0::/srv::ext4\n", "/etc/ha.d/authkeys": articleAuthkeys,
		"/etc/drbd.conf": strings.Replace(articleDrbdConf, "wfc-timeout 30; degr-wfc-timeout 30;", "wfc-timeout 2; degr-wfc-timeout 2;", 1),
		"/etc/drbdd.cf":  "logfile /var/log/drbdd.log\n", "/srv/.": "",
		"/etc/default/heartbeat": "HA_EMERGENCY=log\n",
	} {
		if strings.HasSuffix(file, "/.") {
			if err := os.MkdirAll(s.Path(file), 0o755); err != nil {
				t.Fatal(err)
			}
			continue
		}
		s.Write(file, text, 0o600)
	}
	for _, unit := range []string{"drbdd", "drbd", "heartbeat"} {
		s.Run("systemctl", "enable", unit)
	}
	b := bootAlone(t, s)

	b.AwaitBoot(t)
	b.Must(t, "systemctl", "is-active", "drbdd")
	b.Must(t, "systemctl", "stop", "heartbeat") // It would mount the device as soon as that is possible.
	b.Must(t, "drbdadm", "--", "--force", "create-md", "user")
	b.Must(t, "systemctl", "restart", "drbd")
	b.Must(t, "drbdadm", "primary", "--force", "user")
	b.Must(t, "mkfs.ext4", "-q", "/dev/drbd0")
	b.Must(t, "drbdadm", "secondary", "user")
	b.Must(t, "systemctl", "restart", "heartbeat")
	b.Await(t, "/dev/drbd0", "findmnt", "-n", "-o", "SOURCE", "/srv")
	return b
}

// TestUnits: the packages on a machine that systemd boots. The units start in their order, a
// restart of drbdd and its death leave a mounted file system alone, and when the machine is
// powered off the services end before what they stand on.
// It boots a systemd, which not every machine lets one do: make units.
func TestUnits(t *testing.T) {
	b := bootServing(t)
	if journal := b.Must(t, "journalctl", "--no-pager", "-u", "heartbeat"); strings.Count(journal, "Configuration validated") > 2 {
		t.Errorf("lines of the start are in the journal twice:\n%s", journal)
	}

	// A process that the kernel ends for want of memory is no reason to end heartbeat, whose group
	// has the services of all scripts; and nobody but their scripts ends those.
	settings := b.Must(t, "systemctl", "show", "heartbeat", "-p", "OOMPolicy,ManagedOOMPreference,KillMode,SendSIGKILL")
	for _, want := range []string{"OOMPolicy=continue", "ManagedOOMPreference=omit", "KillMode=process", "SendSIGKILL=no"} {
		if !slices.Contains(strings.Fields(settings), want) {
			t.Errorf("systemd may end what heartbeat runs: %q lacks %s", settings, want)
		}
	}

	b.Must(t, "sh", "-c", "(for i in $(seq 150); do echo $i >>/srv/log && sync /srv/log; sleep 0.02; done; touch /srv/all) </dev/null >/tmp/err 2>&1 &")
	b.Await(t, "it writes", "sh", "-c", "[ $(wc -l </srv/log) -lt 20 ] || echo it writes")
	b.Must(t, "sh", "-c", "systemctl stop drbdd; rm -r /dev/drbd; /etc/init.d/drbd status; [ $? = 3 ]")
	b.Must(t, "systemctl", "start", "drbdd")
	b.Await(t, "Primary", "drbdadm", "role", "user")
	b.Must(t, "test", "-b", "/dev/drbd/by-res/user")
	b.Must(t, "systemctl", "restart", "drbdd")
	b.Await(t, "Primary", "drbdadm", "role", "user")
	b.Must(t, "systemctl", "kill", "-s", "KILL", "--kill-who=main", "drbdd")
	b.Await(t, "Primary", "drbdadm", "role", "user")
	b.Await(t, "all is written", "sh", "-c", "test -e /srv/all && echo all is written")
	if log := b.Must(t, "cat", "/srv/log"); strings.Count(log, "\n") != 149 || !strings.HasSuffix(log, "150") {
		out := b.Must(t, "cat", "/tmp/err")
		t.Errorf("the application wrote %d lines of 150\n%s", strings.Count(log, "\n")+1, out)
	}
	log := b.Must(t, "cat", "/var/log/drbdd.log")
	if n := strings.Count(log, "role( Primary -> Secondary )"); n != 3 || strings.Contains(log, "exiting while still Primary") {
		t.Errorf("the restart was no handing over:\n%s", log)
	}

	shutDown(t, b)
	ha := readLog(t, b, "ha-log")
	last := -1
	for _, line := range []string{"Filesystem /dev/drbd0 /srv ext4 stop", "drbddisk user stop", "Heartbeat shutdown complete"} {
		at := strings.LastIndex(ha, line)
		if at <= last {
			t.Errorf("%q does not follow what is before it:\n%s", line, ha)
		}
		last = at
	}
	if log := readLog(t, b, "drbdd.log"); strings.Count(log, "role( Primary -> Secondary )") != 4 || strings.Contains(log, "exiting while still Primary") {
		t.Errorf("drbdd ended before heartbeat had released its resource:\n%s", log)
	}
}
