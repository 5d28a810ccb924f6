package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/internal/infile"
)

// filesystem is a mount that the cluster manages.
type filesystem struct {
	entry
	device, dir string // dir has its symbolic links resolved
	bind        bool   // device is a directory
	mounted     bool   // on this node, now
}

// moves reports whether the contents follow the group to another node.
func (f *filesystem) moves() bool { return !f.Spec().FS.InMemory() }

func (a *audit) findFilesystems() {
	for _, e := range a.entries() {
		mount := e.Spec().FS
		if !path.IsAbs(mount.Dir) || path.Clean(mount.Dir) == "/" {
			continue
		}
		f := &filesystem{entry: e, device: mount.Device, dir: a.resolve(mount.Dir).path, bind: mount.IsBind()}
		f.mounted = slices.ContainsFunc(a.Mounts, func(m Mount) bool { return m.Dir == f.dir || m.Dir == path.Clean(mount.Dir) })
		a.filesystems = append(a.filesystems, f)
	}
}

// within reports whether name is dir or lies below it.
func within(name, dir string) bool {
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// holding returns the innermost managed file system that contains a resolved path, or nil.
func (a *audit) holding(name string) (inner *filesystem) {
	for _, f := range a.filesystems {
		if within(name, f.dir) && (inner == nil || len(f.dir) > len(inner.dir)) {
			inner = f
		}
	}
	return inner
}

// place is where a path leads while all groups run.
type place struct {
	path  string
	on    *filesystem   // nil if the cluster does not manage the file system
	needs []*filesystem // all that must be mounted to reach it
}

func (p place) visible() bool { return p.on == nil || p.on.mounted }

const (
	maxLinks     = 40   // This is the kernel's limit for the symbolic links in one path.
	maxPath      = 4096 // This is its limit for the length of a path.
	maxSteps     = 1024 // No more components of a path and its links are followed.
	bytesPerStep = 256  // Searching so much text is about as much work as following one component.
)

// resolve follows symbolic links and the bind mounts of haresources. It follows no link below a mount point whose file
// system is not mounted here, because the mount will hide that link.
func (a *audit) resolve(name string) place {
	p := place{path: "/"}
	rest := strings.Split(name, "/")
	for links, steps := 0, 0; len(rest) > 0 && links <= maxLinks; steps++ {
		if a.work.Add(1); steps > maxSteps || len(p.path) > maxPath {
			p.path = path.Join(p.path, strings.Join(rest, "/"))
			break
		}
		p.path, rest = path.Join(p.path, rest[0]), rest[1:]
		p.on = a.holding(p.path)
		target := ""
		switch {
		case p.on != nil && p.on.dir == p.path:
			if !slices.Contains(p.needs, p.on) {
				p.needs = append(p.needs, p.on)
			}
			if p.on.bind {
				target = p.on.device
			}
		case p.visible():
			target, _ = os.Readlink(a.Root + p.path)
		}
		if target != "" {
			links++
			if p.path = path.Dir(p.path); path.IsAbs(target) {
				p.path = "/"
			}
			rest = append(strings.Split(target, "/"), rest...)
		}
	}
	return p
}

// errNotMounted means that a file can be seen only on the active node.
var errNotMounted = errors.New("is not mounted here")

// onDisk returns the name under which a path can be opened.
func (a *audit) onDisk(name string) (string, error) {
	p := a.resolve(name)
	if !p.visible() {
		return "", fmt.Errorf("%s %w", name, errNotMounted)
	}
	return a.Root + p.path, nil
}

func (a *audit) read(name string) (string, error) {
	file, err := a.onDisk(name)
	if err != nil {
		return "", err
	}
	if a.Root == "" && !slices.ContainsFunc(a.filesystems, func(f *filesystem) bool { return f.bind && !f.mounted }) {
		file = name // ReadRegular must see whose links lead there.
	}
	data, err := infile.ReadRegular(file, infile.Config)
	a.work.Add(int64(1 + len(data)/bytesPerStep))
	return string(data), err
}

func (a *audit) exists(name string) bool {
	file, err := a.onDisk(name)
	if err == nil {
		_, err = os.Stat(file)
	}
	return !errors.Is(err, fs.ErrNotExist)
}

func (a *audit) isDir(name string) bool {
	file, _ := a.onDisk(name)
	info, err := os.Stat(file)
	return err == nil && info.IsDir()
}

// glob expands a pattern in lexical order. A directory that does not exist is no error, but one that cannot be read is.
func (a *audit) glob(pattern string) (matches []string, err error) {
	dir, base := path.Split(path.Clean(pattern))
	dirs := []string{dir}
	if strings.ContainsAny(dir, "*?[") {
		dirs, err = a.glob(dir)
	}
	for _, d := range dirs {
		file, dirErr := a.onDisk(d)
		var entries []fs.DirEntry
		if dirErr == nil {
			entries, dirErr = os.ReadDir(file)
		}
		if errors.Is(dirErr, errNotMounted) || errors.Is(dirErr, fs.ErrPermission) {
			err = cmp.Or(err, dirErr)
		}
		for _, e := range entries {
			if ok, _ := path.Match(base, e.Name()); ok {
				matches = append(matches, path.Join(d, e.Name()))
			}
		}
	}
	return matches, err
}
