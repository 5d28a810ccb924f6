package kernel

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// These tests run heartbeatd in a guest with real drivers, and really reset that guest. QEMU then ends.

// takeover is when the peer starts the services, with deadtime 3 and no_quorum stop 5s.
const takeover = 9100 * time.Millisecond

const resetSetup = `hostname node1; mkdir -p /etc/ha.d /run/bin; cd /etc/ha.d
cp "$0" /run/bin/heartbeatd; for c in heartbeat hb; do ln -s heartbeatd /run/bin/$c; done
printf 'auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n' >authkeys; chmod 600 authkeys; : >haresources
printf 'logfile /dev/console\nkeepalive 0.5\ndeadtime 3\ninitdead 6\nbcast eth0\nauto_failback off\nnode node1\n' >ha.cf`

type resetGuest struct {
	*vm.Machine
	t       *testing.T
	program string
}

func bootResetGuest(t *testing.T, hardware, modules string) resetGuest {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := onTrixie(t)
	program, err := testkit.Build("heartbeatd")
	check(err)
	image, err := vm.BuildSharedOn(t.Context(), vm.TrixieForServers, dir, t.Logf, strings.Fields(modules)...)
	check(err)
	network, err := vm.NewNetwork()
	check(err)
	t.Cleanup(func() { network.Close() })
	g := resetGuest{vm.NewMachine(image, network, 1, dir), t, program}
	g.AddHardware(strings.Fields(hardware)...)
	check(g.Boot())
	t.Cleanup(func() {
		g.Kill()
		if t.Failed() {
			t.Log(g.console())
		}
	})
	g.sh(resetSetup)
	return g
}

func (g resetGuest) console() string {
	text, _ := os.ReadFile(g.Console())
	return string(text)
}

func (g resetGuest) sh(script string) string {
	g.t.Helper()
	r, err := g.Run(time.Minute, "PATH=/run/bin:/usr/sbin:/usr/bin", "/bin/sh", "-ec", script, g.program)
	if err != nil || r.Code != 0 {
		g.t.Fatalf("%s: exit code %d, %v: %s", script, r.Code, err, r.Out)
	}
	return r.Out
}

func (g resetGuest) wantReset(limit time.Duration, after string) {
	g.t.Helper()
	began := time.Now()
	if !g.AwaitDown(limit) {
		g.t.Fatalf("the guest is still running %s after %s", limit, after)
	}
	g.t.Logf("reset %.1f s after %s", time.Since(began).Seconds(), after)
}

func (g resetGuest) wantRunning(d time.Duration, after string) {
	g.t.Helper()
	if g.AwaitDown(d) {
		g.t.Fatalf("the guest was reset after %s", after)
	}
}

func (g resetGuest) awaitLog(text string, count int) {
	g.t.Helper()
	if err := testkit.Wait(time.Minute, text, func() bool { return strings.Count(g.console(), text) >= count }); err != nil {
		g.t.Fatal(err)
	}
}

func TestReset(t *testing.T) {
	g := bootResetGuest(t, "", "sd_mod scsi_debug")
	g.sh(`printf '#!/bin/sh\necho the client waits >/dev/console; read x </run/fail; sleep 0.5; exit 1\n' >/run/client; chmod 755 /run/client
		mkfifo /run/fail; echo 'failfast root /run/client' >>/etc/ha.d/ha.cf`)

	g.sh(`echo >/run/fail & HA_EMERGENCY=reboot unshare --pid --fork --mount-proc sh -c 'heartbeat -f; exit' || :`)
	g.awaitLog("rebooting the machine", 1)
	g.wantRunning(time.Second, "an emergency in a container")

	g.sh(`HA_EMERGENCY=reboot heartbeat`)
	g.awaitLog("the client waits", 2)
	// The disk now answers no command, so its shutdown would wait for the flush of its cache.
	g.sh(`cd /sys/bus/pseudo/drivers/scsi_debug; test -b /dev/sda; echo 4 >opts; echo 1 >every_nth; echo 0 >/proc/sys/kernel/sysrq; echo >/run/fail`)
	g.wantReset(takeover, "an emergency with a hung disk")
}

