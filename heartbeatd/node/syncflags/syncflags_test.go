package syncflags

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

// volume is a mounted ext4.
type volume struct {
	t     *testing.T
	dir   string
	watch Watch
}

func newVolume(t *testing.T) volume {
	testkit.NeedPrograms(t, "mkfs.ext4")
	watch, err := NewWatch()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = watch.File.Close() })
	v := volume{t, sickfs.Tmpfs(t, t.TempDir()).Dir + "/data", watch}
	image := t.TempDir() + "/image"
	v.sh(`mkdir "$0"; mkfs.ext4 -q ` + image + ` 16M; mount -o loop ` + image + ` "$0"`)
	t.Cleanup(func() { _ = unix.Unmount(v.dir, 0) })
	return v
}

func (v volume) sh(script string) {
	v.t.Helper()
	const functions = `cd "$0" 2>/dev/null || :; postgres() { mkdir -p $1/base $1/global; touch $1/PG_VERSION $1/base/1; }; sqlite() { printf 'SQLite format 3\0' >$1; }; `
	if out, err := exec.CommandContext(v.t.Context(), "sh", "-ec", functions+script, v.dir).CombinedOutput(); err != nil { //nolint:gosec // The scripts are those of the tests.
		v.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// apply takes lines such as "yes www", and then compares the flags with words such as "www/a=S".
func (v volume) apply(flags string, lines ...string) {
	v.t.Helper()
	var list []config.SyncDir
	for _, line := range lines {
		value, dir, _ := strings.Cut(line, " ")
		list = append(list, config.SyncDir{Dir: v.dir + "/" + dir, Sync: value == "yes"})
	}
	table, _ := mounts.Read(mounts.Self)
	if err := Apply(list, mounts.Holding(table, v.dir), v.watch, false); err != nil {
		v.t.Error(err)
	}
	for word := range strings.FieldsSeq(flags) {
		name, want, _ := strings.Cut(word, "=")
		f, err := os.Open(v.dir + "/" + name) //nolint:gosec // The names are those of the tests.
		if err != nil {
			v.t.Fatal(err)
		}
		has, _ := unix.IoctlGetUint32(int(f.Fd()), unix.FS_IOC_GETFLAGS)
		_ = f.Close()
		if got := [...]string{"", "S", "D", "SD"}[has&syncFlag/syncFlag+2*(has&dirSyncFlag/dirSyncFlag)]; got != want {
			v.t.Errorf("%s has the flags %q, want %q", name, got, want)
		}
	}
}

func TestADatabaseKeepsItsSpeed(t *testing.T) {
	v := newVolume(t)
	v.sh(`mkdir -p www/up www/mail outside; touch www/up/a www/mail/m outside/x; ln -s ../outside www/link; mkfifo www/pipe; postgres www/db; postgres own`)
	v.apply("www=S www/up/a=S www/mail= www/mail/m= www/db= www/db/base/1= outside/x= own= own/base/1=", "yes www", "no www/mail", "yes own", "yes missing")
	v.sh(`touch www/up/new; postgres www/volumes/later/data`)
	v.apply("www/up/new=S www/volumes/later=S www/volumes/later/data= www/volumes/later/data/base/1=", "yes www")
	v.apply("www= www/up/new=", "no www")
}

func TestSQLiteGetsOnlyWhatItsCommitNeeds(t *testing.T) {
	v := newVolume(t)
	v.sh(`mkdir notes; sqlite notes/n.db; touch notes/n.db-journal`)
	v.apply("notes=D notes/n.db=", "yes notes")
	v.sh(`echo text >notes/upload`)
	v.apply("notes=S notes/upload=S", "yes notes")
	v.sh(`rm notes/upload`)
	v.apply("notes=S", "yes notes")
	v.sh(`mkdir broker; touch broker/mosquitto.db`)
	v.apply("broker=D broker/mosquitto.db=", "yes broker")
}

func TestOnlyTheFirstOtherFileWakesTheWatch(t *testing.T) {
	v := newVolume(t)
	due := func(script string, want bool) {
		t.Helper()
		v.sh(script)
		_ = v.watch.File.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
		if err := v.watch.Await(); (err == nil) != want {
			t.Errorf("after %q the watch returns %v", script, err)
		}
	}
	v.sh(`mkdir notes; sqlite notes/n.db`)
	v.apply("notes=D", "yes notes")
	due(`touch notes/n.db-journal; rm notes/n.db-journal`, false)
	due(`touch notes/n.db-wal; mkdir notes/uploads`, true)
	v.apply("notes=S notes/uploads=S", "yes notes")
	due(`touch notes/second`, false)
}

// A copy of the image has what a power cut would leave.
func TestFilesFromBeforeTheFlagAreFlushed(t *testing.T) {
	testkit.NeedPrograms(t, "debugfs", "e2fsck")
	v := newVolume(t)
	v.sh(`mkdir www; echo acknowledged >www/upload`)
	v.apply("www=S", "yes www")
	cut := t.TempDir() + "/cut"
	v.sh(`cp "$(losetup -nO BACK-FILE "$(findmnt -no SOURCE "$0")")" ` + cut + `; e2fsck -fy ` + cut + ` || :; debugfs -R 'cat www/upload' ` + cut + ` | grep acknowledged`)
}
