package change

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/manifest"
)

// This file tells which node has changed a file of the services. The time of a file does not show a removal, and a
// directory has only the time of its last change.

const baselineFile = host.HistoryDir + "/services.json"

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

// unchanged returns a function that reports whether the baseline knows a path, and has this entry for it.
func (b baseline) unchanged() func(name string, e *manifest.Entry) bool {
	known := inScope(&manifest.Manifest{Roots: b.Roots, Excluded: b.Excluded})
	return func(name string, e *manifest.Entry) bool {
		return known(name) && b.Digests[manifest.Printable(name)] == digestOf(e)
	}
}

func (c *Change) recall(ctx context.Context) error {
	text, err := c.s.Here.ReadText(ctx, baselineFile)
	if json.Unmarshal([]byte(text), &c.saving.baseline) != nil {
		c.saving.baseline = baseline{}
	}
	return err
}

func (c *Change) remember(ctx context.Context) {
	if len(c.nodes) == len(c.s.Nodes) {
		Remember(ctx, c.s, c.conf, c.scan)
	}
}

// Remember records that all nodes of the session have the local files of the services. scan may be nil. If that fails, the
// next hb apply may ask for --overwrite without need.
func Remember(ctx context.Context, s *run.Session, conf *config.Config, scan *host.Scan) {
	if scan == nil {
		scan, _ = s.Here.ScanServices(ctx, conf)
	}
	if scan == nil {
		return
	}
	b := baseline{scan.Roots, scan.Excluded, map[string]string{}}
	for _, e := range scan.Entries {
		b.Digests[manifest.Printable(e.Path)] = digestOf(&e)
	}
	text, _ := json.Marshal(b)
	for _, node := range s.Reached() {
		_ = s.On(node).WritePrivate(ctx, baselineFile, string(text)+"\n")
	}
}

// editedHere returns the local files that have changed since the baseline.
func (c *Change) editedHere() (paths []string) {
	if c.scan == nil {
		return nil
	}
	b := c.saving.baseline
	was, is := inScope(&manifest.Manifest{Roots: b.Roots, Excluded: b.Excluded}), inScope(c.scan.Manifest)
	gone := maps.Clone(b.Digests)
	for _, e := range c.scan.Entries {
		name := manifest.Printable(e.Path)
		if was(e.Path) && b.Digests[name] != digestOf(&e) {
			paths = append(paths, name)
		}
		delete(gone, name)
	}
	paths = append(paths, slices.Sorted(maps.Keys(gone))...)
	return slices.DeleteFunc(paths, func(name string) bool { return !is(name) || c.notOfServices(name) })
}

// changedOnPeer returns a refusal if the copy would take back what was done on a peer. If the baseline does not decide that,
// the later change counts.
func (c *Change) changedOnPeer() error {
	unchanged := c.saving.baseline.unchanged()
	for _, n := range c.nodes {
		p := c.services[n.name]
		if p == nil {
			continue
		}
		for _, d := range p.Differences {
			if !slices.Contains(c.servicePaths(), d.Path) || !unchanged(d.Path, d.Ours) && !slices.Contains(p.Newer, d.Path) {
				continue
			}
			what := "is newer"
			if d.Theirs == nil {
				what = "was removed"
			}
			return fmt.Errorf(`%s %s on %s, so nothing was changed; run "hb apply" there, or "hb apply --overwrite" to keep the version of %s`,
				manifest.Printable(d.Path), what, n.name, c.s.Local)
		}
	}
	return nil
}

// editedServices returns the files that differ between the nodes, and the versions that they had before.
func (c *Change) editedServices(ctx context.Context) (paths []string, previous []host.Content, err error) {
	if c.parse() != nil {
		return nil, nil, nil
	}
	if err := c.planServices(ctx); err != nil {
		return nil, nil, err
	}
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
			case unchanged(d.Path, d.Ours):
				holder = c.s.Local
			case c.behind(n) || !unchanged(d.Path, d.Theirs):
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
