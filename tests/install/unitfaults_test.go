package install

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// awaitScript waits until a shell command succeeds.
func awaitScript(t *testing.T, m *machines.Machine, script string) {
	t.Helper()
	m.Await(t, "it holds", "sh", "-c", script+" && echo it holds")
}

func TestUnitsRestartTheDaemons(t *testing.T) {
	m := bootServing(t)
	sh := func(script string) { t.Helper(); m.Must(t, "sh", "-ec", script) }
	const supervised = "test -e /run/heartbeat/may-restart"

	awaitScript(t, m, supervised)
	sh("echo keepalvie 1 >>/etc/ha.d/ha.cf") // The restart must not read an edit that was never loaded.
	sh("systemctl daemon-reload; systemctl kill -s STOP --kill-who=main heartbeat drbdd")
	m.Await(t, "NRestarts=1", "systemctl", "show", "-p", "NRestarts", "heartbeat")
	awaitScript(t, m, supervised+" && timeout 2 drbdadm role user | grep -q Primary")
	sh("echo 1 >/srv/file; sync /srv/file; sed -i /keepalvie/d /etc/ha.d/ha.cf")

	// An emergency removes the marker before it kills the daemon.
	sh("rm /run/heartbeat/may-restart; systemctl kill -s KILL --kill-who=main heartbeat")
	awaitScript(t, m, "systemctl is-failed heartbeat")
	sh("systemctl start heartbeat; sed -i s/wfc-timeout.2/wfc-timeout\\ 0/g /etc/drbd.conf")

	shutDown(t, m)
	noError(t, m.PowerOn())
	awaitScript(t, m, "systemctl is-active systemd-user-sessions && hb_mon -s | grep -q 'waiting for the peer'")
	sh(`hb_mon -s | cut -d'"' -f2,4 | tr '"' ';' | sh -e`)
	awaitScript(t, m, "findmnt /srv")
}

func TestUnitsStopWithoutDrbdd(t *testing.T) {
	m := bootServing(t)
	sh := func(script string) { t.Helper(); m.Must(t, "sh", "-ec", script) }
	// beforeStop makes the stop of heartbeat run a command and then write to the mirror, as a database does.
	beforeStop := func(command string) {
		t.Helper()
		awaitScript(t, m, "findmnt /srv")
		_, _ = m.Try("drbdadm", "disconnect", "user") // The next drbdd then does not wait for the peer.
		sh(`cd /etc/ha.d/resource.d
			printf '%s\n' '#!/bin/sh' '[ $1 = pre-stop ] || exit 0' '` + command + `' 'date >/srv/file; sync /srv/file' >startstop; chmod +x startstop`)
	}
	const crash, awaitExit = "systemctl kill -s KILL --kill-who=main drbdd", "sleep 0.5"

	beforeStop(awaitExit)
	sh("timeout 100 systemctl restart drbdd heartbeat")

	beforeStop(awaitExit)
	sh("timeout 100 systemctl stop drbdd drbd heartbeat")
	awaitScript(t, m, "! findmnt /srv && ! systemctl is-active drbdd drbdd-guard")
	sh("systemctl start drbd heartbeat")

	beforeStop(crash)
	sh("timeout 100 systemctl restart heartbeat")

	beforeStop(crash)
	shutDown(t, m)
	log := readLog(t, m, "ha-log")
	last := log[strings.LastIndex(log, "Acquiring resource group"):]
	if !strings.Contains(last, "Heartbeat shutdown complete") || strings.Contains(log, "STOP failure") {
		t.Errorf("heartbeat has not stopped its group:\n%s", log)
	}
}
