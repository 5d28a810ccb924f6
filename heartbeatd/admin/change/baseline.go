package change

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file tells which node has changed a file of the services, and what the file was before. The time of a file does not
// show a removal, and a directory has only the time of its last change.

const (
	baselineFile = host.HistoryDir + "/services.json"
	// baselineArchive has the contents that baselineFile describes. It may be missing or outdated.
	baselineArchive = host.HistoryDir + "/services.tar"
	largestBaseline = 8 << 20

	// editTime is how long a change that all nodes have counts as an edit that has yet to be applied. After that time, the
	// services may well be using it, as they do a renewed certificate.
	editTime = 24 * time.Hour
)

// baseline describes the files of the services when hb last left them equal on all nodes. Its zero value knows no file.
type baseline struct {
	Roots    []string          `json:"roots"`
	Excluded []string          `json:"excluded"`
	Digests  map[string]string `json:"digests"` // by printable path
}

func digestOf(e *manifest.Entry) string {
	if e == nil {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendln(nil, e.Kind, e.Sum, e.Mode, e.User, e.Group)))
}

// knows returns a function that reports whether the baseline covers a path.
func (b baseline) knows() func(name string) bool {
	return inScope(&manifest.Manifest{Roots: b.Roots, Excluded: b.Excluded})
}

// unchanged returns a function that reports whether the baseline knows a path, and has this entry for it.
func (b baseline) unchanged() func(name string, e *manifest.Entry) bool {
	known := b.knows()
	return func(name string, e *manifest.Entry) bool {
		return known(name) && b.Digests[manifest.Printable(name)] == digestOf(e)
	}
}

// baselineOn returns the zero value for a node that has none.
func (c *Change) baselineOn(ctx context.Context, node string) (b baseline, err error) {
	text, err := c.s.On(node).ReadText(ctx, baselineFile)
	if json.Unmarshal([]byte(text), &b) != nil {
		return baseline{}, err
	}
	return b, err
}

// Remember records that all nodes of the session have the local files of the services. scan may be nil. If that fails, the
// next hb apply may ask for --overwrite without need, or say that it does not know a previous version.
func Remember(ctx context.Context, s *run.Session, conf *config.Config, scan *host.Scan) {
	if scan == nil {
		scan, _ = s.Here.ScanServices(ctx, conf)
	}
	if scan == nil {
		return
	}
	b := baseline{scan.Roots, unexamined(scan.Manifest), map[string]string{}}
	var paths []string
	for _, e := range scan.Entries {
		b.Digests[manifest.Printable(e.Path)] = digestOf(&e)
		if tarTypes[e.Kind] != 0 && !isInstalled(e.Path, &e) {
			paths = append(paths, e.Path)
		}
	}
	text, _ := json.Marshal(b)
	archive := sync.OnceValue(func() string {
		contents, _ := s.Here.SaveFiles(ctx, paths)
		return pack(contents, paths)
	})
	for _, node := range s.Reached() {
		if old, _ := s.On(node).ReadText(ctx, baselineFile); old == string(text)+"\n" {
			continue
		}
		if len(archive()) <= largestBaseline {
			_ = s.On(node).WritePrivate(ctx, baselineArchive, archive())
		}
		_ = s.On(node).WritePrivate(ctx, baselineFile, string(text)+"\n")
	}
}

// isInstalled reports whether a package or the system changes a file, and not the operator. e may be nil.
func isInstalled(name string, e *manifest.Entry) bool {
	return e != nil && e.Stock || !samefiles.Below(name, "/usr/local") && manifest.NewPatterns([]string{"/usr", "/lib", "/run", samefiles.InitDir}).Cover(name)
}

// editedHere returns the local files that have changed since the baseline.
func (c *Change) editedHere() (paths []string) {
	if c.scan == nil {
		return nil
	}
	b := c.saving.baseline
	was, is := b.knows(), inScope(c.scan.Manifest)
	gone := maps.Clone(b.Digests)
	for _, e := range c.scan.Entries {
		name := manifest.Printable(e.Path)
		if was(e.Path) && b.Digests[name] != digestOf(&e) {
			paths = append(paths, name)
		}
		delete(gone, name)
	}
	paths = append(paths, slices.Sorted(maps.Keys(gone))...)
	return slices.DeleteFunc(paths, func(name string) bool {
		return !was(name) || !is(name) || c.notOfServices(name) || isInstalled(name, c.scan.Find(name))
	})
}

// planCommonEdits takes the edits into the change that all nodes already have. Only the baseline has their previous version.
//
// The services may already use such an edit. A change of the cluster's files therefore leaves it out, unless it replaces a
// virtual IP, which the edit may name.
func (c *Change) planCommonEdits(ctx context.Context) error {
	if old, next := c.old[c.s.Local], c.next[c.s.Local]; len(changedNames(old, next)) > 0 && len(c.rebinds(old, next)) == 0 {
		return nil
	}
	last := c.history.undoable()
	paths := slices.DeleteFunc(c.editedHere(), func(name string) bool {
		differs := slices.ContainsFunc(c.nodes, func(n *node) bool { return slices.Contains(c.Saved[n.name], name) })
		appliedByOlder := last != nil && !last.Further && slices.Contains(last.ServiceFiles, name) // 0.2.0 keeps no baseline.
		return differs || appliedByOlder || time.Since(c.scan.LastChange(name)) > editTime
	})
	if len(paths) == 0 {
		return nil
	}
	paths, err := c.confirmedByPeers(ctx, paths)
	if err != nil {
		return err
	}
	saved, err := c.baselineContents(ctx)
	for _, name := range paths {
		contents, known := saved(name)
		if !known {
			c.saving.unknown = append(c.saving.unknown, name)
			continue
		}
		var previous *manifest.Entry
		if len(contents) > 0 {
			previous = contents[0].Entry()
		}
		c.saving.earlier = append(c.saving.earlier, contents...)
		c.saving.common = append(c.saving.common, name)
		c.addServicePath(name, previous, c.scan.Find(name))
		c.saveOnAll(name)
		c.effects = append(c.effects, name+" has changed since hb last saved it. If the change fails, the saved version is restored.")
	}
	return err
}

