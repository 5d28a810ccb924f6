package manifest

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Difference is a path that is not equal on two nodes. Ours or Theirs is nil if the path does not exist on that node.
type Difference struct {
	Path         string
	Ours, Theirs *Entry
}

// Compare returns the differences between two manifests, sorted by path. It leaves out every path that one of the nodes
// has not examined, has ignored or could not read; Unknowns lists the last kind.
func Compare(ours, theirs *Manifest) (list []Difference) {
	a, b := scopeOf(ours), scopeOf(theirs)
	add := func(d Difference) {
		if a.compares(d.Path) && b.compares(d.Path) {
			list = append(list, d)
		}
	}
	for i := range ours.Entries {
		e := &ours.Entries[i]
		if other := theirs.Find(e.Path); other == nil && !a.needed[e.Path] || other != nil && !equal(e, other) {
			add(Difference{e.Path, e, other})
		}
	}
	for i := range theirs.Entries {
		if e := &theirs.Entries[i]; ours.Find(e.Path) == nil && !b.needed[e.Path] {
			add(Difference{e.Path, nil, e})
		}
	}
	slices.SortFunc(list, func(a, b Difference) int { return strings.Compare(a.Path, b.Path) })
	return list
}

// Unknowns returns the entries of m that could not be read although the other node expects a comparison.
func (m *Manifest) Unknowns(other *Manifest) (list []Entry) {
	excluded := NewPatterns(slices.Concat(other.Excluded, other.paths(Ignored)))
	for _, e := range m.Entries {
		if e.Kind == Unknown && !excluded.Cover(e.Path) {
			list = append(list, e)
		}
	}
	return list
}

func (m *Manifest) paths(kind Kind) (list []string) {
	for _, e := range m.Entries {
		if e.Kind == kind {
			list = append(list, e.Path)
		}
	}
	return list
}

// scope says which paths a node can compare.
type scope struct {
	roots, excluded Patterns
	// needed are the directories above the entries that are not compared. Such a directory may exist on one node only.
	needed map[string]bool
}

func scopeOf(m *Manifest) scope {
	skipped := slices.Concat(m.paths(Ignored), m.paths(Unknown))
	s := scope{NewPatterns(m.Roots), NewPatterns(slices.Concat(m.Excluded, skipped)), map[string]bool{}}
	for _, name := range skipped {
		for dir := path.Dir(name); len(dir) > 1; dir = path.Dir(dir) {
			s.needed[dir] = true
		}
	}
	return s
}

func (s scope) compares(name string) bool { return s.roots.Cover(name) && !s.excluded.Cover(name) }

func equal(a, b *Entry) bool { return equalItself(a, b) && !a.Target.Differs(b.Target) }

// Differs reports whether two targets are known to differ.
func (t Target) Differs(other Target) bool {
	return t.Kind != 0 && other.Kind != 0 && (t.Kind != other.Kind || t.Sum != "" && other.Sum != "" && t.Sum != other.Sum)
}

// Aspect is the predicate of a sentence about a target that differs. us and them are the names of the nodes.
func (t Target) Aspect(other Target, us, them string) string {
	switch {
	case t.Kind == Missing:
		return "is missing on " + us
	case other.Kind == Missing:
		return "is missing on " + them
	}
	return "differs"
}

// OnlyTarget reports whether two links are equal, but lead to different things. Copying the link does not help then.
func (d Difference) OnlyTarget() bool {
	return d.Ours != nil && d.Theirs != nil && equalItself(d.Ours, d.Theirs)
}

func equalItself(a, b *Entry) bool {
	return a.Kind == b.Kind && SameContents(a, b) && a.Mode == b.Mode && a.User == b.User && a.Group == b.Group
}

// SameContents reports whether two files have the same contents, or two links the same target.
func SameContents(a, b *Entry) bool { return a.Sum == b.Sum || a.Stock && b.Stock }

// Aspect says in a few words what differs. us and them are the names of the nodes.
func (d Difference) Aspect(us, them string) string {
	a, b := d.Ours, d.Theirs
	switch {
	case b == nil:
		return "only on " + us
	case a == nil:
		return "only on " + them
	case d.OnlyTarget():
		return "a link to a file that " + a.Target.Aspect(b.Target, us, them)
	case a.Kind != b.Kind:
		return "file type"
	case !SameContents(a, b) && a.Kind == Link:
		return "link target"
	case !SameContents(a, b):
		return "contents"
	case a.Mode != b.Mode:
		return "mode"
	}
	return "owner"
}

// Topmost leaves out what lies below a directory that exists on one node only.
func Topmost(list []Difference) (top []Difference) {
	whole := map[string]bool{}
	for _, d := range list {
		if !whole[path.Dir(d.Path)] {
			top = append(top, d)
		}
		whole[d.Path] = d.Ours == nil || d.Theirs == nil || d.Ours.Kind != d.Theirs.Kind
	}
	return top
}

// Printable returns a path for a message. A path with control characters or invalid UTF-8 is quoted and escaped.
func Printable(name string) string {
	if utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return name
	}
	return strconv.Quote(name)
}
