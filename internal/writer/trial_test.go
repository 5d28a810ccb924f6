package writer

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/kit/sickfs"
)

func TestQuickTrialNoticesAnExt4Error(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	lock(filepath.Join(disk.Dir, "state"))()
	trial := filepath.Join(disk.Dir, trialName)
	if err := quickTrial(trial); err != nil {
		t.Fatalf("a healthy file system fails the trial: %v", err)
	}
	// The option abort makes ext4 stop writing, as after an error. mount may then report a failure.
	if out, err := exec.Command("mount", "-o", "remount,errors=remount-ro,abort", disk.Dir).CombinedOutput(); err != nil {
		t.Logf("mount: %v: %s", err, out)
	}
	if err := os.WriteFile(trial, nil, 0o600); err == nil {
		t.Fatal("the file system is still writable")
	}
	if err := quickTrial(trial); !errors.Is(err, syscall.EROFS) && !errors.Is(err, syscall.EIO) {
		t.Errorf("the trial gives %v, want EROFS or EIO", err)
	}
}
