package media

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyUsersOfTheDeviceCanLockIt(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const nobody = 65534
	dir := t.TempDir()
	tty, path := filepath.Join(dir, "ttyX"), filepath.Join(dir, "LCK..ttyX")
	for mode, honoured := range map[os.FileMode]bool{0o660: false, 0o666: true} {
		_ = os.Remove(path)
		if err := errors.Join(os.WriteFile(tty, nil, 0), os.Chmod(tty, mode), os.WriteFile(path, []byte("1\n"), 0o644), os.Chown(path, nobody, nobody)); err != nil {
			t.Fatal(err)
		}
		if _, err := lockTTY(dir, tty, os.Getpid()); (err != nil) != honoured {
			t.Errorf("device of mode %o, locked by another user: %v", mode, err)
		}
	}
	if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o700)); err != nil {
		t.Fatal(err)
	}
	if _, err := lockTTY(dir, tty, os.Getpid()); err != nil {
		t.Errorf("a directory in place of the lock file: %v", err)
	}
}
