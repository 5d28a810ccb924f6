package hosttest

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// This file implements host.Facts and host.Survey.

func (h *twin) Examine(ctx context.Context, q host.Inquiry) (storage.Facts, error) {
	return get(ctx, h, "Examine", func() (storage.Facts, error) {
		f := storage.Facts{Hostname: h.Name, Systemd: true, Mailer: true, Drbdd: h.drbdd(), Addresses: maps.Clone(h.Links), Services: h.services(q.Targets),
			HeartbeatEnabled: !h.Disabled[heartbeatUnit], HeartbeatRunning: h.Daemon != nil, LoginKeys: h.loginKeys, Firewall: h.FirewallRules}
		for _, need := range q.Needs {
			if _, exists := h.Files[need.Name]; !exists {
				f.Lacks = append(f.Lacks, need)
			}
		}
		if q.Job.Disk != "" {
			f.Disk, f.Mirror, f.Data = h.disk(q.Job.Disk), h.mirrorFacts(q.Job), h.dataFacts(q.Job, q.Original)
		}
		return f, nil
	})
}

func (n *Node) services(targets []storage.Target) []storage.ServiceFacts {
	list := make([]storage.ServiceFacts, len(targets))
	for i, t := range targets {
		u, f := n.Units[t.Unit], &list[i]
		if u == nil {
			continue
		}
		f.Kind, f.Units, f.Static = "unit", []string{t.Unit}, u.Static
		if n.Units[u.Trigger] != nil {
			f.Units = append(f.Units, u.Trigger)
		}
		for _, name := range f.Units {
			if n.Units[name].Running {
				f.Running = append(f.Running, name)
			}
			if n.Units[name].Enabled {
				f.Enabled = append(f.Enabled, name)
			}
		}
		if _, rest, found := strings.Cut(n.Files[path.Join(host.UnitDir, t.Unit+".d", storage.StandaloneDropIn)], "Wants=standalone-"); found {
			f.Standalone = "standalone-" + strings.Fields(rest)[0]
		}
		if u.Program != "" {
			f.Needs = []services.Need{{Unit: t.Unit, Kind: services.NeedsProgram, Name: u.Program}}
		}
	}
	return list
}

func (n *Node) disk(name string) (f storage.Disk) {
	d := n.Disks[name]
	if !strings.HasPrefix(name, "/dev/") {
		f.File = &storage.File{Exists: d != nil, Type: cmp.Or(n.SystemType, "ext4"), Total: SystemSize, Free: SystemSize}
		for other, disk := range n.Disks {
			if other == name {
				f.File.Allocated = disk.Size
			}
			if !strings.HasPrefix(other, "/dev/") {
				f.File.Free -= disk.Size
			}
		}
	}
	if d == nil {
		return f
	}
	f.ID, f.Size, f.Stable = fmt.Sprint(d.Size), d.Size, d.Stable
	if dir := n.mountOf(name); dir != "" {
		f.Users = []string{storage.UserMount + dir}
	} else if _, err := n.idleDisk(name); err != nil {
		f.Users = []string{"open in PID 1"}
	}
	if d.Generations != nil {
		f.Signatures = []string{"drbd"}
	}
	if d.FS != nil {
		f.Signatures = append(f.Signatures, "ext4")
		f.UUID, f.Mounts, f.LastMounted = d.FS.UUID, d.FS.Mounts, d.FS.LastMounted
		f.FileSystem = d.mirrorSize() - d.FS.Unused
	}
	f.Dirty = len(f.Signatures) > 0
	return f
}

func (n *Node) mirrorFacts(job *storage.Job) storage.Mirror {
	f := storage.Mirror{Up: n.Mirrors[job.Resource()] != nil, Others: slices.DeleteFunc(sortedKeys(n.Mirrors), func(name string) bool { return name == job.Resource() })}
	if dir := n.mountOf(job.Device()); dir != "" {
		f.MountedOn = []string{dir}
	}
	return f
}

func (n *Node) dataFacts(job *storage.Job, original bool) (f storage.Data) {
	for _, dir := range job.Dirs() {
		hasVolume := original && slices.Contains(job.Former.MountPoints(), dir)
		switch data, _ := n.dataAt(dir); {
		case n.Mounts[dir] == job.Device():
			f.Mirrored = true
		case n.Mounts[dir] == "" && hasVolume:
			f.Unmounted = true
		case n.Mounts[dir] != "" && !hasVolume:
			f.Obstacles = append(f.Obstacles, dir+" is or contains the mount point of another file system")
		case data != nil:
			f.Retired, f.Files, f.Fingerprint = f.Retired || data.Stale, f.Files+len(data.Writes), n.fingerprint(job.Dirs())
		}
	}
	return f
}

