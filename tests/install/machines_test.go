package install

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestMachines checks the lab itself: each feature that makes a machine resemble a real server must work.
func TestMachines(t *testing.T) {
	needSystemd(t)
	site := machines.NewSite(t, freshImage(t, "ipmitool"), machines.SiteOptions{Witness: true, SpareDisks: true, DiskSize: 16 << 20})
	defer site.Report("machines")
	for _, c := range []struct {
		name, machine string
		check         func(machineCheck)
	}{
		{"boot", "serv-a", machineCheck.boot},
		{"disk", "serv-a", machineCheck.disk},
		{"management", "serv-a", machineCheck.management},
		{"watchdog", "serv-b", machineCheck.watchdog},
		{"emergency", "serv-a", machineCheck.emergency},
		{"replacement", "serv-b", machineCheck.replacement},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := site.Machine(c.machine)
			m.AwaitBoot(t)
			m.Must(t, "touch", "/run/before-reset")
			c.check(machineCheck{t, site, m, len(m.Resets())})
		})
	}
}

// machineCheck is a subtest of TestMachines.
type machineCheck struct {
	t       *testing.T
	site    *machines.Site
	m       *machines.Machine
	earlier int // the number of resets before the subtest
}

func (c machineCheck) boot() {
	c.sh("systemctl is-active remote-fs.target")
	// A sandboxed service must not keep its copy of a file system that the machine unmounts.
	c.sh(`mount -t tmpfs data /mnt; touch /mnt/file
		systemd-run -u sandbox -p Type=exec -p PrivateMounts=yes sleep infinity
		file=/proc/$(systemctl show -P MainPID sandbox)/root/mnt/file
		test -e $file; umount /mnt; test ! -e $file`)

	c.awaitConsole("serv-a login:")
	c.sh(`systemctl stop console-getty
		systemd-run -p Type=exec -p StandardInput=tty sh -c 'read word; echo "received $word"; sleep infinity'`)
	noError(c.t, machines.RunOnHost(c.site.Control(), "console", "serv-a", "yes"))
	c.awaitConsole("received yes")
}

func (c machineCheck) disk() {
	const write = "dd if=/etc/hostname of=/dev/sdb bs=4k oflag=direct conv=sync,fsync"
	c.event("the disk of serv-a fails")
	c.sh(write + " 2>&1 | grep 'Input/output error'")

	c.event("the disk of serv-a is slow")
	began := time.Now()
	if c.sh(write); time.Since(began) < machines.SlowFlush {
		c.t.Errorf("a write to the slow disk took only %v", time.Since(began))
	}

	const hangs = "systemd-run -u writer " + write + "; sleep 1; systemctl is-active writer"
	c.event("the disk of serv-a hangs")
	c.sh(hangs)
	c.event("the disk of serv-a works")
	c.m.Await(c.t, "inactive", "systemctl", "is-active", "writer")

	// A process that waits for the disk must not prevent a power cut, and flushed data must survive it.
	c.event("the disk of serv-a hangs")
	c.sh(hangs)
	c.event("serv-a loses power and serv-a is powered on")
	c.sh("cmp -n 6 /etc/hostname /dev/sdb")
}

func (c machineCheck) management() {
	c.event("the management cable of serv-a is pulled")
	c.sh("ping -c 1 serv-b; ! ping -c 1 -W 0.5 203.0.113.101 && ! ping -c 1 -W 0.5 203.0.113.12")
	c.event("the management cable of serv-a is plugged in")
	c.m.Await(c.t, "1 received", "ping", "-c", "1", "-W", "1", "203.0.113.101")

	witness := c.site.Machine("witness")
	c.sh("umask 077; hb_keygen >/root/authkeys")
	c.site.Machine("client").Must(c.t, "ssh", "witness", `install -d -m 700 /etc/ha.d/witness/linux-ha &&
		scp serv-a:authkeys /etc/ha.d/witness/linux-ha && systemctl enable heartbeat-witness`)
	c.event("witness loses power and witness is powered on")
	witness.Await(c.t, "heartbeat", "ss", "-ltunp")

	// A BMC cuts the power before it answers, so a slow answer would make ipmitool send a second request.
	witness.Must(c.t, "ipmitool", "-I", "lanplus", "-C", "3", "-N", "30", "-H", "203.0.113.11", "-U", "admin", "-P", "bmc-secret", "power", "reset")
	c.awaitReset(machines.Fenced)
}

