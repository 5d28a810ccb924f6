package install

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

const hbService = "/usr/libexec/heartbeat/hb_service"

const postgresShell = `v=$(ls /usr/lib/postgresql); cd /var/lib/postgresql/$v
sql() { runuser -u postgres -- psql -qAt "$@"; }
pid() { head -1 $1/postmaster.pid; }
check() { text=$(` + hbService + ` check ${1:-postgresql}) && echo "0 $text" || echo "$? $text"; }
hold() { systemd-run -q --uid=postgres psql -p $1 -c 'select pg_sleep(600)'; until pgrep -f '[l]ocal. SELECT'; do sleep 0.1; done; }
`

// TestPostgresCheck: the monitors restart the main instance if it serves nobody, and not for anything else.
func TestPostgresCheck(t *testing.T) {
	needSystemd(t)
	s := machines.NewImage(t, "postgresql", "procps", "dbus")
	s.Install(pack(t, "heartbeatd", "deb"))
	const monitor = "monitor postgresql interval=1s kill=2s restarts=9 "
	for file, text := range map[string]string{
		"/etc/ha.d/ha.cf":       "logfile /var/log/ha-log\nkeepalive 200ms\ndeadtime 2\ninitdead 3\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n",
		"/etc/ha.d/haresources": "serv-a postgresql\n",
		"/etc/ha.d/haext.cf":    monitor + "\n" + monitor + "codes=nagios " + hbService + " check postgresql\n",
		"/etc/ha.d/authkeys":    articleAuthkeys, "/etc/default/heartbeat": "HA_EMERGENCY=log\n",
	} {
		s.Write(file, text, 0o600)
	}
	s.Run("systemctl", "disable", "postgresql", "heartbeat")
	b := bootAlone(t, s)
	b.AwaitBoot(t)
	defer func() {
		if t.Failed() {
			t.Logf("ha-log:\n%s", readLog(t, b, "ha-log"))
		}
	}()
	run := func(script string) string { return b.Must(t, "sh", "-ec", postgresShell+script) }
	await := func(text, script string) { b.Await(t, text, "sh", "-c", postgresShell+script) }
	works := func() {
		await("0 postgresql answers", "check")
		await("[2]", `echo "[$(hb_mon -j | grep -o '"state": *"good"' | wc -l)]"`)
	}
	b.Must(t, "sh", "-ec", `v=$(ls /usr/lib/postgresql); [ -e /etc/postgresql/$v/main ] || pg_createcluster $v main
pg_createcluster $v reports -p 5433 -o max_connections=4 --start-conf=manual -- --no-sync; systemctl daemon-reload; systemctl start heartbeat`)
	works()
	// As on a standby that has received the files of a new instance, systemd does not know of it before the next start.
	run("echo auto >/etc/postgresql/$v/reports/start.conf; kill -9 $(pid main)")
	await("0 postgresql answers in all 2 instances", "check")
	works()
	first := run("pid main")
	run("kill -9 $(pid reports)")
	await("-reports.service is", "grep 'has failed: ' /var/log/ha-log")
	await("0 postgresql answers in all 2 instances", "check")
	works()
	failures := strings.Count(readLog(t, b, "ha-log"), "has failed: ")
	run("truncate -s 0 /var/log/postgresql/*-main.log")

	for _, c := range []struct{ action, question, answer, undo string }{
		{"pg_conftool $v main set port 5440", "check", "0 postgresql answers", "pg_conftool $v main set port 5432"},
		{"kill -STOP $(pid reports)", "hb_mon -j", "has an instance that is suspended", ""},
		{":", "check postgresql@$v-main", "0 postgresql@", ""},
		{":", "check postgresql@$v-reports", "2 postgresql@", "kill -CONT $(pid reports)"},
		{"hold 5433", "check", "use up max_connections", "pg_ctlcluster $v reports restart"},
		{`pg_conftool $v reports set synchronous_standby_names gone; pg_conftool $v reports set max_connections 9
			pg_ctlcluster $v reports restart; sql -p 5433 -c checkpoint
			systemd-run -q --uid=postgres psql -p 5433 -c 'create table t ()'`, "check", "wait for a synchronous replica",
			"pg_conftool $v reports remove synchronous_standby_names; pg_ctlcluster $v reports reload"},
		{"touch reports/standby.signal; pg_ctlcluster $v reports restart", "check", "is read-only", "pg_ctlcluster $v reports promote"},
		{"pg_ctlcluster $v reports stop", "hb_mon -j", "-reports.service is inactive (dead); start it", "pg_ctlcluster $v reports start"},
		{"runuser -u postgres -- pg_ctlcluster $v reports stop", "hb_mon -j", "exit-code; start it", "pg_ctlcluster $v reports start"},
		{"pg_dropcluster $v reports --stop", "hb_mon -j | grep -q 'start it' || check", "0 postgresql answers at", ":"},
	} {
		run(c.action)
		await(c.answer, c.question)
		if c.undo != "" {
			run(c.undo)
			works()
		}
		if run("pid main") != first || strings.Count(readLog(t, b, "ha-log"), "has failed: ") > failures {
			t.Fatalf("%s has caused a restart", c.action)
		}
	}
	if logged := run("grep FATAL /var/log/postgresql/*-main.log || :"); logged != "" {
		t.Errorf("the checks have left this in the log:\n%s", logged)
	}

	for _, c := range []struct{ fault, logged string }{
		{"hold 5432; kill $(pid main)", "is shutting down, and has made no progress"},
		{"kill -STOP $(pgrep -P $(pid main) -f walwriter)", "has a suspended walwriter"},
	} {
		run(c.fault)
		await(c.logged, "grep 'has failed: ' /var/log/ha-log")
		works()
		run("sql -c 'select txid_current()'")
	}
}
