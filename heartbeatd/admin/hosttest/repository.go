package hosttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// This file implements host.Repository and host.Versions. A version is a directory of the node's files: /snapshots/TIME or
// /backups/TIME, with the time in RFC 3339.

// Restic is the file that shows that restic is installed. A node on which it has the text "offline" reaches no repository.
const Restic = "/usr/bin/restic"

func (h *twin) HasRestic(ctx context.Context) (bool, error) {
	return get(ctx, h, "HasRestic", func() (bool, error) { return h.Exists(Restic), nil })
}

func (h *twin) reachRepository() error {
	if h.Files[Restic] == "offline" || h.Files[host.KitDir+"/password"] == "" {
		return fmt.Errorf("%s: the repository cannot be opened", h.Name)
	}
	return nil
}

func (h *twin) OpenRepository(ctx context.Context) error {
	return h.do(ctx, "OpenRepository", h.reachRepository)
}

func (h *twin) RemoveSnapshotStore(ctx context.Context, file string) error {
	return h.do(ctx, "RemoveSnapshotStore", func() error {
		delete(h.Files, file)
		return nil
	})
}

func (h *twin) CreateKit(ctx context.Context, script, _ string) error {
	return h.do(ctx, "CreateKit", func() error {
		h.Files[host.KitDir+"/password"], h.Files[host.KitDir+"/run"] = "password", "run"
		if err := h.reachRepository(); err != nil {
			return err
		}
		h.Files[host.KitRestic] = script
		return nil
	})
}

func (h *twin) versions(dir, mirror string) (list []host.Version) {
	for _, name := range sortedKeys(h.Files) {
		rest, below := strings.CutPrefix(name, dir)
		stamp, _, _ := strings.Cut(rest, "/")
		if at, err := time.Parse(time.RFC3339, stamp); below && err == nil {
			list = append(list, host.Version{ID: dir + stamp, Time: at, Mirror: mirror})
		}
	}
	return list
}

func (h *twin) Snapshots(ctx context.Context, mirror string) ([]host.Version, error) {
	return get(ctx, h, "Snapshots", func() ([]host.Version, error) { return h.versions("/snapshots/", mirror), nil })
}

func (h *twin) ResticBackups(ctx context.Context, _ string) ([]host.Version, error) {
	return get(ctx, h, "ResticBackups", func() ([]host.Version, error) { return h.versions("/backups/", ""), nil })
}

func (h *twin) Fetch(ctx context.Context, v host.Version, name, target string) (bool, error) {
	return get(ctx, h, "Fetch", func() (bool, error) {
		text, found := h.Files[v.ID+"/"+strings.TrimPrefix(name, "/")]
		if h.Exists(target) {
			return false, errors.New(target + " exists")
		} else if found {
			h.Files[target] = text
		}
		return found, nil
	})
}