// baselineContents returns a function that looks up a file in the local baseline. It finds none if the file did not exist.
func (c *Change) baselineContents(ctx context.Context) (func(name string) (found []host.Content, known bool), error) {
	texts, err := c.s.Here.ReadFiles(ctx, baselineArchive)
	contents, _ := unpack(texts[baselineArchive])
	unchanged := c.saving.baseline.unchanged()
	return func(name string) ([]host.Content, bool) {
		if i := slices.IndexFunc(contents, func(f host.Content) bool { return f.Path == name && unchanged(name, f.Entry()) }); i >= 0 {
			return contents[i : i+1], true
		}
		return nil, unchanged(name, nil)
	}, err
}

// confirmedByPeers returns the paths of which no peer has another version in its baseline. The local baseline is outdated
// if this node was away at the end of a change.
func (c *Change) confirmedByPeers(ctx context.Context, paths []string) ([]string, error) {
	for _, n := range c.nodes[1:] {
		theirs, err := c.baselineOn(ctx, n.name)
		if err != nil {
			return nil, err
		}
		known, applied := theirs.knows(), theirs.unchanged()
		paths = slices.DeleteFunc(paths, func(name string) bool {
			disputed := known(name) && theirs.Digests[name] != c.saving.baseline.Digests[name]
			if disputed && !applied(name, c.scan.Find(name)) {
				c.saving.unknown = append(c.saving.unknown, name)
			}
			return disputed
		})
	}
	return paths, nil
}

// changedOnPeers returns the paths whose copy would take back what was done on a peer. The later change counts only if
// the baseline does not decide that, because a chown changes the time of a file, and anything in a directory that of a removal.
func (c *Change) changedOnPeers() (list []dispute) {
	unchanged, known, paths := c.saving.baseline.unchanged(), c.saving.baseline.knows(), c.servicePaths()
	for _, n := range c.nodes {
		p := c.services[n.name]
		if p == nil {
			continue
		}
		for _, d := range p.Differences {
			isNew := d.Theirs == nil && c.saving.baseline.Digests[manifest.Printable(d.Path)] == ""
			edited := known(d.Path) && !c.behind(n) && !c.behind(c.nodes[0]) // If the peer's file differs from the baseline, that is an edit.
			what := "is newer"
			switch newer := slices.Contains(p.Newer, d.Path); {
			case !slices.Contains(paths, d.Path): // It has only just been listed.
				if d.Theirs == nil || d.Ours != nil && !newer {
					continue
				} else if d.Ours == nil {
					what = "exists only"
				}
			case isNew || unchanged(d.Path, d.Theirs):
				continue
			case (c.behind(n) || !unchanged(d.Path, d.Ours)) && !newer && !edited:
				continue
			case d.Theirs == nil:
				what = "was removed"
			case edited && !unchanged(d.Path, d.Ours):
				what = "was changed differently on " + c.s.Local + " and"
			}
			list = append(list, dispute{path: d.Path, what: manifest.Printable(d.Path) + " " + what + " on " + n.name, sides: [2]string{c.s.Local, n.name}})
		}
	}
	return list
}

// editedServices returns the files that have an edit, and the versions that they had before.
func (c *Change) editedServices(ctx context.Context) (paths []string, previous []host.Content, err error) {
	if c.parse() != nil {
		return nil, nil, nil
	}
	if err := c.planServices(ctx); err != nil {
		return nil, nil, err
	}
	if len(c.saving.unknown) > 0 {
		return nil, nil, fmt.Errorf(`%s has been edited, and hb has no copy of its previous version; correct it by hand, or keep it with "hb apply"`, c.saving.unknown[0])
	}
	paths, previous = c.saving.common, c.saving.earlier
	unchanged, holders := c.saving.baseline.unchanged(), map[string][]string{}
	for _, n := range c.nodes {
		if c.services[n.name] == nil {
			continue
		}
		for _, d := range c.services[n.name].Differences {
			holder := n.name
			switch {
			case slices.Contains(paths, d.Path):
				continue
			case c.behind(c.nodes[0]): // The local baseline is outdated.
				return nil, nil, fmt.Errorf(`%s has missed a change; first run "hb apply" on %s`, c.s.Local, n.name)
			case unchanged(d.Path, d.Ours) && !c.behind(n):
				holder = c.s.Local
			case !unchanged(d.Path, d.Theirs):
				return nil, nil, fmt.Errorf(`%s differs between the nodes, and hb cannot tell which version is the previous one; run "hb apply --overwrite" on the node that has the version to keep`,
					manifest.Printable(d.Path))
			}
			paths, holders[holder] = append(paths, d.Path), append(holders[holder], d.Path)
		}
	}
	for _, holder := range slices.Sorted(maps.Keys(holders)) {
		contents, err := c.s.On(holder).SaveFiles(ctx, holders[holder])
		if err != nil {
			return nil, nil, err
		}
		previous = append(previous, contents...)
	}
	return paths, previous, nil
}