func (c machineCheck) watchdog() {
	const longerThanTimeout = "sleep 5"
	c.startHeartbeat("watchdog /dev/watchdog")
	c.m.Await(c.t, "Set watchdog timer to 4 seconds", "journalctl", "-b")
	// Neither a daemon that runs nor one that has stopped in order may cause a reset.
	c.sh(longerThanTimeout + "; systemctl stop heartbeat; " + longerThanTimeout + "; systemctl start heartbeat")
	c.sh("systemctl kill -s STOP --kill-who=main heartbeat")

	// A paused machine does not answer, and its watchdog waits.
	c.event("serv-b is paused")
	c.site.Machine("client").Must(c.t, "sh", "-c", longerThanTimeout+"; ! ping -c 1 -W 0.5 serv-b")
	c.event("serv-b is resumed")
	c.awaitReset(machines.Watchdog)
}

func (c machineCheck) emergency() {
	c.startHeartbeat("failfast root /bin/sleep 4711")
	c.m.Await(c.t, "sleep 4711", "ps", "-eo", "args")
	_, _ = c.m.Try("sh", "-c", "kill -KILL $(pgrep -xf '/bin/sleep 4711')") // The reset may come before the answer.
	c.awaitReset(machines.Emergency)
}

func (c machineCheck) replacement() {
	const (
		grown = "for d in b c d; do test $(blockdev --getsize64 /dev/sd$d) = $((144 << 20)); done"
		write = "for f in /dev/sdb /dev/sdc /etc/old /usr/old /var/old; do dd if=/etc/hostname of=$f conv=fsync; done"
	)
	c.event("the disk of serv-b grows and the spare disks of serv-b grow")
	c.sh(grown + "; " + write)
	_, _ = c.m.Try("systemctl", "reboot") // The machine may end before the answer.
	c.m.Await(c.t, "rebooted", "sh", "-c", "test -e /run/before-reset || echo rebooted")
	c.m.AwaitBoot(c.t)
	c.sh("cmp -n 6 /etc/hostname /dev/sdb; cmp /etc/hostname /var/old")

	c.event("the disk of serv-b fails and the disk of serv-b is replaced")
	c.sh("cmp -n 6 /dev/zero /dev/sdb; " + write)

	key := c.m.Must(c.t, "cat", "/etc/ssh/ssh_host_ed25519_key.pub")
	c.event("serv-b is replaced")
	c.m.AwaitBoot(c.t)
	c.sh(grown + "; for d in b c; do cmp -n 6 /dev/zero /dev/sd$d; done; for d in etc usr var; do test ! -e /$d/old; done")
	if c.site.Machine("client").Must(c.t, "ssh", "serv-b", "cat /etc/ssh/ssh_host_ed25519_key.pub") == key {
		c.t.Error("the new machine has the old host key")
	}
}

// startHeartbeat starts heartbeatd for this boot only, with one more line in ha.cf.
func (c machineCheck) startHeartbeat(line string) {
	c.t.Helper()
	c.sh(`cd /etc/ha.d; : >haresources; (umask 077; hb_keygen >authkeys)
		printf '%s\n' 'logfacility local0' 'keepalive 200ms' 'deadtime 3' 'initdead 6' 'bcast eth1' 'auto_failback off' 'node serv-a serv-b' '` + line + `' >ha.cf
		systemctl disable heartbeat; systemctl start heartbeat`)
}

// awaitReset waits until the machine has had exactly one reset in this subtest, and has booted again.
func (c machineCheck) awaitReset(cause machines.Cause) {
	c.t.Helper()
	testkit.Eventually(c.t, "a reset of "+c.m.Name(), func() bool { return len(c.m.Resets()) > c.earlier })
	c.m.AwaitBoot(c.t)
	c.sh("test ! -e /run/before-reset")
	if resets := c.m.Resets()[c.earlier:]; len(resets) != 1 || resets[0].Cause != cause {
		c.t.Errorf("the resets are %v, want one with the cause %q", resets, cause)
	}
}

func (c machineCheck) awaitConsole(text string) {
	c.t.Helper()
	if !testkit.Poll(testkit.Timeout, func() bool { return strings.Contains(c.m.Console(), text) }) {
		c.t.Fatalf("the console does not show %q:\n%s", text, c.m.Console())
	}
}

func (c machineCheck) sh(script string) {
	c.t.Helper()
	c.m.Must(c.t, "sh", "-exc", script)
}

func (c machineCheck) event(text string) {
	c.t.Helper()
	noError(c.t, machines.RunOnHost(c.site.Control(), "event", text))
}