func (g resetGuest) startWithWatchdog(driver string) {
	g.t.Helper()
	g.sh(`cd /etc/ha.d; printf 'node node2\nwatchdog /dev/watchdog\n' >>ha.cf; printf 'no_quorum stop 5s\nwitness 127.0.0.1\n' >haext.cf; heartbeat`)
	if state := g.sh("hb --ask watchdog-drill state"); !strings.Contains(state, driver) {
		g.t.Fatalf("the watchdog is not %s: %s", driver, state)
	}
}

func (g resetGuest) hang() {
	g.t.Helper()
	g.sh(`kill -STOP $(cat /run/heartbeat.pid)`)
	g.wantReset(takeover, "a hang of heartbeat")
}

func TestWatchdogs(t *testing.T) {
	for name, c := range map[string]struct{ hardware, modules, driver string }{
		"i6300esb": {"-device i6300esb", "i6300esb", "i6300ESB"},
		"softdog":  {"", "softdog", "Software Watchdog"},
		"ipmi":     {"-device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc", "ipmi_si ipmi_watchdog", "IPMI"},
	} {
		t.Run(name, func(t *testing.T) {
			g := bootResetGuest(t, c.hardware, c.modules)
			g.startWithWatchdog(c.driver)
			g.wantRunning(5*time.Second, "the start")
			g.hang()
		})
	}
	t.Run("reload", func(t *testing.T) {
		g := bootResetGuest(t, "-device i6300esb", "i6300esb")
		g.startWithWatchdog("i6300ESB")
		g.awaitLog("Local status now set to: 'active'", 1)
		g.sh("hb --ask off node2 force; echo >>/etc/ha.d/ha.cf; heartbeat -r")
		g.awaitLog("Using watchdog device: /dev/watchdog", 2)
		g.wantRunning(12*time.Second, "a reload")
		// The daemon is stopped when it has closed the device, and has not opened it again. It has a real-time priority too.
		g.sh(`read pid </run/heartbeat.pid; fd=$(find /proc/$pid/fd -lname /dev/watchdog); echo >>/etc/ha.d/ha.cf; mkfifo /run/silent
			timeout 30 chrt -f 99 bash -c "kill -HUP $pid; while [ $fd -ef /dev/watchdog ]; do read -t 0.002 <>/run/silent; done; kill -STOP $pid"
			[ -z "$(find /proc/$pid/fd -lname /dev/watchdog)" ]`)
		g.wantReset(takeover+2*time.Second, "a hang during a reload")
	})
	t.Run("deadTCO", func(t *testing.T) {
		g := bootResetGuest(t, "-global ICH9-LPC.noreboot=true", "lpc_ich iTCO_wdt softdog")
		g.startWithWatchdog("iTCO_wdt")
		g.sh("hb --ask watchdog-drill begin")
		g.awaitLog("has not reset this machine in the drill", 1)
		g.hang()
	})
	t.Run("slowTCO", func(t *testing.T) {
		g := bootResetGuest(t, "-global ICH9-LPC.noreboot=false", "lpc_ich iTCO_wdt softdog")
		g.startWithWatchdog("iTCO_wdt")
		g.awaitLog("Local status now set to: 'active'", 1)
		g.sh("hb --ask off node2 force; echo >>/etc/ha.d/ha.cf; heartbeat -r") // A reload waits for a pending failover.
		g.awaitLog("Using watchdog device: /dev/watchdog1", 2)
		g.sh("heartbeat -k")
		g.wantRunning(takeover, "a reload and a stop")
		g.sh("heartbeat; hb --ask watchdog-drill begin")
		g.wantRunning(5*time.Second, "the first expiry")
		g.wantReset(takeover, "the first 5 s of the drill")
	})
}
