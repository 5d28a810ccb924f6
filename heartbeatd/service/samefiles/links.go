package samefiles

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file examines what lies behind the links that lead out of the compared paths. Such a target does not become a
// root: the operator has not listed it, so ha_propagate must not replace or remove it.

const reasonTargetHangs = "a file system to which links lead hangs"

// volatile are the trees whose files exist only where a service runs or has run.
var volatile = Mounts{"/dev", "/proc", "/sys", "/run", "/var/log", "/var/cache"}

// addTargets sets the Target of the links in t.
func (s *Scanner) addTargets(t *Tree, w *walk) {
	var links []File
	for _, f := range t.Files {
		if f.Kind == manifest.Link && t.Files[path.Clean(f.LeadsTo)].Kind == 0 {
			links = append(links, f)
		}
	}
	if len(links) == 0 {
		return
	}
	slices.SortFunc(links, func(a, b File) int { return strings.Compare(a.Path, b.Path) }) // Each scan spends its budget alike.
	roots, targets := manifest.NewPatterns(t.patterns()), make([]manifest.Target, len(links))
	returned := s.guard("link targets", &w.progress, func() {
		for i, f := range links {
			w.progress.Add(1)
			targets[i] = w.target(f, roots)
		}
	})
	for i, f := range links {
		if returned {
			f.Target = targets[i]
		} else {
			f = unknown(f.Path, f.Origin, reasonTargetHangs)
		}
		t.Files[f.Path] = f
	}
}

// target returns the zero value for a target that is compared anyway, or that may differ.
func (w *walk) target(link File, roots manifest.Patterns) manifest.Target {
	dir, base := path.Split(link.LeadsTo)
	next := path.Join(w.links.resolve(dir), base)
	final := w.links.resolve(next)
	mayDiffer := func(name string) bool {
		return w.links.avoid.Contain(name) || volatile.Contain(name) || w.excluded.Cover(name)
	}
	if roots.Cover(next) || slices.ContainsFunc([]string{path.Clean(link.LeadsTo), next, final}, mayDiffer) {
		return manifest.Target{}
	}
	info, err := os.Lstat(final)
	switch {
	case errors.Is(err, fs.ErrPermission): // hb_check may run as an ordinary user.
		return manifest.Target{}
	case err != nil, info.Mode().Type() == fs.ModeSymlink: // Only a loop ends at a link.
		return manifest.Target{Kind: manifest.Missing}
	case info.IsDir():
		return manifest.Target{Kind: manifest.Dir}
	case ofSystem(final), w.spec.Ships(final), w.left.exceeded(), w.digestFile(&link, final, info.Sys().(*syscall.Stat_t), false) != nil:
		return manifest.Target{Kind: manifest.File}
	}
	return manifest.Target{Kind: manifest.File, Sum: link.Sum}
}
