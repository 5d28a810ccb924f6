package drbdmeta

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPlantedLockFileIsIgnored(t *testing.T) {
	env := Env{LockDir: t.TempDir(), privateLockDir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(env.LockDir, "drbd-147-7"), 0o700); err != nil {
		t.Fatal(err)
	}
	run := &tool{env: env, minor: 7}
	defer run.close()
	if code := run.takeLock(); code != 0 || len(run.locks) != 1 {
		t.Errorf("exit code %d with %d locks, want 0 with the private lock", code, len(run.locks))
	}
}
