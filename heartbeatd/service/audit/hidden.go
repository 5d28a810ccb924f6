package audit

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// checkHiddenData warns about files in a mount point. They were either never copied to the mirror, or written while
// it was not mounted. A copy that is marked as retired counts only if it has changed since.
func (a *audit) checkHiddenData(f *filesystem) {
	if !f.moves() || !a.resolve(path.Dir(f.dir)).visible() {
		return
	}
	dir, hides, when := a.Root+f.dir, "will hide", ""
	var err error
	if f.mounted {
		var done func()
		if dir, done, err = a.Beneath(f.dir); err == nil {
			defer done()
		}
		hides, when = "hides", "while "+a.Name+" is the standby, "
	}
	var retired time.Time
	file := ""
	if err == nil {
		if note, err := os.Lstat(dir + "/" + services.StaleNote); err == nil {
			retired = note.ModTime()
		}
		file, err = findData(dir, func(written time.Time) bool { return retired.IsZero() || after(written, retired) })
	}
	note := f.dir + "/" + services.StaleNote
	switch {
	case file != "" && retired.IsZero():
		a.add(config.Warn, f.Pos, when+"copy the files that you need to the mirror; then delete the originals, or mark them as stale with: touch "+note,
			"the mount on %s %s files on the local disk of %s, such as %s", f.dir, hides, a.Name, file)
	case file != "":
		a.add(config.Warn, f.Pos, when+"find out what wrote the file and rescue its data; then run: touch "+note,
			"%s/%s was written on the local disk of %s while the mirror was not mounted, and the mount %s it", f.dir, file, a.Name, hides)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		a.add(config.Info, f.Pos, rootHint(err), "cannot tell whether the mount point %s hides files on %s: %v", f.dir, a.Name, wording.Pathless(err))
	}
}

// maxEntries bounds the search in one mount point.
const maxEntries = 20000

// after ignores a time in the future, which a file of the original data may have.
func after(written, since time.Time) bool { return written.After(since) && written.Before(time.Now()) }

// packageTime is how long before the last change of its database a package manager may have written a file.
const packageTime = 10 * time.Minute

// WrittenBelow returns a file that was written into the retired mount point dir while its mirror was not mounted, or "".
// It takes the files from the time of a package manager's last run for that manager's, and marks them as stale too. known is
// the previous result, which stays a finding.
func WrittenBelow(dir, known string, packages time.Time) string {
	under, done, err := beneath(dir)
	if err != nil {
		return ""
	}
	defer done()
	if info, err := os.Lstat(under); err != nil || !info.IsDir() { // A link could lead onto the mirror.
		return ""
	}
	return writtenIn(under, known, packages)
}

func writtenIn(dir, known string, packages time.Time) string {
	note, err := os.Lstat(dir + "/" + services.StaleNote)
	if err != nil {
		return ""
	}
	if info, err := os.Lstat(dir + "/" + known); known != "" && err == nil && after(info.ModTime(), note.ModTime()) {
		return known
	}
	file, _ := findData(dir, func(written time.Time) bool {
		return after(written, note.ModTime()) && (written.After(packages) || written.Before(packages.Add(-packageTime)))
	})
	if file == "" && after(packages, note.ModTime()) {
		_ = os.Chtimes(dir+"/"+services.StaleNote, packages, packages) // Otherwise the next run would turn them into a finding.
	}
	return file
}

// findData returns a file below dir that is not empty, and whose time of modification counts. It searches breadth first,
// and leaves out lost+found.
func findData(dir string, counts func(written time.Time) bool) (file string, err error) {
	left := maxEntries
	for queue := []string{"."}; len(queue) > 0 && left > 0; queue = queue[1:] {
		entries, readErr := readDir(dir+"/"+queue[0], left)
		err, left = cmp.Or(err, readErr), left-len(entries)
		for _, e := range entries {
			name := path.Join(queue[0], e.Name())
			if e.IsDir() && name != "lost+found" {
				queue = append(queue, name)
			}
			if !e.Type().IsRegular() {
				continue
			}
			if info, err := os.Lstat(dir + "/" + name); err == nil && info.Size() > 0 && counts(info.ModTime()) {
				return name, nil
			}
		}
	}
	return "", err
}

func readDir(dir string, limit int) ([]fs.DirEntry, error) {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	entries, err := f.ReadDir(limit)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return entries, err
}
