package views

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"example.org/classicha.git/drbdd/blockdev/fuse"
)

// Dirs are the daemon's run-dir and dev-dir.
type Dirs struct{ Run, Dev string }

// files holds the FUSE files and NBD sockets. 59-drbdd-no-probe.rules recognizes a view by this path.
func (d Dirs) files() string { return filepath.Join(d.Run, "views") }

// node does not start with "drbd", so that scripts and LVM filters that match /dev/drbd* do not find views.
func (d Dirs) node(name string) string { return filepath.Join(d.Dev, "view-"+name) }

// Mounts is the directory in which drbdadm view --exec mounts views.
func (d Dirs) Mounts() string { return filepath.Join(d.Run, "mnt") }

// Clean removes the views of a daemon that was killed. It must run before any new device is created: that device
// could get the loop number of a stale node, and a write to the "view" would then reach the mirror.
func (d Dirs) Clean() error {
	entries, err := os.ReadDir(d.files())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		file, node := filepath.Join(d.files(), e.Name()), d.node(e.Name())
		err = errors.Join(err, removeFile(node), fuse.Clean(file, node), removeFile(file))
	}
	return err
}

func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
