package install

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// jobStates are the rows of the table in docs/reference/resources.md. Each job gets into its state soon after its timer starts.
var jobStates = []struct{ name, settings, state, paused string }{
	{"idle", "ExecStart=true", "dead", "dead"},
	{"failing", "ExecStart=false", "failed", "failed"},
	{"restarting", "ExecStart=false\nRestart=on-failure\nRestartSec=1h", "auto-restart", "dead|failed"},
	{"starting", "Type=oneshot\nExecStart=/opt/tick", "start", "start"},
	{"queued", "ExecStart=/opt/tick\n[Unit]\nAfter=starting.service", "dead", "dead"},
	{"running", "ExecStart=/opt/tick", "running", "running"},
	{"exited", "Type=oneshot\nExecStart=true\nRemainAfterExit=yes", "exited", "dead"},
	{"stopping", "ExecStart=true\nExecStopPost=/opt/tick", "stop-post", "stop-post"},
	{"refusing", "ExecStart=/opt/tick\n[Unit]\nRefuseManualStop=yes", "running", "running"},
	{"escaping", "ExecStart=/opt/escape", "running", "dead|failed"},
}

const jobPrograms = `set -e; mkdir -p /srv/notes /opt; cd /opt
cat >tick <<'END'
#!/bin/sh
trap '' TERM
until [ -e /run/finish ]; do echo >>/run/ticks; sleep 0.1; done
END
cat >escape <<'END'
#!/bin/sh
mkdir /sys/fs/cgroup/escaped || exec /opt/tick
sh -c 'echo $$ >/sys/fs/cgroup/escaped/cgroup.procs; exec /opt/tick'
exit
END
printf '#!/bin/sh\necho $(($(date +%%s) / 15)) >>/srv/notes/runs\n' >count; chmod +x tick escape count
cd /etc/systemd/system
printf '[Service]\nExecStartPre=rm -f /run/hung\nExecStart=sleep infinity\n' | tee other.service >notes.service
printf '[Service]\nType=oneshot\nExecStart=/opt/count\n' >count.service
printf '[Timer]\nOnCalendar=*:*:0/15\nPersistent=true\nAccuracySec=1ms\n' >count.timer
`

// snapshot prints what a command that only looks must not change. It leaves out the logs and our own state.
const snapshot = `snapshot() { for node in serv-a serv-b; do ssh $node '
	find /etc /home /opt /root /srv /tmp /var -xdev \( -path /var/log -o -path /var/lib/heartbeat -o -path /var/lib/drbd \) -prune -o \
		-type d -printf "%p %m %u\n" -o -printf "%p %m %u %s %T@\n" | sort
	findmnt -rn | grep -v /run/user | sort
	systemctl list-units --plain --no-legend | cut -d" " -f1 | grep -Ev "^(session-|user|run-user)"
	systemctl list-unit-files --no-legend | grep -v ^session- | tr -s " "'; done; }; `

