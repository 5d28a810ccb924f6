package devnode

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// SetLinks makes names, which are relative to the directory of a node, its symbolic links, and removes those of
// earlier calls. Unlike the links of udev, they exist at once, and on a Secondary too.
func SetLinks(node string, names []string, log func(format string, args ...any)) (err error) {
	dir := filepath.Dir(node)
	roots, _ := filepath.Glob(filepath.Join(dir, "drbd_*"))
	for _, root := range append(roots, filepath.Join(dir, "drbd/by-res"), filepath.Join(dir, "drbd/by-disk")) {
		_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
			if isLink(path, node) && !slices.ContainsFunc(names, func(name string) bool { return filepath.Join(dir, name) == path }) {
				for path != dir && os.Remove(path) == nil { // An empty directory would be in the way of a later link.
					path = filepath.Dir(path)
				}
			}
			return nil
		})
	}
	for _, name := range names {
		if path := filepath.Join(dir, name); filepath.IsLocal(name) && !isLink(path, node) {
			err = errors.Join(err, link(path, node, log))
		}
	}
	return err
}

// linkTarget begins each link with "./", which distinguishes it from a link that the operator has made.
func linkTarget(path, node string) string {
	target, _ := filepath.Rel(filepath.Dir(path), node)
	return "./" + target
}

func isLink(path, node string) bool {
	target, err := os.Readlink(path)
	return err == nil && target == linkTarget(path, node)
}

func link(path, node string, log func(format string, args ...any)) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != fs.ModeSymlink {
		if err := MoveAside(path, log); err != nil {
			return err
		}
	}
	// udev runs this too, so the name must never be missing in between.
	scratch, err := os.MkdirTemp(filepath.Dir(node), ".drbd")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	if err := os.Symlink(linkTarget(path, node), scratch+"/link"); err != nil {
		return err
	}
	return os.Rename(scratch+"/link", path)
}
