package drillstate

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func shell(t *testing.T, dir, script string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "sh", "-ec", `cd "$0"; `+script, dir).CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
}

func TestOnlyWhatAStartDependsOnChangesAStamp(t *testing.T) {
	root := t.TempDir()
	shell(t, root, "mkdir -p etc/ssl var/lib/dpkg usr/lib/locale/C db/15/main/base/1; touch etc/ssl/key db/15/main/PG_VERSION db/15/main/auto.conf")
	stamps := func() [2]uint32 { return [2]uint32{StampHost(root).Sum, StampSettings(root + "/db")} }
	for script, want := range map[string]bool{
		"echo x >>etc/passwd": true, "chmod 400 etc/ssl/key": true, "echo x >var/lib/dpkg/status": true, "rmdir usr/lib/locale/C": true,
		"echo x >>db/15/main/auto.conf": true, "chmod 777 db/15/main": true, "chmod 711 db/15": true, "mkdir db/15/main/base/2": true,
		"touch etc/resolv.conf etc/.passwd.swp": false, "mkdir db/15/main/base/pgsql_tmp db/uploads": false,
		"echo x | tee db/15/main/postmaster.pid db/15/main/base/1/7": false, "mkfifo db/pipe.conf": false,
	} {
		before := stamps()
		if shell(t, root, script); (stamps() != before) != want {
			t.Errorf("%s: want a change: %v", script, want)
		}
	}
}

func TestPackageManagerIsNoticedByItsLock(t *testing.T) {
	root := t.TempDir()
	shell(t, root, "mkdir -p var/lib/dpkg")
	f, err := os.Create(root + packageLocks[0])
	if err != nil || StampHost(root).Installing {
		t.Fatal("a file that is not locked counts", err)
	}
	defer func() { _ = f.Close() }()
	if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil || !StampHost(root).Installing {
		t.Error("the lock is not noticed", err)
	}
}