// TestJobStates takes jobs in each state through a pause, a recovery and a switchover, with the real systemd.
func TestJobStates(t *testing.T) {
	needSystemd(t)
	f := &fresh{machines.NewSite(t, freshImage(t), machines.SiteOptions{Witness: true}), t}
	defer f.Report("job-states")
	const idle, ok = "rm -f /run/ticks && sleep 2 && test ! -e /run/ticks", "timeout 60 hb status --wait"
	const await = `await() { timeout ${2:-60} sh -c "until $1; do sleep 0.2; done" || { echo "never: $1"; exit 1; }; }; `
	units, timers, inStates, paused := jobPrograms, "", await, await
	for i, j := range jobStates {
		units += fmt.Sprintf("printf '[Service]\\nTimeoutStopSec=1h\\n%s\\n' >%s.service\n", j.settings, j.name)
		units += fmt.Sprintf("printf '[Timer]\\nOnActiveSec=%dms\\nAccuracySec=1ms\\n' >%s.timer\n", 200+100*i, j.name)
		timers += " " + j.name + ".timer"
		inStates += fmt.Sprintf("await 'systemctl show -P SubState %s | grep -qEx \"%s\"'; ", j.name, j.state)
		paused += fmt.Sprintf("await 'systemctl show -P SubState %s | grep -qEx \"%s\"' 1; ", j.name, j.paused)
	}
	inStates += "systemctl list-jobs | grep 'queued.*waiting'"
	f.allowSSH()
	f.expect("client", `ssh serv-a 'ssh-keyscan witness >>.ssh/known_hosts; cat .ssh/id_ed25519.pub' | ssh witness 'cat >>.ssh/authorized_keys'`, 0, "")
	f.expect("serv-b", units+"systemctl daemon-reload", 0, "")
	f.expect("serv-a", units+"systemctl daemon-reload; systemctl start notes", 0, "")
	const setUp = `hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 \
		--vip=192.0.2.10/24 --disk=/dev/sdb:/srv/notes --service=notes `
	f.expect("client", snapshot+"snapshot >/tmp/before; ssh serv-a "+setUp+"-n </dev/null && snapshot | diff /tmp/before -", 0, "")
	f.expect("serv-a", setUp+`--apply -y &&
		sed -i 's/^drill .*/drill all auto=no\nproofs_exclude 192.0.2.10/' /etc/ha.d/haext.cf && hb apply -y && hb witness witness -y && `+ok, 0, "")

	f.expect("client", snapshot+`snapshot >/tmp/before
		for verb in 'check --peer=all' 'add other -n' 'remove --all -n' 'move notes -n' 'stop notes -n' 'restart notes -n' 'apply -n' 'undo -n' 'tune -n' 'rekey -n' \
			'rolling -n -- true' 'witness witness -n' 'start notes -n' 'disk replace notes serv-b -n' 'disk grow notes -n' \
			'disk discard notes serv-b -n' 'node add serv-b -n' 'backup notes -n' 'restore -n true' status timeline; do ssh serv-a hb $verb </dev/null; done
		ssh serv-b hb drill --standby && snapshot | diff /tmp/before -`, 0, "")

	// However fast the switchovers are, they must go on for three due times.
	f.expect("serv-a", `sed -i '/^serv-a/s/$/ count.timer/' /etc/ha.d/haresources && hb apply -y || exit
		end=$(($(date +%s) + 47))
		while [ $(date +%s) -lt $end ]; do for node in serv-b serv-a; do timeout 60 hb move notes -y --force && sleep 2 || exit; done; done
		cat /srv/notes/runs; [ $(wc -l </srv/notes/runs) -ge 3 ] && seq $(sed -n '1p;$p' /srv/notes/runs) | diff - /srv/notes/runs`, 0, "")

	f.expect("serv-a", `sed -i '/^serv-a/s/$/`+timers+`/' /etc/ha.d/haresources
		echo 'monitor notes interval=1s kill=3s /usr/bin/test ! -e /run/hung' >>/etc/ha.d/haext.cf; hb apply -y && `+"{ "+inStates+"; }", 0, "")
	cables := "the client cable of serv-a is X and the replication cable of serv-a is X and the management cable of serv-a is X"
	cables += " and " + strings.ReplaceAll(cables, "serv-a", "serv-b")
	noError(t, f.Event(strings.ReplaceAll(cables, "X", "pulled")))
	f.expect("serv-a", await+`await 'journalctl -t heartbeat | grep "paused in"'; `+paused+idle+" && ! systemctl list-jobs | grep queued", 0, "")
	noError(t, f.Event(strings.ReplaceAll(cables, "X", "plugged in")))
	f.expect("serv-a", await+"await 'test -e /run/ticks' && "+ok+" && { "+inStates+"; }", 0, "")

	// Each job would delay the restart by an hour.
	f.expect("serv-a", await+"touch /run/hung; await 'test ! -e /run/hung' 120 && hb cleanup && "+ok+" && { "+inStates+"; }", 0, "")

	f.expect("serv-a", "(sleep 25; touch /run/finish) & timeout 90 hb move notes -y --force && rm /run/finish && "+idle, 0, "systemctl kill -s KILL")
}
