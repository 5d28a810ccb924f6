package hosttest

import (
	"context"
	"path"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
)

func (h *twin) Outside(ctx context.Context, disk string) (storage.Outside, error) {
	return get(ctx, h, "Outside", func() (storage.Outside, error) {
		o := storage.Outside{Fstab: h.Files[host.Fstab]}
		for _, file := range sortedKeys(h.Files) {
			name := strings.TrimPrefix(file, host.UnitDir+"/")
			if strings.HasPrefix(name, "standalone-") || path.Base(name) == storage.StandaloneDropIn {
				f := storage.UnitFile{Name: name, Text: h.Files[file]}
				if u := h.Units[name]; u != nil {
					f.Mounts = u.Mounts
				}
				o.Files = append(o.Files, f)
			}
		}
		for _, dir := range sortedKeys(h.Mounts) {
			o.Mounts = append(o.Mounts, storage.Mount{Source: h.Mounts[dir], Dir: dir, Root: "/", OnDisk: h.Mounts[dir] == disk})
		}
		return o, nil
	})
}

func (h *twin) UninstallUnits(ctx context.Context, files []storage.UnitFile) error {
	return h.do(ctx, "UninstallUnits", func() error {
		for _, f := range files {
			delete(h.Files, path.Join(host.UnitDir, f.Name))
			delete(h.Units, f.Name)
		}
		return nil
	})
}

// fstab returns the device of each directory in /etc/fstab.
func (n *Node) fstab() map[string]string {
	devices := map[string]string{}
	for _, e := range catalog.Fstab(n.Files[host.Fstab]) {
		devices[e.Dir] = e.Source
	}
	return devices
}
