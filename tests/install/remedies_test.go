package install

import (
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// TestRemedies lets the start of DRBD fail under systemd, and a service crash on a full file system.
func TestRemedies(t *testing.T) {
	needSystemd(t)
	f := &fresh{machines.NewSite(t, freshImage(t), machines.SiteOptions{}), t}
	defer f.Report("remedies")
	const (
		units = `mkdir -p /srv/notes; printf '[Service]\nExecStart=sleep infinity\n' | tee /etc/systemd/system/notes.service >/etc/systemd/system/other.service
			systemctl daemon-reload; `
		failedStart = `cp /etc/drbd.conf /run/good; systemctl stop heartbeat drbd; echo typo >>/etc/drbd.conf; ! systemctl start drbd && `
		repair      = `cat /run/good >/etc/drbd.conf && `
		connected   = `timeout 30 sh -c 'until drbdadm cstate r0 | grep -x Connected; do sleep 1; done'`
	)
	f.allowSSH()
	f.expect("serv-b", units, 0, "")
	f.expect("serv-a", units+`systemctl start notes && hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --replication=serv-a=198.51.100.11 \
		--replication=serv-b=198.51.100.12 --vip=192.0.2.10/24 --disk=/dev/sdb:/srv/notes --service=notes --apply -y &&
		sed -i '/^serv-a/s/$/ other/' /etc/ha.d/haresources && hb apply -y`, 0, "")

	f.expect("serv-b", failedStart+"systemctl stop drbd && sleep 1 && "+repair+"sleep 7 && ! drbdadm cstate r0", 0, "")
	f.expect("serv-b", failedStart+repair+connected, 0, "")
	f.expect("serv-b", "systemctl restart drbd heartbeat && "+connected, 0, "")

	const restarted = `timeout 40 sh -c 'until systemctl -q is-active notes; do sleep 1; done'`
	f.expect("serv-a", `other=$(systemctl show -P MainPID other); cat /dev/zero >/srv/notes/filler; sync; sleep 5
		systemctl kill -s KILL notes; sleep 1; `+restarted+` && [ $other = $(systemctl show -P MainPID other) ]`, 0, "")
	f.expect("serv-a", "sleep 5; systemctl kill -s KILL notes; sleep 15; ! systemctl is-active notes", 0, "")
	f.expect("serv-a", "rm /srv/notes/filler; "+restarted, 0, "")
}
