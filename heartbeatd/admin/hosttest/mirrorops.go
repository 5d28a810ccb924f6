package hosttest

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
)

// This file implements host.Mirrors on the model of mirror.go.

func (h *twin) MirrorsUp(ctx context.Context) ([]string, error) {
	return get(ctx, h, "MirrorsUp", func() ([]string, error) { return sortedKeys(h.Mirrors), nil })
}

func (h *twin) InspectCopy(ctx context.Context, c disks.Copy) (disks.Copy, error) {
	return get(ctx, h, "InspectCopy", func() (disks.Copy, error) { return h.inspect(c), nil })
}

func (h *twin) inspect(c disks.Copy) disks.Copy {
	c = disks.Copy{Node: c.Node, Resource: c.Resource, Volume: c.Volume, ReadError: "no such device"}
	if d := h.Disks[c.Volume.Disk]; d != nil {
		c.DiskSize, c.ReadError = d.Size, ""
		c.UUIDs, c.OutOfSync = h.uuids(c, d)
	}
	m := h.Mirrors[c.Resource]
	if m == nil {
		return c
	}
	c.Role, c.State, c.Connection, c.Replication = "Secondary", h.diskState(m), "Connecting", "Off"
	if m.Primary {
		c.Role = "Primary"
	}
	if !m.Diskless {
		c.Size = h.Disks[m.Disk].mirrorSize()
	}
	if peer, o := h.peerOf(h.Node, m); peer != nil {
		c.Connection, c.Replication = "Connected", cmp.Or(resyncState(m, o), "Established")
	} else if m.StandAlone {
		c.Connection = "StandAlone"
	}
	c.MountedOn = h.mountOf(m.Device)
	return c
}

// mountOf returns the first mount point of a device, or "".
func (n *Node) mountOf(device string) string {
	for _, dir := range sortedKeys(n.Mounts) {
		if n.Mounts[dir] == device {
			return dir
		}
	}
	return ""
}

// uuids names the generations of a disk, and those that it shares with the peer's disk.
func (h *twin) uuids(c disks.Copy, d *Disk) (u *metadata.UUIDs, outOfSync int64) {
	name := func(generations []int) uint64 {
		sum := fnv.New64a()
		_, _ = fmt.Fprint(sum, generations)
		return sum.Sum64() << 4
	}
	switch {
	case d.Generations == nil:
		return nil, 0
	case len(d.Generations) == 0:
		return &metadata.UUIDs{Current: metadata.JustCreated}, 0
	}
	u = &metadata.UUIDs{Current: name(d.Generations)}
	for _, peer := range h.sorted() {
		other := peer.Disks[cmp.Or(peer.Mirrors[c.Resource], &Mirror{Disk: c.Volume.Disk}).Disk]
		if peer == h.Node || other == nil {
			continue
		}
		if shared := sharedGenerations(d, other); shared > 0 && shared < len(d.Generations) {
			u.Bitmap, outOfSync = name(d.Generations[:shared]), 4096
		}
	}
	return u, outOfSync
}

func sharedGenerations(a, b *Disk) (count int) {
	for count < min(len(a.Generations), len(b.Generations)) && a.Generations[count] == b.Generations[count] {
		count++
	}
	return count
}

// room returns what the disk can hold beside the metadata.
func (d *Disk) room() int64 {
	layout, err := metadata.NewLayout(metadata.Internal, d.Size, metadata.DefaultRing)
	if err != nil {
		return 0
	}
	return int64(layout.UsableSectors(0)) * 512
}

func (d *Disk) mirrorSize() int64 { return d.room() - d.Unused }

// Enlarge changes the size of a disk, but not that of its mirror.
func (d *Disk) Enlarge(size int64) {
	used := d.mirrorSize()
	d.Size = size
	d.Unused = d.room() - used
}

