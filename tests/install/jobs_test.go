package install

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

const jobUnits = `set -e; cd /etc/systemd/system; mkdir -p /srv/notes
printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' | tee other.service >notes.service
printf '[Service]\nType=oneshot\nExecStart=sh -c "while sleep 0.1; do echo >>/run/ticks; done"\n' >mail.service
printf '[Timer]\nUnit=mail.service\nOnCalendar=*:*:*\nAccuracySec=1ms\n[Install]\nWantedBy=timers.target\n' >jobs.timer
printf '[Service]\nExecStart=cat\nStandardInput=socket\n' >echo@.service
printf '[Socket]\nListenStream=7\nAccept=yes\n[Install]\nWantedBy=sockets.target\n' >echo.socket
systemctl daemon-reload`

// TestJobsOnXFS follows the services of a timer and of a socket through the life of a group.
func TestJobsOnXFS(t *testing.T) {
	needSystemd(t)
	f := &fresh{machines.NewSite(t, freshImage(t, "xfsprogs"), machines.SiteOptions{Witness: true, DiskSize: 400 << 20}), t}
	defer f.Report("jobs")
	const idle = "rm -f /run/ticks && sleep 2 && test ! -e /run/ticks"
	const await = `await() { timeout 90 sh -c "until $1; do sleep 0.5; done"; }; `
	f.allowSSH()
	f.expect("client", `ssh serv-a 'ssh-keyscan witness >>.ssh/known_hosts; cat .ssh/id_ed25519.pub' | ssh witness 'cat >>.ssh/authorized_keys'`, 0, "")
	f.expect("serv-b", jobUnits, 0, "")
	f.expect("serv-a", jobUnits+"; systemctl start notes jobs.timer; echo first >/srv/notes/a; echo '@daily root ls /srv/notes' >/etc/crontab", 0, "")
	f.expect("serv-a", `hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 \
		--vip=192.0.2.10/24 --disk=/dev/sdb:/srv/notes --fstype=xfs --sync --service=notes --service=echo.socket --service=jobs.timer --apply -y`,
		0, `STOP.*mail.service.*Warning: the cron job.*\[1\]`)
	f.expect("serv-a", "hb witness witness -y && grep no_quorum /etc/ha.d/haext.cf", 0, "stop 5s")

	cables := "the client cable of serv-a is X and the replication cable of serv-a is X and the management cable of serv-a is X"
	cables += " and " + strings.ReplaceAll(cables, "serv-a", "serv-b")
	noError(t, f.Event(strings.ReplaceAll(cables, "X", "pulled")))
	f.expect("serv-a", await+`await 'journalctl -t heartbeat | grep "paused in"' && `+idle+" && ! hb active notes", 0, "")
	noError(t, f.Event(strings.ReplaceAll(cables, "X", "plugged in")))
	f.expect("serv-a", await+"await 'test -e /run/ticks' && hb status --wait && runuser -u nobody hb active notes", 0, "")

	f.expect("serv-a", "exec 3<>/dev/tcp/127.0.0.1/7 && hb move notes -y && timeout 5 cat <&3 && "+idle, 0, "")
	f.expect("serv-a", await+"systemctl start --no-block mail; await 'hb_mon -s | grep CRITICAL' && systemctl stop mail && hb status --wait", 0, "jobs.timer")
	f.expect("serv-a", await+"rm /etc/systemd/system/mail.service; systemctl daemon-reload; await 'hb_mon -s | grep mail.service'", 0, "")
	f.expect("serv-b", "hb apply --overwrite -y && hb status --wait && hb add other -y && hb remove notes -y", 0, "")
	f.expect("serv-b", "hb add notes echo.socket jobs.timer --disk=/dev/sdb --overwrite=/dev/sdb --name=office -y "+
		"--replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 && hb status --wait", 0, "The data stays")
	f.expect("serv-b", "echo second >/srv/notes/b", 0, "")
	noError(t, f.Nodes()[1].PowerOff())
	f.expect("serv-a", await+"await 'hb active office'; cat /srv/notes/?; grep /srv/notes /proc/mounts", 0, "first.second.* xfs rw,sync")
}