func (n *Node) fingerprint(dirs []string) (text string) {
	for _, dir := range dirs {
		if data, _ := n.dataAt(dir); data != nil {
			text += fmt.Sprint(data.Writes)
		}
	}
	return text
}

func (n *Node) drbdd() storage.Drbdd {
	current := n.Installed.Program == host.Heartbeatd
	return storage.Drbdd{TLS: true, Scrub: current, Eviction: current}
}

func (h *twin) Services(ctx context.Context, targets []storage.Target) ([]storage.ServiceFacts, error) {
	return get(ctx, h, "Services", func() ([]storage.ServiceFacts, error) { return h.services(targets), nil })
}

func (h *twin) Disk(ctx context.Context, path string) (storage.Disk, error) {
	return get(ctx, h, "Disk", func() (storage.Disk, error) { return h.disk(path), nil })
}

func (h *twin) Addresses(ctx context.Context) (map[string][]netip.Prefix, error) {
	return get(ctx, h, "Addresses", func() (map[string][]netip.Prefix, error) { return maps.Clone(h.Links), nil })
}

func (h *twin) Drbdd(ctx context.Context) (storage.Drbdd, error) {
	return get(ctx, h, "Drbdd", func() (storage.Drbdd, error) { return h.drbdd(), nil })
}

func (h *twin) Fingerprint(ctx context.Context, dirs []string) (string, error) {
	return get(ctx, h, "Fingerprint", func() (string, error) {
		for name, u := range h.Units {
			if u.Running && slices.Contains(dirs, u.DataDir) {
				return "", fmt.Errorf("%s: %s still has a file in %s open", h.Name, name, u.DataDir)
			}
		}
		return h.fingerprint(dirs), nil
	})
}

func (h *twin) Watchdog(ctx context.Context, device string) (storage.Watchdog, error) {
	return get(ctx, h, "Watchdog", func() (storage.Watchdog, error) {
		w := h.WatchdogDriver
		w.Missing = h.Files[device] == ""
		return w, nil
	})
}

func (h *twin) Firewall(ctx context.Context) (storage.Firewall, error) {
	return get(ctx, h, "Firewall", func() (storage.Firewall, error) { return h.FirewallRules, nil })
}

// PausableGroups can freeze each service, but not one that has a socket or a timer. It stands for any that cannot be frozen.
func (h *twin) PausableGroups(_ context.Context, conf *config.Config) (groups []int) {
	for i, g := range conf.Resources.Groups {
		if !slices.ContainsFunc(g.Resources, func(r config.Resource) bool { return services.IsTrigger(r.Raw) }) {
			groups = append(groups, i)
		}
	}
	return groups
}

func (h *twin) Locate(word string) storage.Target {
	r := config.ParseResource(word, h.Env())
	if r.Spec().VIP.IP.IsValid() {
		return storage.NewTarget(r, path.Join(Dir, config.ResourceDirName, r.Script), "")
	}
	return storage.NewTarget(r, "", systemd.UnitName(r.Script, r.Args))
}

func (h *twin) Layout(word string) (l services.Layout) {
	if dir := catalog.DescribeWord(word).GuestDir(); dir != "" {
		return services.Layout{Data: []string{dir}}
	}
	u := h.Units[h.Locate(word).Unit]
	if u == nil || services.Find(word) != nil {
		return services.StockLayout(word)
	}
	if u.DataDir != "" {
		l.Data = []string{u.DataDir}
	}
	if trigger := h.Units[u.Trigger]; trigger != nil && (trigger.Enabled || trigger.Running) {
		l.With = []string{u.Trigger}
	}
	return l
}

func (h *twin) Demand(ctx context.Context, _ []string) (storage.Demand, error) {
	return get(ctx, h, "Demand", func() (storage.Demand, error) { return storage.Demand{}, nil })
}

func (h *twin) Foresee(map[string]string) (failures, warnings []storage.Refusal) { return nil, nil }

func (h *twin) AnswersPing(netip.Addr) bool { return true }

func (h *twin) ProbeTCP(context.Context, netip.Addr, netip.AddrPort) host.PortState {
	return host.PortFree
}

func (h *twin) CheckWitness(ctx context.Context) error {
	return h.do(ctx, "CheckWitness", func() error { return nil })
}
