package private

import (
	"os"
	"testing"

	"example.org/classicha.git/internal/lockfile"
)

func TestExistingDirectory(t *testing.T) {
	for _, mode := range []os.FileMode{0o700, 0o750, 0o777} {
		dir := t.TempDir()
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		_ = os.Chown(dir, 65534, -1) // This works only for root.
		if err := Dir(dir); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 || lockfile.Owner(info) != os.Geteuid() {
			t.Errorf("mode %o: got %+v, %v", mode, info, err)
		}
	}
}
