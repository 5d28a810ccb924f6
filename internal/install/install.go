package install

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// work is one installation.
type work struct {
	dest        string // DESTDIR
	name        string // of the program
	self        string // its file
	interrupted func() bool

	made    []string // directories that were not there
	new     []change
	same    int      // what was in place already
	kept    []string // NAME.before, of this time
	changed int
}

// change is an item that is written beside its place.
type change struct {
	item
	aside, at string
}

// prepare writes all that is new beside its place. If it fails, nothing has changed.
func (w *work) prepare(l List) (err error) {
	defer func() {
		if err != nil {
			w.undo()
		}
	}()
	seen := map[string]bool{}
	for _, it := range l.items {
		if w.interrupted() {
			return errors.New("interrupted")
		}
		at := w.dest + it.path
		if it.mode.IsDir() {
			if err := w.makeDir(at); err != nil {
				return err
			}
			continue
		}
		if it.mode&program != 0 {
			data, err := os.ReadFile(w.self)
			if err != nil {
				return err
			}
			it.mode, it.data = it.mode.Perm(), string(data)
		}
		if err := w.makeDir(filepath.Dir(at)); err != nil {
			return err
		}
		// Two directories may be one, by a link that somebody made.
		dir, err := filepath.EvalSymlinks(filepath.Dir(at))
		if err != nil {
			return err
		}
		if place := filepath.Join(dir, filepath.Base(at)); seen[place] {
			continue
		} else {
			seen[place] = true
		}
		c := change{it, filepath.Join(filepath.Dir(at), "."+filepath.Base(at)+".new"), at}
		// One that was killed may have left it.
		if err := os.Remove(c.aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if st, err := os.Lstat(at); err == nil {
			if st.IsDir() {
				return fmt.Errorf("cannot install %s, because a directory has that name: move the directory away", at)
			}
			_, err := os.Stat(at)
			if stays := it.old == leave || it.old == leaveTheirs && !w.ours(at, it.mode); stays && err == nil || it.is(at, st) {
				w.same++
				continue
			}
		}
		w.new = append(w.new, c)
		if err := c.write(w.dest == ""); err != nil {
			return err
		}
	}
	return nil
}

// makeDir makes a directory and those above it, whatever the umask.
func (w *work) makeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil // what it is, the first file in it will tell
	}
	if etc, ok := strings.CutSuffix(dir, "/init.d"); ok && exists(etc+"/redhat-release") { // rpm could not replace a directory by the link later.
		return fmt.Errorf(`%s is missing, and belongs to another package: first run "dnf install chkconfig"`, dir)
	}
	if up := filepath.Dir(dir); up != dir {
		if err := w.makeDir(up); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	w.made = append(w.made, dir)
	return os.Chmod(dir, 0o755)
}

// undo removes what prepare has written.
func (w *work) undo() {
	for _, c := range w.new {
		_ = os.Remove(c.aside)
	}
	for _, dir := range slices.Backward(w.made) {
		_ = os.Remove(dir) // if somebody has put something there meanwhile, it stays
	}
}

// is tells whether the item is in place already.
func (it item) is(at string, st fs.FileInfo) bool {
	if it.mode&fs.ModeSymlink != 0 {
		to, err := os.Readlink(at)
		return err == nil && to == it.data
	}
	owner, _ := st.Sys().(*syscall.Stat_t)
	if st.Mode() != it.mode || owner == nil || int(owner.Uid) != os.Geteuid() || st.Size() != int64(len(it.data)) {
		return false
	}
	data, err := os.ReadFile(at)
	return err == nil && string(data) == it.data
}

// write writes the new file beside its place; durably, since after a power cut a renamed file may be empty.
func (c change) write(durably bool) error {
	if c.mode&fs.ModeSymlink != 0 {
		return os.Symlink(c.data, c.aside)
	}
	f, err := os.OpenFile(c.aside, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(c.data)
	err = errors.Join(err, f.Chmod(c.mode))
	if durably && err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// commit puts in place what prepare has written.
func (w *work) commit() error {
	for i, c := range w.new {
		err := w.makeRoom(c)
		if err == nil {
			err = os.Rename(c.aside, c.at)
		}
		if err != nil {
			w.new = w.new[i:]
			w.undo()
			return err
		}
		w.changed++
	}
	return nil
}

// makeRoom keeps what stands in the place of an item, if it is not ours.
func (w *work) makeRoom(c change) error {
	if _, err := os.Lstat(c.at); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if c.old == replace || c.old == leave || c.old == leaveTheirs || c.old == keepTheirs && w.ours(c.at, c.mode) {
		return nil
	}
	before := keptAs(c.at, 0)
	if _, err := os.Lstat(before); err == nil {
		// That of an earlier time is kept as well, unless it is the same.
		if sameFile(before, c.at) {
			return nil
		}
		older := ""
		for n := 1; older == ""; n++ {
			if p := keptAs(c.at, n); !exists(p) {
				older = p
			}
		}
		if err := os.Rename(before, older); err != nil {
			return err
		}
	}
	w.kept = append(w.kept, before)
	// With a second name there is no moment without the file; not every file system has them.
	if os.Link(c.at, before) == nil {
		return nil
	}
	return os.Rename(c.at, before)
}

// keptAs is NAME.before, or NAME.before.1 and so on for older ones.
func keptAs(at string, n int) string {
	name := at + ".before"
	if n > 0 {
		name += fmt.Sprintf(".%d", n)
	}
	if filepath.Base(filepath.Dir(at)) == "logrotate.d" {
		name += "~" // logrotate reads all files there but these, and fails if two name one log
	}
	return name
}

// ours tells whether the link, manual page or script that stands there, where one of that mode belongs, is one of this
// program.
func (w *work) ours(at string, mode fs.FileMode) bool {
	if to, err := os.Readlink(at); err == nil {
		return path.Base(to) == w.name
	}
	if mode&fs.ModeSymlink != 0 {
		return false
	}
	text, err := os.ReadFile(at)
	return err == nil && (strings.HasPrefix(string(text), ".so ") || strings.Contains(string(text), " "+w.name+" ") || strings.Contains(string(text), "\n# Part of "+w.name+"("))
}

func exists(p string) bool {
	_, err := os.Lstat(p)
	return err == nil
}

// sameFile compares two files, or where two links lead.
func sameFile(a, b string) bool {
	toA, errA := os.Readlink(a)
	toB, errB := os.Readlink(b)
	if errA == nil || errB == nil {
		return errA == nil && errB == nil && toA == toB
	}
	dataA, errA := os.ReadFile(a)
	dataB, errB := os.ReadFile(b)
	return errA == nil && errB == nil && string(dataA) == string(dataB)
}