// volumeOf returns what drbdadm finds for a resource.
func (n *Node) volumeOf(r host.Mirror) (*drbd.Volume, error) {
	name, _, _ := strings.Cut(r.Name, "/")
	conf := n.parseDRBD(cmp.Or(r.Conf, n.Files["/etc/drbd.conf"]))
	if conf != nil && conf.Resource(name) != nil {
		for _, section := range conf.Resource(name).Hosts {
			if slices.Contains(section.Names, n.Name) && len(section.Volumes) > 0 {
				return section.Volumes[0], nil
			}
		}
	}
	return nil, fmt.Errorf("%s: drbd.conf does not define %s for this host", n.Name, name)
}

func (n *Node) adjust(r host.Mirror) error {
	v, err := n.volumeOf(r)
	if err != nil {
		return err
	}
	if d := n.Disks[v.Disk]; d == nil || d.Generations == nil || n.mountOf(v.Disk) != "" {
		return fmt.Errorf("%s: %s is in use, or has no DRBD metadata", n.Name, v.Disk)
	}
	primary := n.Mirrors[r.Name] != nil && n.Mirrors[r.Name].Primary
	n.Mirrors[r.Name] = &Mirror{Name: r.Name, Device: v.DeviceName(), Disk: v.Disk, Primary: primary}
	n.MarkAdjusted(r.Name)
	return nil
}

func (h *twin) BringUpMirror(ctx context.Context, r host.Mirror) error {
	return h.do(ctx, "BringUpMirror", func() error { return h.adjust(r) })
}

func (h *twin) AdjustMirror(ctx context.Context, r host.Mirror) error {
	return h.do(ctx, "AdjustMirror", func() error { return h.adjust(r) })
}

func (n *Node) takeDown(resource string) error {
	if m := n.Mirrors[resource]; m != nil && n.mountOf(m.Device) != "" {
		return fmt.Errorf("%s: %s is held open", n.Name, m.Device)
	}
	delete(n.Mirrors, resource)
	return nil
}

func (h *twin) TakeDownMirror(ctx context.Context, resource string) error {
	return h.do(ctx, "TakeDownMirror", func() error { return h.takeDown(resource) })
}

// withMirror is do for a request that needs a resource that is up.
func (h *twin) withMirror(ctx context.Context, method, resource string, effect func(*Mirror) error) error {
	return h.do(ctx, method, func() error {
		if h.Mirrors[resource] == nil {
			return fmt.Errorf("%s: the DRBD resource %s is down", h.Name, resource)
		}
		return effect(h.Mirrors[resource])
	})
}

func (h *twin) ConnectMirror(ctx context.Context, c disks.Copy) error {
	return h.withMirror(ctx, "ConnectMirror", c.Resource, func(m *Mirror) error {
		m.StandAlone = false
		return nil
	})
}

func (h *twin) Promote(ctx context.Context, r host.Mirror, how host.Promotion) error {
	return h.withMirror(ctx, "Promote", r.Name, func(m *Mirror) error {
		if d := h.Disks[m.Disk]; how == host.Forced && !m.Diskless {
			if d.Behind = ""; len(d.Generations) == 0 {
				d.Generations = []int{0}
			}
		}
		return h.promote(h.Node, r.Name)
	})
}

func (n *Node) demote(m *Mirror) error {
	if n.mountOf(m.Device) != "" {
		return fmt.Errorf("%s: %s is held open", n.Name, m.Device)
	}
	m.Primary = false
	return nil
}

func (h *twin) Demote(ctx context.Context, r host.Mirror) error {
	return h.withMirror(ctx, "Demote", r.Name, h.demote)
}

func (h *twin) SkipInitialSync(ctx context.Context, r host.Mirror) error {
	return h.withMirror(ctx, "SkipInitialSync", r.Name, func(m *Mirror) error {
		peer, o := h.peerOf(h.Node, m)
		if peer == nil {
			return fmt.Errorf("%s: %s is not connected", h.Name, r.Name)
		}
		if h.diskState(m) == "Inconsistent" && peer.diskState(o) == "Inconsistent" {
			h.Disks[m.Disk].Generations, peer.Disks[o.Disk].Generations = []int{0}, []int{0}
		}
		return nil
	})
}

