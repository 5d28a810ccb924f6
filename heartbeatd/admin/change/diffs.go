package change

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file shows how the files of the services change. No rule knows every secret, so it shows only the lines of a file
// that all users of the node may read.

// These limit a plan.
const (
	shownFiles = 20
	shownLines = 40
	shownSize  = 256 << 10
)

// fileDiff has the lines in which a file changes on a node.
type fileDiff struct{ file, node, lines string }

func entryOf(f *host.Content) *manifest.Entry {
	if f == nil {
		return nil
	}
	return f.Entry()
}

// contentsOnAll returns the files that exist, by node and path.
func (c *Change) contentsOnAll(ctx context.Context, paths []string) (map[string]map[string]*host.Content, error) {
	all := map[string]map[string]*host.Content{}
	for _, n := range c.nodes {
		contents, err := c.s.On(n.name).SaveFiles(ctx, paths)
		if err != nil {
			return nil, onNode(n.name, err)
		}
		all[n.name] = map[string]*host.Content{}
		for i, f := range contents {
			all[n.name][f.Path] = &contents[i]
		}
	}
	return all, nil
}

// isPublic also looks at the directories above a file, as far as the scan has them.
func (c *Change) isPublic(f *host.Content) bool {
	for dir := path.Dir(f.Path); len(dir) > 1; dir = path.Dir(dir) {
		if e := c.scan.Find(dir); e != nil && e.Kind == manifest.Dir && e.Mode&0o001 == 0 {
			return false
		}
	}
	return f.Mode&0o004 != 0 && !bytes.Contains(f.Data, []byte("PRIVATE KEY"))
}

// describeFile is describe for a file of the services. A version that is nil does not exist.
func (c *Change) describeFile(old, next *host.Content) string {
	var texts [2]string
	for i, f := range []*host.Content{old, next} {
		switch {
		case f == nil:
		case f.Kind == manifest.Dir:
			return "    (It is a directory.)\n"
		case f.Kind == manifest.Link:
			texts[i] = "a link to " + string(f.Data)
		case !c.isPublic(f):
			return "    (The file may be secret, and is not shown.)\n"
		case len(f.Data) > shownSize || bytes.IndexByte(f.Data, 0) >= 0:
			return "    (The file is large or no text, and is not shown.)\n"
		default:
			texts[i] = string(f.Data)
		}
	}
	switch changes := samefiles.TextChanges(texts[0], texts[1]); {
	case len(changes) == 0:
		return "    (No line differs.)\n"
	case len(changes) > shownLines:
		return listChanges(changes[:shownLines]) + fmt.Sprintf("    (%d more lines differ.)\n", len(changes)-shownLines)
	default:
		return listChanges(changes)
	}
}

func (c *Change) noteDiff(name, node string, old, next *host.Content) {
	lines := "    (The plan shows the lines of only the first files.)\n"
	if len(c.diffs) < shownFiles*len(c.nodes) {
		lines = c.describeFile(old, next)
	}
	c.diffs = append(c.diffs, fileDiff{manifest.Printable(name), node, lines})
}

// compareContents adds the lines of the first files that are copied, and of the first disputes.
func (c *Change) compareContents(ctx context.Context, disputes []dispute) error {
	var paths []string
	for _, d := range disputes[:min(len(disputes), shownFiles)] {
		paths = append(paths, d.path)
	}
	for _, name := range c.ServiceFiles {
		if len(paths) < shownFiles && !c.writes(name) {
			paths = append(paths, name)
		}
	}
	if paths = slices.Compact(slices.Sorted(slices.Values(paths))); len(paths) == 0 {
		return nil
	}
	present, err := c.contentsOnAll(ctx, paths)
	if err != nil {
		return err
	}
	for i, d := range disputes[:min(len(disputes), shownFiles)] {
		disputes[i].lines = c.describeFile(present[d.sides[0]][d.path], present[d.sides[1]][d.path])
	}
	for _, name := range paths {
		for _, n := range c.nodes {
			old, next := present[n.name][name], present[c.s.Local][name]
			if i := slices.IndexFunc(c.saving.earlier, func(f host.Content) bool { return f.Path == name }); i >= 0 {
				old = &c.saving.earlier[i]
			}
			if digestOf(entryOf(old)) != digestOf(entryOf(next)) {
				c.noteDiff(name, n.name, old, next)
			}
		}
	}
	return nil
}

// listPaths names the first paths, and counts the others.
func listPaths(paths []string) string {
	const named = 5
	var list []string
	for _, name := range paths[:min(len(paths), named)] {
		list = append(list, manifest.Printable(name))
	}
	if len(paths) > named {
		return fmt.Sprintf("%s and %d more", strings.Join(list, ", "), len(paths)-named)
	}
	return List(list)
}
