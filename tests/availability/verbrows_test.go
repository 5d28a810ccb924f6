package availability

import (
	"fmt"
	"slices"
)

// verbParts are the parts of make bench-verbs. Each one gets a new cluster.
var verbParts = map[string][]verbRow{
	"everyday": everydayRows,
	"changes":  changeRows(),
	"large":    adding("large", "/dev/sdd", "192.0.2.22", 8082, 200000),
	"data":     slices.Concat([]verbRow{{name: "apply, a backup", prepare: backupFiles, script: "hb apply -y"}}, dataRows(0), dataRows(400)),
}

// verbRow is a line of make bench-verbs. Its scripts run on serv-a, and only the second one is measured.
type verbRow struct {
	name, prepare, script string
	event                 string // It follows prepare.
	unit                  string // The outage is that of this unit on serv-a. Without it, it is that of PostgreSQL's client.
}

const (
	backHome = "hb move -y postgresql serv-a; hb status --wait"
	allIdle  = "hb status --wait --timeout=120"
)

// adding returns the rows of a service with that many files. The service has a check, so that the status is OK.
func adding(name, disk, ip string, port, files int) []verbRow {
	unit := fmt.Sprintf(`printf '[Service]\nExecStart=/usr/bin/python3 -m http.server -d /run %d\nStateDirectory=%s\n' >/etc/systemd/system/%[2]s.service; systemctl daemon-reload`, port, name)
	size := fmt.Sprintf(", %d files", files)
	return []verbRow{
		{name: "add" + size, unit: name,
			prepare: fmt.Sprintf("%s\nssh serv-b sh <<'END'\n%[1]s\nEND\nsystemctl start %s; sleep 1; cd /var/lib/%[2]s; %s; sync; sleep 3", unit, name, makeFiles(files)),
			script:  fmt.Sprintf("hb add -y %s --disk=%s:/var/lib/%[1]s --vip=%[3]s/24", name, disk, ip)},
		{name: "stop" + size, script: "hb stop -y " + name},
		{name: "start" + size, script: "hb start -y " + name},
		{name: "drill" + size, prepare: allIdle, script: "ssh serv-b hb drill -y --back " + name},
		{name: "remove" + size, prepare: allIdle, script: "hb remove -y " + name, unit: name},
	}
}

// makeFiles fills the working directory with small files, a hundred in each directory.
func makeFiles(n int) string {
	return fmt.Sprintf("for d in $(seq %d); do mkdir $d; for f in $(seq 100); do echo $d $f >$d/$f; done; done", n/100)
}

var everydayRows = []verbRow{
	{name: "status", prepare: allIdle, script: "hb status"},
	{name: "check", script: "hb check --peer=all"},
	{name: "timeline", script: "hb timeline"},
	{name: "report", script: "hb report /tmp/report.tgz"},
	{name: "tune", script: "hb tune -y"},
	{name: "maint", script: "hb maint on; hb maint off"},
	{name: "restart", prepare: allIdle, script: "hb restart -y postgresql"},
	{name: "move", prepare: allIdle, script: "hb move -y postgresql"},
	{name: "rolling", prepare: backHome, script: "hb rolling -y true"},
	{name: "rekey", prepare: backHome, script: "hb rekey -y"},
}

func changeRows() []verbRow {
	const limit = "tc qdisc replace dev eth1 root tbf rate 100mbit burst 256k latency 20ms"
	return slices.Concat([]verbRow{
		{name: "apply, one line", script: "hb apply -y", prepare: allIdle + "; echo metrics 127.0.0.1:9664 >>/etc/ha.d/haext.cf"},
		{name: "undo", script: "hb undo -y"},
	}, adding("small", "/dev/sdc", "192.0.2.21", 8081, 100), []verbRow{
		{name: "apply, 4500 files", script: "hb apply -y",
			prepare: allIdle + "; mkdir -p /srv/site; cd /srv/site; " + makeFiles(4500) + "; echo same /srv/site >>/etc/ha.d/haext.cf"},
		{name: "move, 300 MiB dirty at 100 Mbit/s", script: "hb move -y postgresql",
			prepare: backHome + "; " + limit + "; dd if=/dev/zero of=/var/lib/postgresql/burst bs=1M count=300"},
	})
}

// backupFiles keeps the backup on the witness, which is the only machine that survives a restore.
const backupFiles = `printf '#!/bin/sh\ntar -c "$PWD" /etc | ssh witness "cat >backup.tar"\n' >/etc/backup; chmod +x /etc/backup
	printf 'same /etc/backup\nbackup postgresql every=24h /etc/backup\n' >>/etc/ha.d/haext.cf
	echo snapshot-store r0 /var/lib/r0.snap 256M >>/etc/drbdd.cf`

// dataRows returns the rows that depend on the size of the data. A new database has about 40 MiB.
func dataRows(extraMiB int) []verbRow {
	rows := []verbRow{
		{name: "scrub", script: "drbdadm scrub --wait r0",
			prepare: fmt.Sprintf("%s; dd if=/dev/urandom of=/var/lib/postgresql/extra bs=1M count=%d conv=fsync", backHome, extraMiB)},
		{name: "verify", script: "drbdadm verify r0; timeout 600 sh -c 'while drbdadm cstate r0 | grep -q Verify; do sleep 0.1; done'"},
		{name: "disk replace (a resync)", prepare: "ssh serv-b drbdadm detach r0", event: "the disk of serv-b is replaced", script: "hb disk replace -y postgresql serv-b"},
		{name: "disk grow", prepare: "ssh serv-b drbdadm snapshot-ack r0; " + allIdle, event: "the disk of serv-a grows and the disk of serv-b grows",
			script: "hb stop -y postgresql; hb disk grow -y postgresql; hb start -y postgresql"},
		{name: "node add", prepare: allIdle, event: "serv-b is replaced", script: "hb node add -y serv-b"},
		{name: "backup", prepare: allIdle, script: "hb backup -y postgresql"},
		{name: "restore", event: "serv-a loses power and serv-b is replaced and serv-a is replaced",
			script: `hb restore -y -- sh -c 'ssh witness cat backup.tar | tar -x --numeric-owner "${0#/}"'`},
	}
	for i := range rows {
		rows[i].name += fmt.Sprintf(", %d MiB", 40+extraMiB)
	}
	return rows
}
