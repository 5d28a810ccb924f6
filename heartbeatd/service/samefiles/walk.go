package samefiles

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/wording"
	resourced "example.org/classicha.git/resource.d"
)

// budget is what a scan may still examine.
type budget struct{ entries, bytes int64 }

func (b budget) exceeded() bool { return b.entries < 0 || b.bytes < 0 }

// walk examines one root. It runs in a goroutine that may never return, so it owns everything that it changes.
type walk struct {
	scanner  *Scanner
	spec     Spec
	links    *resolver
	excluded manifest.Patterns
	root     Root

	progress atomic.Int64
	left     budget
	found    []File
	targets  []Root // of the paths of root that are symbolic links
}

func (w *walk) run() { w.expand("/", strings.Split(w.root.Pattern[1:], "/")) }

// expand visits the paths below dir that match the components of a pattern.
func (w *walk) expand(dir string, pattern []string) {
	for len(pattern) > 1 && !manifest.HasWildcard(pattern[0]) {
		dir, pattern = path.Join(dir, pattern[0]), pattern[1:]
	}
	resolved := w.links.resolve(dir)
	if w.links.avoid.Contain(resolved) {
		w.ignore(path.Join(dir, path.Join(pattern...)))
		return
	}
	names := pattern[:1]
	if manifest.HasWildcard(pattern[0]) {
		names = slices.DeleteFunc(w.list(dir, resolved), func(name string) bool { return !manifest.MatchName(pattern[0], name) })
	}
	for _, name := range names {
		if len(pattern) > 1 {
			w.expand(path.Join(dir, name), pattern[1:])
		} else if f := w.visit(path.Join(dir, name), path.Join(resolved, name), searchable(resolved)); f.Kind == manifest.Link {
			w.follow(path.Join(resolved, name))
		}
	}
}

// notFollowed are the trees of packages and of the running system. A link into them is compared, but not the contents of its target.
var notFollowed = Mounts{"/usr", "/bin", "/sbin", "/lib", "/lib64", "/dev", "/proc", "/sys", "/run"}

func ofSystem(name string) bool { return notFollowed.Contain(name) && !Below(name, "/usr/local") }

// follow makes the target of a root another root, because that is what a service reads.
func (w *walk) follow(link string) {
	target := w.links.resolve(link)
	if strings.Count(target, "/") > 1 && !manifest.HasWildcard(target) && !ofSystem(target) {
		w.targets = append(w.targets, Root{target, w.root.Origin})
	}
}

// searchable reports whether every user can reach the files in dir.
func searchable(dir string) bool {
	for ; len(dir) > 1; dir = path.Dir(dir) {
		if st, err := os.Stat(dir); err != nil || st.Mode()&0o001 == 0 {
			return false
		}
	}
	return true
}

func (w *walk) ignore(name string) {
	w.left.entries--
	w.found = append(w.found, File{Entry: manifest.Entry{Path: name, Kind: manifest.Ignored}, Origin: w.root.Origin})
}

// failed notes that name cannot be read. A path that does not exist is no failure.
func (w *walk) failed(name string, err error) {
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		w.left.entries--
		w.found = append(w.found, unknown(name, w.root.Origin, wording.Pathless(err).Error()))
	}
}

// list returns the sorted names in a directory.
func (w *walk) list(name, resolved string) []string {
	f, err := os.OpenFile(resolved, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		w.failed(name, err)
		return nil
	}
	defer func() { _ = f.Close() }()
	names, err := f.Readdirnames(manifest.MaxEntries + 1)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		w.failed(name, err)
		return nil
	case len(names) > manifest.MaxEntries:
		w.left.entries = -1
		return nil
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, IsLeftover)
}

