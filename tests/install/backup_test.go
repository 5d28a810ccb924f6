package install

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/tests/lab/manual"
)

const (
	earlierDay  = "2020-02-10"
	dayMarker   = "/var/lib/postgresql/backup-time"
	sparseImage = "/var/lib/postgresql/image"
)

// restoreEarlierDay adds old backups before the nodes are lost, and lets the guide restore one of them onto machines on
// which postgres has other IDs.
func restoreEarlierDay(f *fresh, b manual.Block) manual.Block {
	switch text := b.Text(); {
	case strings.Contains(b.After, "is replaced"):
		demandingData(f)
		backupsAroundMidnight(f)
	case strings.Contains(text, "ipmitool restic"):
		for _, m := range f.Nodes() {
			m.AwaitBoot(f.t)
			f.expect(m.Name(), `set -e; systemctl stop 'postgresql*'; usermod -u 777 postgres; groupmod -g 778 postgres
				chown -R postgres: /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql`, 0, "")
		}
	case strings.Contains(text, "hb restore -y /etc/backup/extract"):
		f.expect("serv-a", "hb restore -y /etc/backup/extract 2020-02-09", 1, "could not extract /etc")
		refuseToFillHoles(f)
		b.Lines = strings.Split(strings.Replace(strings.TrimSpace(text), "extract complete", "extract "+earlierDay, 1), "\n")
	}
	return b
}

// demandingData makes one backup with a sparse file that is longer than the disk, under the tag "sparse".
func demandingData(f *fresh) {
	f.expect("serv-a", "truncate -s 1G "+sparseImage+"; sync -f "+sparseImage+"; drbdadm wait-sync r0; hb check; true", 0, "a restore of r0 .* holes of sparse files")
	f.expect("serv-a", `set -e; hb backup postgresql; /etc/backup/restic unlock --remove-all
		/etc/backup/restic tag --add sparse latest; rm `+sparseImage+`; sync -f /var/lib/postgresql; hb backup postgresql`, 0, "")
}

// refuseToFillHoles previews the restore of that backup, which needs a restic that has --sparse.
func refuseToFillHoles(f *fresh) {
	f.expect("serv-a", "ssh -o StrictHostKeyChecking=accept-new serv-b true", 0, "")
	f.expect("serv-a", `sed 's/ $sparse$//' /etc/backup/extract | install /dev/stdin /root/filling; hb restore -n /root/filling sparse`, 1, "fills the holes")
	f.expect("serv-a", "! restic help restore | grep -q -e --sparse || hb restore -n /etc/backup/extract sparse", 0, "")
}

// guideBlock returns the commands of the block of a page that contains text.
func guideBlock(f *fresh, page, text string) string {
	blocks, err := manual.Read(filepath.Join(repo, "docs", page), "sh", "text")
	noError(f.t, err)
	i := slices.IndexFunc(blocks, func(b manual.Block) bool { return strings.Contains(b.Text(), text) })
	if i < 0 {
		f.t.Fatalf("%s has no block with %q", page, text)
	}
	return blocks[i].Text()
}

// backupsAroundMidnight lets the last two backups of a day fail, and applies the guide's retention.
func backupsAroundMidnight(f *fresh) {
	// The hook runs when restic has saved its snapshot, just before the script's drbdadm.
	backup := func(node, at, hook string, code int, output string) {
		f.t.Helper()
		f.expect("serv-a", fmt.Sprintf("echo %s >%s; sync -f %[2]s", at, dayMarker), 0, "")
		f.expect(node, fmt.Sprintf(`mkdir -p /run/fake; cd /run/fake; echo 'echo %s' >date; echo '#!/bin/sh' >drbdadm
			echo '%s; exec /usr/sbin/drbdadm "$@"' >>drbdadm; chmod +x *; cd /
			drbdadm view r0 now --mount-tag backup --exec 'PATH=/run/fake:$PATH exec /etc/backup/run'`, at, hook), code, output)
	}
	const fill = "dd if=/dev/urandom of=/var/lib/postgresql/filler bs=1M count=24 conv=notrunc,fsync"
	backup("serv-a", earlierDay+" 23:50:00", ":", 0, "complete")
	f.expect("serv-a", fill, 0, "")
	f.expect("serv-b", `set -e; drbdadm wait-sync r0; systemctl stop drbdd; rm /var/lib/drbdd/r0.snap; sed -i -E "s/(r0.snap) [0-9]+M/\1 16M/" /etc/drbdd.cf; systemctl start drbdd
		drbdadm adjust r0; drbdadm wait-sync r0; drbdadm snapshot-ack r0`, 0, "")
	backup("serv-b", earlierDay+" 23:55:00", "ssh -n serv-a "+fill, 20, "saved.*dropped")
	f.expect("serv-b", "! /etc/backup/restic snapshots | grep 23:55:00 && ! drbdadm snapshots r0 | grep view-", 0, "")
	backup("serv-a", earlierDay+" 23:58:00", "kill -9 $PPID", 137, "saved")
	backup("serv-a", "2020-02-11 00:50:00", ":", 0, "complete")

	// This makes a backup that has two snapshots.
	f.expect("serv-a", `drbdadm view r0 now --mount-tag backup --exec '/etc/backup/restic backup --host shop --tag data --force . >/var/log/backup-data.log &&
		/etc/backup/restic backup --host shop --tag config /etc /var/log/backup-data.log'`, 0, "")
	f.expect("serv-a", "set -e\n"+guideBlock(f, "how-to/backup.md", "--keep-daily"), 0, "")
	f.expect("serv-a", "set -e; mkdir /root/old; cd /root/old; cat >/root/extract-old <<'END'\n"+guideBlock(f, "how-to/backup.md", "backup-data.log")+`END
		for path in /etc /run/drbdd/mnt/r0@backup; do sh -e /root/extract-old latest $path; done
		test -s etc/ha.d/ha.cf; stat -c %U run/drbdd/mnt/r0@backup; cat run/drbdd/mnt/r0@backup/backup-time`, 0, "postgres\n2020-02-11 00:50:00\n$")
}

func earlierDayIsRestored(f *fresh) {
	f.expect("serv-a", "cat "+dayMarker+"; stat -c %u:%g /var/lib/postgresql", 0, "^"+earlierDay+" 23:50:00\n777:778\n$")
	f.expect("serv-a", "hb check --peer=all && hb backup postgresql", 0, "has succeeded on serv-b")
	f.expect("serv-a", "hb restore -y /etc/backup/extract complete", 1, "not a blank server")
}
