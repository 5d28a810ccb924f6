package hosttest

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file implements host.Configuration. Files have no owners, and there are no directories.

func (n *Node) matching(patterns ...string) map[string]string {
	found := map[string]string{}
	for _, pattern := range patterns {
		fixed := pattern[:strings.IndexAny(pattern+"*", `*?[\`)]
		for name, text := range n.Files {
			if !strings.HasPrefix(name, fixed) {
				continue
			}
			if match, _ := path.Match(pattern, name); match {
				found[name] = text
			}
		}
	}
	return found
}

func (n *Node) readConfig(more ...string) (set host.Set) {
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.AuthkeysName, config.ExtName} {
		if text, exists := n.Files[path.Join(Dir, name)]; exists {
			set = append(set, host.File{Name: name, Path: path.Join(Dir, name), Data: []byte(text), Mode: 0o600, Devices: n.Devices})
		}
	}
	secrets := n.matching(Dir + "/fence*.secret")
	for _, name := range sortedKeys(secrets) {
		set = append(set, host.File{Name: path.Base(name), Path: name, Data: []byte(secrets[name]), Mode: 0o600})
	}
	found := n.matching(append(slices.Clone(more), "/etc/drbd*.conf", "/etc/drbd.d/*.conf", "/etc/drbd.d/*.res", "/etc/drbd.d/*.secret")...)
	for _, name := range sortedKeys(found) {
		set = append(set, host.File{Name: files.Name(Dir, name), Path: name, Data: []byte(found[name]), Mode: 0o600})
	}
	return set
}

func (h *twin) ReadConfig(ctx context.Context, more ...string) (host.Set, error) {
	return get(ctx, h, "ReadConfig", func() (host.Set, error) { return h.readConfig(more...), nil })
}

func changedMeanwhile(name string) error {
	return &host.Refusal{Why: name + " was changed on that node after the comparison"}
}

func (h *twin) WriteConfig(ctx context.Context, old, next files.Set) error {
	return h.do(ctx, "WriteConfig", func() error {
		names := slices.DeleteFunc(files.Names(old, next), func(name string) bool { return old[name] == next[name] })
		for _, name := range names {
			if h.Files[files.Path(Dir, name)] != old[name] {
				return changedMeanwhile(name)
			}
		}
		for _, name := range names {
			h.Files[files.Path(Dir, name)] = next[name]
			if next[name] == "" && name != config.HaresourcesName {
				delete(h.Files, files.Path(Dir, name))
			}
		}
		return nil
	})
}

func (h *twin) CopyConfig(ctx context.Context, c host.Copy) (host.Copied, error) {
	return host.Copied{}, h.do(ctx, "CopyConfig", func() error {
		next := maps.Clone(h.Files)
		for _, d := range c.Differ {
			var old host.File
			if o := c.Old.Find(d.Name); o != nil {
				old = *o
			}
			switch f, file := c.Files.Find(d.Name), files.Path(Dir, d.Name); {
			case h.Files[file] != string(old.Data):
				return changedMeanwhile(d.Name)
			case f != nil:
				next[file] = string(f.For(old))
			case d.Mended():
				delete(next, file)
			}
		}
		if c.Services != nil {
			for _, d := range c.Services.Differences {
				next[d.Path] = h.node.Files[d.Path]
				if d.Ours == nil {
					delete(next, d.Path)
				}
			}
		}
		h.Files = next
		return nil
	})
}

func (n *Node) content(name string) host.Content {
	return host.Content{Path: name, Kind: manifest.File, Mode: 0o644, User: "root", Group: "root", Data: []byte(n.Files[name])}
}

func (n *Node) scan(conf *config.Config) *manifest.Manifest {
	spec := samefiles.SpecOf(conf, Dir)
	m := &manifest.Manifest{Roots: slices.Clone(spec.Same), Excluded: spec.PerNode}
	for _, r := range spec.Resources {
		m.Roots = append(m.Roots, path.Join(Dir, config.ResourceDirName, r.Script), "/etc/systemd/system/"+r.Script+".service")
	}
	roots := manifest.NewPatterns(m.Roots)
	for _, name := range sortedKeys(n.Files) {
		if roots.Cover(name) {
			m.Entries = append(m.Entries, *n.content(name).Entry())
		}
	}
	if len(m.Entries) > manifest.MaxEntries { // The last line of haext.cf gets the blame.
		m.Entries = []manifest.Entry{{Path: spec.Same[len(spec.Same)-1], Kind: manifest.Unknown, Sum: samefiles.ReasonTooMany}}
	}
	return m
}

func (h *twin) ScanServices(ctx context.Context, conf *config.Config) (*host.Scan, error) {
	return get(ctx, h, "ScanServices", func() (*host.Scan, error) {
		return &host.Scan{Manifest: h.scan(conf), Conf: conf, LastChange: func(name string) time.Time { return time.Now().Add(-h.Ages[name]) }}, nil
	})
}

func (h *twin) ReadTree(ctx context.Context, dir string, wanted func(string) bool) ([]host.Content, error) {
	return get(ctx, h, "ReadTree", func() (list []host.Content, _ error) {
		for _, name := range sortedKeys(h.Files) {
			if rest, below := strings.CutPrefix(name, dir+"/"); below && wanted(strings.Split(rest, "/")[0]) {
				c := h.content(name)
				c.Path = rest
				list = append(list, c)
			}
		}
		return list, nil
	})
}

func (h *twin) CompareServices(ctx context.Context, scan *host.Scan) (*host.Services, error) {
	return get(ctx, h, "CompareServices", func() (*host.Services, error) {
		s := &host.Services{Newer: h.Touched}
		for _, d := range manifest.Compare(scan.Manifest, h.scan(scan.Conf)) {
			if slices.Contains(h.node.Packaged, d.Path) {
				s.Skipped = append(s.Skipped, host.Item{Path: d.Path, Text: "belongs to a package", Remedy: "install the same version"})
				continue
			}
			s.Differences = append(s.Differences, d)
			s.Changes = append(s.Changes, host.Item{Path: d.Path, Text: "differs (" + d.Aspect(h.node.Name, h.Name) + ")", Removal: d.Ours == nil})
		}
		return s, nil
	})
}

func (h *twin) SaveFiles(ctx context.Context, paths []string) ([]host.Content, error) {
	return get(ctx, h, "SaveFiles", func() (list []host.Content, _ error) {
		for _, name := range paths {
			if _, exists := h.Files[name]; exists {
				list = append(list, h.content(name))
			}
		}
		return list, nil
	})
}

func (h *twin) RestoreFiles(ctx context.Context, paths []string, contents []host.Content) error {
	return h.do(ctx, "RestoreFiles", func() error {
		for _, name := range paths {
			delete(h.Files, name)
		}
		for _, c := range contents {
			h.Files[c.Path] = string(c.Data)
		}
		return nil
	})
}

func (h *twin) ReadFiles(ctx context.Context, patterns ...string) (map[string]string, error) {
	return get(ctx, h, "ReadFiles", func() (map[string]string, error) { return h.matching(patterns...), nil })
}

func (h *twin) ReadHistory(ctx context.Context) (map[string]string, error) {
	return get(ctx, h, "ReadHistory", func() (map[string]string, error) {
		texts := map[string]string{}
		for name, text := range h.Files {
			if rest, ok := strings.CutPrefix(name, host.HistoryDir+"/0"); ok && !strings.HasSuffix(name, ".tar") && !strings.Contains(name, ".services/") {
				texts["0"+rest] = text
			}
		}
		return texts, nil
	})
}

// StoreChange keeps all changes.
func (h *twin) StoreChange(ctx context.Context, id string, texts map[string]string, _ int) error {
	return h.do(ctx, "StoreChange", func() error {
		if h.Files[path.Join(host.HistoryDir, id, host.ChangeFile)] == "" {
			for name, text := range texts {
				h.Files[path.Join(host.HistoryDir, id, name)] = text
			}
		}
		return nil
	})
}

func (h *twin) AdvanceChange(ctx context.Context, id, file string) error {
	return h.do(ctx, "AdvanceChange", func() error {
		if from := path.Join(host.HistoryDir, id, file); h.Files[from] != "" {
			h.Files[path.Join(host.HistoryDir, id, host.ChangeFile)] = h.Files[from]
			delete(h.Files, from)
		}
		return nil
	})
}

func (h *twin) DropChange(ctx context.Context, id string) error {
	return h.do(ctx, "DropChange", func() error {
		maps.DeleteFunc(h.Files, func(name, _ string) bool { return strings.HasPrefix(name, fmt.Sprint(host.HistoryDir, "/", id, "/")) })
		return nil
	})
}
