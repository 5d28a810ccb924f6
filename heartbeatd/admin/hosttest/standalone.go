package hosttest

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

// This file implements host.Standalone.

// ResumeFile has the arguments of ArmResume. The twin leaves it to the test to run them.
const ResumeFile = host.UnitDir + "/" + host.ResumeUnit

func (h *twin) ForgetMirror(ctx context.Context, _ int, disk string) error {
	return h.do(ctx, "ForgetMirror", func() error {
		if h.Disks[disk] == nil || h.Disks[disk].Generations == nil {
			return nil
		}
		d, err := h.idleDisk(disk)
		if err == nil {
			d.Generations = nil
		}
		return err
	})
}

func (h *twin) StableName(ctx context.Context, device string) (string, error) {
	return get(ctx, h, "StableName", func() (string, error) { return device, nil })
}

func (h *twin) WriteFstab(ctx context.Context, text string) error {
	return h.do(ctx, "WriteFstab", func() error {
		h.Files[host.Fstab] = text
		return nil
	})
}

func (h *twin) InstallUnits(ctx context.Context, files []storage.UnitFile, units []string) error {
	return h.do(ctx, "InstallUnits", func() error {
		for _, f := range files {
			h.Files[path.Join(host.UnitDir, f.Name)] = f.Text
			if !strings.Contains(f.Name, "/") && h.Units[f.Name] == nil {
				h.Units[f.Name] = &Unit{Mounts: f.Mounts}
			}
		}
		for _, name := range units {
			if err := h.systemctl(host.Enable, name); err != nil {
				return err
			}
		}
		return nil
	})
}

// startWanted starts the unit that the drop-in of hb remove names, and then mounts what a unit of hb remove mounts.
func (n *Node) startWanted(name string) error {
	if _, rest, found := strings.Cut(n.Files[path.Join(host.UnitDir, name+".d", storage.StandaloneDropIn)], "Wants="); found {
		_ = n.startUnit(strings.Fields(rest)[0])
	}
	for _, fs := range n.Units[name].Mounts {
		if d := n.Disks[fs.Device]; d != nil && d.Generations != nil {
			return fmt.Errorf("%s: %s still belongs to DRBD", n.Name, fs.Device)
		}
		if err := n.mount(fs.Device, fs.Dir); err != nil {
			return err
		}
	}
	return nil
}

func (h *twin) EndHeartbeat(ctx context.Context) error {
	return h.do(ctx, "EndHeartbeat", func() error {
		h.StopDaemon()
		return h.systemctl(host.Disable, heartbeatUnit)
	})
}

func (h *twin) EndDRBD(ctx context.Context) error {
	return h.do(ctx, "EndDRBD", func() error {
		h.Disabled[drbdUnit], h.Disabled[drbddUnit] = true, true
		return h.systemctl(host.Stop, drbdUnit)
	})
}

func (h *twin) RetireCluster(ctx context.Context, paths []string) error {
	return h.do(ctx, "RetireCluster", func() error {
		names := slices.Clone(paths)
		for _, name := range []string{config.HaresourcesName, config.ExtName, config.AuthkeysName, config.HACfName} {
			names = append(names, path.Join(Dir, name))
		}
		for _, name := range names {
			if text, exists := h.Files[name]; exists {
				h.Files[name+".DATE"] = text
				delete(h.Files, name)
			}
		}
		maps.DeleteFunc(h.Files, func(name, _ string) bool { return strings.HasPrefix(name, config.StateDir+"/") })
		return nil
	})
}

func (h *twin) ArmResume(ctx context.Context, args []string) error {
	return h.do(ctx, "ArmResume", func() error {
		h.Files[ResumeFile] = strings.Join(args, " ")
		return nil
	})
}

func (h *twin) DisarmResume(ctx context.Context) error {
	return h.do(ctx, "DisarmResume", func() error {
		delete(h.Files, ResumeFile)
		return nil
	})
}

func (h *twin) Alert(ctx context.Context, a cluster.Alert) error {
	return h.do(ctx, "Alert", func() error {
		h.Alerts = append(h.Alerts, a)
		return nil
	})
}
