// Package install puts a program, its links and the files that it carries in place:
// one copied file is an installation, and "make install" is the same one.
//
// Each program has one list (heartbeatd/install.go, drbdd/install.go). All that is new is
// first written beside its place, and then renamed into it: what fails or is interrupted
// has changed nothing, and no file is ever half written. Of what others have put there,
// nothing is lost: it stays as NAME.before.
package install

import (
	"io/fs"
	"path"
	"strings"

	"example.org/classicha.git/internal/install/manpage"
)

// old says what becomes of something else that stands in the place of an item.
type old uint8

const (
	keep        old = iota // it is kept as NAME.before
	keepTheirs             // the same, but what is known as ours goes
	replace                // it goes: only we have that name
	leave                  // it stays, and the item is not installed
	leaveTheirs            // the same, but an older one of ours goes
)

// item is one file, link or directory.
type item struct {
	path string // without DESTDIR
	mode fs.FileMode
	data string // of a file; of a link, where it leads
	old  old
}

// List is what a program puts in place. Directories that its files need are made unasked.
type List struct {
	items   []item
	retired []string // files of earlier releases
}

// Dirs are needed though nothing is put there.
func (l *List) Dirs(paths ...string) {
	for _, p := range paths {
		l.items = append(l.items, item{path: p, mode: fs.ModeDir | 0o755})
	}
}

// program is the place of the program itself, which install reads.
const program = fs.ModeExclusive

// Program is where the program goes.
func (l *List) Program(path string) {
	l.items = append(l.items, item{path: path, mode: program | 0o755, old: replace})
}

// Links in dir lead to the program. Relative ones bear that DESTDIR is moved.
func (l *List) Links(dir, to string, names ...string) {
	l.links(dir, to, keepTheirs, names)
}

// MissingLinks are made where nothing of that name is there.
func (l *List) MissingLinks(dir, to string, names ...string) {
	l.links(dir, to, leave, names)
}

func (l *List) links(dir, to string, o old, names []string) {
	for _, n := range names {
		l.items = append(l.items, item{path: dir + "/" + n, mode: fs.ModeSymlink, data: to, old: o})
	}
}

// Files are those that the administrator may change, or that the originals have too.
func (l *List) Files(dir string, from fs.FS, patterns ...string) { l.files(dir, keep, from, patterns) }

// Defaults are installed where nothing of that name is there.
func (l *List) Defaults(dir string, from fs.FS, patterns ...string) {
	l.files(dir, leave, from, patterns)
}

// Missing are installed where no other package has a file of that name. They name this program, which is how older
// ones of ours are known.
func (l *List) Missing(dir string, from fs.FS, patterns ...string) {
	l.files(dir, leaveTheirs, from, patterns)
}

// Docs are pages and samples, in a directory of ours.
func (l *List) Docs(dir string, from fs.FS, patterns ...string) {
	l.files(dir, replace, from, patterns)
}

// DocTrees are directories with all that is in them, below a directory of ours.
func (l *List) DocTrees(dir string, from fs.FS, roots ...string) {
	for _, root := range roots {
		err := fs.WalkDir(from, root, func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				l.files(path.Dir(dir+"/"+name), replace, from, []string{name})
			}
			return err
		})
		if err != nil {
			panic(err)
		}
	}
}

// Retired names files that an earlier release installed in dir. Installing and uninstalling both remove them.
func (l *List) Retired(dir string, names ...string) {
	for _, name := range names {
		l.retired = append(l.retired, dir+"/"+name)
	}
}

// Man adds the manual pages of a program and their aliases, each in the directory of its section.
func (l *List) Man(dir string, manual fs.FS, program string) {
	pages, err := manpage.All(manual)
	if err != nil {
		panic(err)
	}
	for _, p := range pages {
		if p.Program() != program {
			continue
		}
		add := func(name, roff string) {
			l.items = append(l.items, item{path: dir + "/man" + p.Section + "/" + name + "." + p.Section, mode: 0o644, data: roff, old: keepTheirs})
		}
		add(p.Name, p.Roff())
		for _, alias := range p.Aliases() {
			add(alias, p.Link())
		}
	}
}

// files panics where a pattern finds nothing: the files are part of the program.
func (l *List) files(dir string, o old, from fs.FS, patterns []string) {
	for _, pattern := range patterns {
		names, err := fs.Glob(from, pattern)
		if err != nil || len(names) == 0 {
			panic("install: no file " + pattern)
		}
		for _, n := range names {
			data, err := fs.ReadFile(from, n)
			if err != nil {
				panic(err)
			}
			if strings.HasSuffix(n, ".go") {
				continue // it embeds the others
			}
			mode := fs.FileMode(0o644)
			if (o == keep || o == leaveTheirs) && strings.HasPrefix(string(data), "#!") {
				mode = 0o755 // embedded files have lost theirs
			}
			l.items = append(l.items, item{path: dir + "/" + path.Base(n), mode: mode, data: string(data), old: o})
		}
	}
}
