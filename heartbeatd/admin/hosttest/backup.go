package hosttest

import (
	"context"
	"fmt"
	"maps"
	"path"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
	"example.org/classicha.git/heartbeatd/service/samefiles"
)

// This file implements host.Backups. A backup is a machine, and the command that extracts it is "PROGRAM MACHINE". Its
// Files are those of /etc, and its Dirs have the data by the paths in the backup.

// Replace puts a blank machine in the place of a node. It has the same addresses, units and empty disks.
func (w *World) Replace(name string) *Node {
	old, n := w.Nodes[name], NewNode(name)
	n.Links = old.Links
	for unit, u := range old.Units {
		n.Units[unit] = &Unit{DataDir: u.DataDir, Program: u.Program}
	}
	for disk, d := range old.Disks {
		n.Disks[disk] = &Disk{Size: d.Size}
	}
	w.Nodes[name] = n
	return n
}

func (h *twin) FindProgram(name string) (string, error) { return path.Join("/etc/backup", name), nil }

func (h *twin) Extract(ctx context.Context, command []string, root string) error {
	return h.do(ctx, "Extract", func() error {
		backup, wanted := h.Nodes[command[1]], command[len(command)-1]
		if backup == nil {
			return fmt.Errorf("there is no backup %s", command[1])
		}
		for name, text := range backup.Files {
			if samefiles.Below(name, wanted) {
				h.Files[root+name] = text
			}
		}
		if data, m := h.dataAt(root + wanted); m != nil && backup.Dirs[wanted] != nil {
			data.Writes = maps.Clone(backup.Dirs[wanted].Writes)
			h.written(h.Node, m)
		}
		return nil
	})
}

// Measure takes a file with the text "hole" for a sparse one.
func (h *twin) Measure(ctx context.Context, name string) (demand.Files, error) {
	return get(ctx, h, "Measure", func() (demand.Files, error) {
		if h.Files[name] == "hole" {
			return demand.Files{Holes: 1 << 20}, nil
		}
		return demand.Files{Bytes: int64(len(h.Files[name]))}, nil
	})
}

func (h *twin) RemoveTree(ctx context.Context, dir string) error {
	return h.do(ctx, "RemoveTree", func() error {
		maps.DeleteFunc(h.Files, func(name, _ string) bool { return name == dir || strings.HasPrefix(name, dir+"/") })
		return nil
	})
}

// below returns a machine whose files are those below a directory.
func (n *Node) below(root string) *Node {
	inner := NewNode(n.Name)
	for name, text := range n.Files {
		if name, inside := strings.CutPrefix(name, root); inside {
			inner.Files[name] = text
		}
	}
	return inner
}

func (h *twin) ReadBackup(ctx context.Context, root string) (host.Set, error) {
	return get(ctx, h, "ReadBackup", func() (host.Set, error) { return h.below(root).readConfig(), nil })
}

func (h *twin) SharedFiles(ctx context.Context, conf *config.Config, root string) (map[string]samefiles.File, error) {
	return get(ctx, h, "SharedFiles", func() (map[string]samefiles.File, error) {
		found := map[string]samefiles.File{}
		for _, entry := range h.below(root).scan(conf).Entries {
			found[entry.Path] = samefiles.File{Entry: entry, Origin: samefiles.Listed}
		}
		return found, nil
	})
}

func (h *twin) Install(ctx context.Context, list []host.Placement, _ host.Owners, _ string) error {
	return h.do(ctx, "Install", func() error {
		for _, p := range list {
			delete(h.Files, p.Path)
			if p.Source != "" {
				h.Files[p.Path] = h.Files[p.Source]
			}
		}
		return nil
	})
}

// OwnersIn reports all data as that of the ID 100.
func (h *twin) OwnersIn(ctx context.Context, dir string) (users, groups []int, err error) {
	ids, err := get(ctx, h, "OwnersIn", func() ([]int, error) {
		if data, _ := h.dataAt(dir); data == nil || len(data.Writes) == 0 {
			return nil, nil
		}
		return []int{100}, nil
	})
	return ids, ids, err
}

func (h *twin) ChangeOwners(ctx context.Context, _ string, _ host.Owners) error {
	return h.do(ctx, "ChangeOwners", func() error { return nil })
}