// visit adds name and everything below it. resolved is the same path without symbolic links in its directories, and
// public says that every user can reach it.
func (w *walk) visit(name, resolved string, public bool) (f File) {
	w.progress.Add(1)
	if w.left.exceeded() {
		return f
	}
	if w.onlyStatements() {
		resolved = w.links.resolve(resolved)
	}
	if w.links.avoid.Contain(resolved) {
		w.ignore(name)
		return f
	}
	if w.excluded.Cover(name) {
		w.ignore(name)
		return f
	}
	info, err := os.Lstat(resolved)
	if err != nil {
		w.failed(name, err)
		return f
	}
	st := info.Sys().(*syscall.Stat_t)
	f = File{Entry: manifest.Entry{Path: name, Mode: st.Mode & 0o7777}, Origin: w.root.Origin, Changed: info.ModTime()}
	f.User, f.Group = w.scanner.Owner(st.Uid, st.Gid)
	switch info.Mode().Type() {
	case fs.ModeDir:
		f.Kind = manifest.Dir
		for _, child := range w.list(name, resolved) {
			w.visit(path.Join(name, child), path.Join(resolved, child), public && f.Mode&0o001 != 0)
		}
	case fs.ModeSymlink:
		f.LeadsTo, err = os.Readlink(resolved)
		f.Kind, f.Sum = manifest.Link, digest([]byte(f.LeadsTo))
		if !path.IsAbs(f.LeadsTo) {
			f.LeadsTo = path.Dir(name) + "/" + f.LeadsTo
		}
		f.publicSum = f.Sum
	case 0:
		f.Kind = manifest.File
		err = w.digestFile(&f, resolved, st, public && f.Mode&0o004 != 0)
	default:
		err = errors.New(ReasonSpecial)
	}
	if err != nil {
		w.failed(name, err)
		return File{}
	}
	w.keep(f)
	return f
}

// onlyStatements reports whether nothing counts but what DRBD reads from the files.
func (w *walk) onlyStatements() bool { return w.root.Origin == DRBD && !w.scanner.Verbatim }

// keep adds f with the properties that count for its origin.
func (w *walk) keep(f File) {
	w.left.entries--
	if w.onlyStatements() {
		f.Mode, f.User, f.Group = 0, "", ""
	}
	if f.Kind != manifest.Dir || f.Origin == Listed {
		w.found = append(w.found, f)
	}
}

// digested is the digests of one version of a file.
type digested struct {
	version        fileVersion
	sum, publicSum string
	stock          bool
}

type fileVersion struct {
	inode   uint64
	size    int64
	changed syscall.Timespec
	origin  Origin
}

// timestampGrain is how long after a change a file may change again without getting a new time stamp.
const timestampGrain = 2 * time.Second

func (w *walk) digestFile(f *File, resolved string, st *syscall.Stat_t, public bool) error {
	if st.Size > MaxFileSize {
		return errors.New(ReasonTooLarge)
	}
	w.left.bytes -= st.Size
	version := fileVersion{st.Ino, st.Size, st.Ctim, f.Origin}
	cached, _ := w.scanner.digests.Load(f.Path)
	d, ok := cached.(digested)
	if !ok || d.version != version {
		settled := time.Since(time.Unix(st.Ctim.Unix())) > timestampGrain
		data, err := ReadFile(resolved)
		if err != nil {
			return err
		}
		d = w.digest(f, data)
		if d.version = version; settled {
			w.scanner.digests.Store(f.Path, d)
		}
	}
	f.Sum, f.Stock = d.sum, d.stock
	if public || d.stock || w.onlyStatements() { // The only secret of DRBD's files is recognizable.
		f.publicSum = d.publicSum
	}
	return nil
}

func (w *walk) digest(f *File, data []byte) (d digested) {
	if w.spec.Ships(f.Path) {
		shipped, _ := fs.ReadFile(resourced.Scripts, path.Base(f.Path))
		d.stock = bytes.Equal(data, shipped)
	}
	syntax := ""
	if w.onlyStatements() {
		syntax, data = "drbd.conf", []byte(strings.Join(DRBDStatements(string(data)), "\n"))
	}
	d.sum = digest(data)
	if w.scanner.WithoutSecret {
		d.publicSum = digest([]byte(config.RedactFile(syntax, string(data))))
	}
	return d
}

// ReadFile reads a regular file of at most MaxFileSize bytes. It does not follow a final symbolic link, and does not wait
// for the writer of a FIFO.
func ReadFile(name string) ([]byte, error) {
	if info, err := os.Lstat(name); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errors.New(ReasonSpecial)
	}
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOFOLLOW|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.LimitReader(f, MaxFileSize+1))
	if len(data) > MaxFileSize {
		return nil, errors.New(ReasonTooLarge)
	}
	return data, err
}

// LastChange returns when a file was changed, or the latest time at which it may have been removed.
func LastChange(name string) time.Time {
	for ; len(name) > 1; name = path.Dir(name) {
		if info, err := os.Lstat(name); err == nil {
			return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())
		}
	}
	return time.Time{}
}
