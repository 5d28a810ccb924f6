package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// backupStory runs the scripts of the guide on a local repository. $1 is restic, and $2 the guide.
const backupStory = `
top=$PWD guide=$2; mkdir etc data; echo x >etc/file
relocate() { sed "s| /etc$| $top/etc|; s|/etc/backup|$top|g"; }
for script in run extract; do relocate <"${guide%/*}/../examples/restic/$script" >$script; done
grep -E '^/etc/backup/restic (unlock|forget)' "$guide" | relocate >retention
printf '#!/bin/sh\nRESTIC_PASSWORD=x exec %s -r %s/repo --no-cache "$@"\n' "$1" "$top" >restic
printf '#!/bin/sh\n[ "$3" != bad ]\n' >drbdadm
chmod +x run extract restic drbdadm; PATH=$top:$PATH
backup() (cd data; echo $1 >name; DRBD_RESOURCE=r0 DRBD_VIEW=$1 DRBD_SNAPSHOT=view-$1 ../run)
restores() (rm -rf new; mkdir new; cd new; ../extract $1 $top/data; grep -x $2 .$top/data/name)
restic init; truncate -s 32M data/image

mkfifo input; restic backup --stdin <>input >/dev/null 2>&1 & holder=$!
trap 'kill -9 $holder 2>/dev/null || :' EXIT
timeout 60 sh -c 'until ls repo/locks | grep -q .; do sleep 0.1; done'
backup locked
if backup bad; then exit 1; fi
restores complete locked
restic version | grep ' 0.14' || [ $(du -sk new | cut -f 1) -lt 1024 ]

kill -9 $holder; wait $holder || :
sh -e retention
restores view-locked locked
backup later
restores complete later
[ $(restic snapshots --tag complete | grep -c view-) = 2 ]
`

// Since 0.17, restic cannot tag a snapshot while any other lock exists.
func TestBackupGuideBesideALock(t *testing.T) {
	testkit.NeedSystem(t)
	guide, err := filepath.Abs("../../docs/how-to/backup.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, restic := range []string{"/usr/bin/restic", filepath.Join(os.Getenv(testkit.SystemEnv), "../object-stores/bin/restic")} {
		cmd := exec.CommandContext(t.Context(), "sh", "-exc", backupStory, "sh", restic, guide)
		cmd.Dir = t.TempDir()
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", restic, err, out)
		}
	}
}
