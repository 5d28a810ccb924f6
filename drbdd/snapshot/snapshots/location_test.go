package snapshots

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/internal/mounts"
)

func TestMirrorBelowStackedDevices(t *testing.T) {
	sys := t.TempDir()
	for file, text := range map[string]string{
		"7:0/dev": "7:0", "7:0/p1/partition": "1", "253:0/slaves/p1/dev": "259:0", "7:1/loop/backing_file": "/lvm/image",
	} {
		path := filepath.Join(sys, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text+"\n"), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("7:0/p1", sys+"/259:0"); err != nil {
		t.Fatal(err)
	}
	l := locator{sys: sys, mirrors: map[string]string{"7:0": "/dev/drbd0"}, mounts: []*mounts.Mount{
		{Mountpoint: "/", Major: 8}, {Mountpoint: "/lvm", Major: 253}, {Mountpoint: "/loop", Major: 7, Minor: 1}, {Mountpoint: "/lvm/local", Major: 8},
	}}
	for path, want := range map[string]bool{"/lvm/s": true, "/loop/s": true, "/lvm2/s": false, "/lvm/local/s": false} {
		if got := l.belowFile(path, maxStack); (got != "") != want {
			t.Errorf("%s is on %q", path, got)
		}
	}
}
