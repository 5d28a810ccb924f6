package host

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/infile"
)

// largestTree is the limit for all files of ReadTree together.
const largestTree = 64 << 20

func (l *local) ReadTree(_ context.Context, dir string, wanted func(string) bool) (list []Content, _ error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, err
	}
	size := 0
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.Name() == ".git" || samefiles.IsLeftover(entry.Name()) || !strings.Contains(name, "/") && !wanted(name):
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		c, err := contentOf(filepath.Join(dir, name), entry)
		c.Path = name
		if list, size = append(list, c), size+len(c.Data); len(list) > manifest.MaxEntries || size > largestTree {
			return fmt.Errorf("it has more than %d entries or %s", manifest.MaxEntries, infile.Size(largestTree))
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s cannot be read: %w", dir, err)
	}
	return list, nil
}

func contentOf(file string, entry fs.DirEntry) (Content, error) {
	info, err := entry.Info()
	if err != nil {
		return Content{}, err
	}
	c := Content{Kind: manifest.File, Mode: uint32(info.Mode() & 0o755), User: "root", Group: "root"}
	switch entry.Type() {
	case 0:
		c.Data, err = infile.Read(file, largestTree)
	case fs.ModeDir:
		c.Kind = manifest.Dir
	case fs.ModeSymlink:
		var target string
		target, err = os.Readlink(file)
		c.Kind, c.Mode, c.Data = manifest.Link, 0o777, []byte(target)
	default:
		err = fmt.Errorf("%s is a special file; remove it", manifest.Printable(file))
	}
	return c, err
}
