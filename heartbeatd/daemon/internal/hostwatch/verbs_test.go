package hostwatch

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestApplyCountsWhileItChecksTheFiles(t *testing.T) {
	dir, noted := t.TempDir(), false
	w := Watcher{StateDir: dir, RunDir: dir + "/heartbeat", NoteVerb: func(runs bool) { noted = runs }}
	if err := errors.Join(os.Mkdir(dir+"/hb", 0o700), os.WriteFile(dir+"/hb/lock", []byte(`"hb apply" of root`), 0o600)); err != nil {
		t.Fatal(err)
	}
	lock, err := os.Open(dir + "/hb/lock")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lock.Close() }()
	for operation, want := range map[int]bool{unix.LOCK_EX: true, unix.LOCK_UN: false} {
		err := unix.Flock(int(lock.Fd()), operation)
		if w.readVerb(); noted != want || err != nil {
			t.Errorf("locked=%v: got %v, %v", want, noted, err)
		}
	}
}