// idleDisk returns a disk that can be opened exclusively.
func (n *Node) idleDisk(name string) (*Disk, error) {
	busy := n.Disks[name] == nil || n.mountOf(name) != ""
	for _, m := range n.Mirrors {
		busy = busy || m.Disk == name && !m.Diskless
	}
	if busy {
		return nil, fmt.Errorf("%s: %s is missing or in use", n.Name, name)
	}
	return n.Disks[name], nil
}

// namedDisk is idleDisk for the disk that a volume must have.
func (n *Node) namedDisk(volume host.Mirror, name string) (*Disk, error) {
	if v, err := n.volumeOf(volume); err != nil || !n.sameDisk(v.Disk, name) {
		return nil, fmt.Errorf("%s: drbd.conf does not name %s for %s", n.Name, name, volume.Name)
	}
	return n.idleDisk(name)
}

func (n *Node) sameDisk(a, b string) bool {
	return a == b || n.Disks[a] != nil && n.Disks[a] == n.Disks[b]
}

func (h *twin) CreateMetadata(ctx context.Context, volume host.Mirror, disk string, _ int64) error {
	return h.do(ctx, "CreateMetadata", func() error {
		d, err := h.namedDisk(volume, disk)
		if err == nil {
			d.Generations, d.Behind = []int{}, ""
		}
		return err
	})
}

func (h *twin) WipeDisk(ctx context.Context, disk string) error {
	return h.do(ctx, "WipeDisk", func() error {
		d, err := h.idleDisk(disk)
		if err == nil {
			d.FS, d.Generations = nil, nil
		}
		return err
	})
}

func (h *twin) ReleaseDisk(ctx context.Context, c disks.Copy) error {
	return h.do(ctx, "ReleaseDisk", func() error {
		_, err := h.namedDisk(host.Mirror{Name: c.Name()}, c.Volume.Disk)
		return err
	})
}

func (h *twin) GrowMirror(ctx context.Context, c disks.Copy, g disks.Growth) error {
	return h.withMirror(ctx, "GrowMirror", c.Resource, func(m *Mirror) error {
		if !m.Primary && !g.Offline {
			return fmt.Errorf("%s is not Primary for %s", h.Name, m.Name)
		}
		own := h.Disks[m.Disk]
		other := own
		if peer, o := h.peerOf(h.Node, m); peer != nil {
			other = peer.Disks[o.Disk]
		}
		size := min(own.room(), other.room())
		own.FS.Unused += size - own.mirrorSize()
		own.Unused, other.Unused, other.FS = own.room()-size, other.room()-size, own.FS.Clone()
		return nil
	})
}

func (h *twin) GrowFileSystem(ctx context.Context, c disks.Copy, g disks.Growth) error {
	return h.withMirror(ctx, "GrowFileSystem", c.Resource, func(m *Mirror) error {
		if g.Offline == (h.mountOf(m.Device) != "") {
			return fmt.Errorf("%s: the file system on %s cannot grow in this way", h.Name, m.Device)
		}
		h.Disks[m.Disk].FS.Unused = 0
		h.written(h.Node, m)
		return nil
	})
}

func (h *twin) SaveChanges(ctx context.Context, c disks.Copy, file string) error {
	return h.withMirror(ctx, "SaveChanges", c.Resource, func(m *Mirror) error {
		if err := h.demote(m); err != nil {
			return err
		}
		m.StandAlone = true
		if now := h.inspect(c).UUIDs; now == nil || *now != *c.UUIDs {
			return fmt.Errorf("%s: %s has changed meanwhile", h.Name, m.Name)
		}
		h.Files[file] = "changed blocks"
		return nil
	})
}

func (h *twin) DiscardChanges(ctx context.Context, c disks.Copy) error {
	return h.withMirror(ctx, "DiscardChanges", c.Resource, func(m *Mirror) error {
		m.StandAlone = false
		peer, o := h.peerOf(h.Node, m)
		if peer == nil || m.Primary {
			m.StandAlone = true
			return fmt.Errorf("%s: %s does not connect", h.Name, m.Name)
		}
		d := h.Disks[m.Disk]
		d.Generations = d.Generations[:sharedGenerations(d, peer.Disks[o.Disk])]
		return nil
	})
}
