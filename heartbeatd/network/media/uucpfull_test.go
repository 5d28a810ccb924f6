package media

import (
	"os"
	"testing"

	"example.org/classicha.git/tests/kit/sickfs"
)

func TestAFullLockDirectoryDoesNotTakeAFreeLineAway(t *testing.T) {
	disk := sickfs.Tmpfs(t, t.TempDir())
	if _, err := lockTTY(disk.Dir, "/dev/ttyBusy", os.Getppid()); err != nil {
		t.Fatal(err)
	}
	disk.Fill()
	if _, err := lockTTYIfPossible(disk.Dir, "/dev/ttyFree", os.Getpid()); err != nil {
		t.Errorf("a free line: %v", err)
	}
	if _, err := lockTTYIfPossible(disk.Dir, "/dev/ttyBusy", os.Getpid()); err == nil {
		t.Error("got a line that another process has locked")
	}
}
