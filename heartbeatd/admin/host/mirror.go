package host

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
)

// Mirrors observes and controls DRBD on a host, whether it is drbdd or the kernel's.
type Mirrors interface {
	// MirrorsUp returns the resources that are up. It needs no drbd.conf.
	MirrorsUp(ctx context.Context) ([]string, error)
	// InspectCopy returns the state of the volume that c names with Node, Resource and Volume. It needs no drbd.conf.
	InspectCopy(ctx context.Context, c disks.Copy) (disks.Copy, error)

	// BringUpMirror starts drbdd, even if its unit is disabled, and then does what AdjustMirror does.
	BringUpMirror(ctx context.Context, r Mirror) error
	// AdjustMirror attaches and connects a resource, and gives it the settings of its file. If the resource is down and
	// drbdd is enabled, it starts drbdd first.
	AdjustMirror(ctx context.Context, r Mirror) error
	// TakeDownMirror fails if the resource is in use, and does nothing if it is down. It needs no drbd.conf.
	TakeDownMirror(ctx context.Context, resource string) error
	// ConnectMirror lets a volume that is StandAlone accept its peer again.
	ConnectMirror(ctx context.Context, c disks.Copy) error
	// Promote makes the host Primary.
	Promote(ctx context.Context, r Mirror, how Promotion) error
	// Demote makes the host Secondary. It fails if a device stays open.
	Demote(ctx context.Context, r Mirror) error
	// SkipInitialSync declares the new disks of a connected mirror UpToDate. The caller must have zeroed them.
	SkipInitialSync(ctx context.Context, r Mirror) error

	// CreateMetadata replaces the internal metadata of a volume, with the activity log for a mirror of that many bytes.
	// It fails unless the volume's file names that disk.
	CreateMetadata(ctx context.Context, volume Mirror, disk string, size int64) error
	// WipeDisk erases all signatures. It fails if anything uses the disk.
	WipeDisk(ctx context.Context, disk string) error
	// ReleaseDisk keeps drbdd from attaching a failed disk by itself. It fails if the disk is attached, or if drbd.conf
	// names another one.
	ReleaseDisk(ctx context.Context, c disks.Copy) error

	// GrowMirror and GrowFileSystem let a volume and its file system fill the disk.
	GrowMirror(ctx context.Context, c disks.Copy, g disks.Growth) error
	GrowFileSystem(ctx context.Context, c disks.Copy, g disks.Growth) error
	// SaveChanges demotes and disconnects a copy, and writes its changed blocks to a file. It fails unless the copy
	// still has the UUIDs of c.
	SaveChanges(ctx context.Context, c disks.Copy, file string) error
	// DiscardChanges connects a copy and lets its peer overwrite it. If the peer does not connect, it withdraws that permission.
	DiscardChanges(ctx context.Context, c disks.Copy) error
}

// Mirror names a DRBD resource, or one of its volumes.
type Mirror struct {
	Name string
	// Conf, if it is set, is the text that drbdadm reads in place of drbd.conf. Each request writes it to ConfPath.
	Conf string
}

// ConfPath is in /run, so that a mirror that is half set up cannot delay a boot.
func (r Mirror) ConfPath() string { return path.Join(path.Dir(storage.Scratch), r.Name+".conf") }

// Promotion is a way to become Primary.
type Promotion string

// These are the promotions.
const (
	Forced Promotion = "forced" // It declares the disk UpToDate.
	// Unfenced turns fencing off until the next AdjustMirror. While dopd does not run, the loss of the peer would
	// otherwise suspend I/O for ever.
	Unfenced Promotion = "unfenced"
)

func (m *machine) MirrorsUp(ctx context.Context) (names []string, err error) {
	out, err := m.read(ctx, "mirror.state")
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(out) {
		if kind, field := parseObject(line); kind == "resource" {
			names = append(names, field["name"])
		}
	}
	return names, nil
}

func (m *machine) InspectCopy(ctx context.Context, c disks.Copy) (disks.Copy, error) {
	v := c.Volume
	metaDisk, metaIndex := v.Disk, "internal"
	if v.MetaDisk != "internal" {
		metaDisk, metaIndex = v.MetaDisk, strings.Replace(v.MetaIndex, drbd.MetaFlexible, "flex-external", 1)
	}
	out, err := m.read(ctx, "mirror.inspect", strconv.Itoa(v.Minor), v.DeviceName(), v.Disk, metaDisk, metaIndex)
	if err != nil {
		return c, err
	}
	return parseCopy(c, out), nil
}

// parseObject splits a line of drbdsetup events2. The kind is empty for any other line.
func parseObject(line string) (kind string, field map[string]string) {
	words := strings.Fields(line)
	if len(words) < 2 || words[0] != "exists" {
		return "", nil
	}
	field = map[string]string{}
	for _, word := range words[2:] {
		key, value, _ := strings.Cut(word, ":")
		field[key] = value
	}
	return words[1], field
}

// parseCopy reads the output of inspect.
func parseCopy(c disks.Copy, out string) disks.Copy {
	c = disks.Copy{Node: c.Node, Resource: c.Resource, Volume: c.Volume}
	for line := range strings.Lines(out) {
		switch key, rest, _ := strings.Cut(strings.TrimSpace(line), " "); key {
		case "exists":
			parseState(&c, line)
		case "unreadable":
			c.ReadError = rest
		case "mounted":
			c.MountedOn = rest
		case "disk-size":
			c.DiskSize = parseSize(rest)
		case "uuids":
			var u metadata.UUIDs
			if _, err := fmt.Sscanf(rest, "%X:%X:%X:%X", &u.Current, &u.Bitmap, &u.History0, &u.History1); err == nil {
				c.UUIDs = &u
			}
		}
	}
	return c
}

func parseState(c *disks.Copy, line string) {
	kind, field := parseObject(line)
	if volume, has := field["volume"]; field["name"] != c.Resource || has && volume != strconv.Itoa(c.Volume.Number) {
		return
	}
	switch kind {
	case "resource":
		c.Role = field["role"]
	case "connection":
		c.Connection = field["connection"]
	case "device":
		c.State, c.Size = field["disk"], parseSize(field["size"])<<10
		c.SplitByRevert = field["reverted"] != ""
	case "peer-device":
		c.Replication, c.OutOfSync = field["replication"], parseSize(field["out-of-sync"])<<10
	}
}

// parseSize returns 0 for anything but a size.
func parseSize(s string) int64 {
	n, err := strconv.ParseUint(s, 10, 53)
	if err != nil {
		return 0
	}
	return int64(n)
}

// changeMirror calls a function whose first argument is the name of r.
func (m *machine) changeMirror(ctx context.Context, function string, r Mirror, args ...string) error {
	args = append([]string{r.Name}, args...)
	if r.Conf == "" {
		return m.change(ctx, "mirror."+function, args...)
	}
	_, err := m.call(ctx, request{function: "mirror.with_conf", args: append([]string{r.ConfPath(), function}, args...), inputs: []string{r.Conf}, changes: true})
	return err
}

func (m *machine) BringUpMirror(ctx context.Context, r Mirror) error {
	return m.changeMirror(ctx, "bring_up", r)
}

func (m *machine) AdjustMirror(ctx context.Context, r Mirror) error {
	return m.changeMirror(ctx, "adjust", r)
}

func (m *machine) TakeDownMirror(ctx context.Context, resource string) error {
	return m.change(ctx, "mirror.take_down", resource)
}

func (m *machine) ConnectMirror(ctx context.Context, c disks.Copy) error {
	return m.change(ctx, "mirror.reconnect", c.Resource, c.Name())
}

func (m *machine) Promote(ctx context.Context, r Mirror, how Promotion) error {
	return m.changeMirror(ctx, "promote_"+string(how), r)
}

func (m *machine) Demote(ctx context.Context, r Mirror) error {
	return m.changeMirror(ctx, "demote", r)
}

func (m *machine) SkipInitialSync(ctx context.Context, r Mirror) error {
	return m.changeMirror(ctx, "skip_initial_sync", r)
}

func (m *machine) CreateMetadata(ctx context.Context, volume Mirror, disk string, size int64) error {
	return m.changeMirror(ctx, "create_metadata", volume, append([]string{disk}, storage.MetadataOptions(size)...)...)
}

func (m *machine) WipeDisk(ctx context.Context, disk string) error {
	return m.change(ctx, "mirror.wipe", disk)
}

func (m *machine) ReleaseDisk(ctx context.Context, c disks.Copy) error {
	return m.change(ctx, "mirror.release_disk", c.Name(), strconv.Itoa(c.Volume.Minor), c.Volume.Disk)
}

func (m *machine) GrowMirror(ctx context.Context, c disks.Copy, g disks.Growth) error {
	args := []string{c.Name(), c.Volume.DeviceName(), strconv.FormatInt(g.Size, 10), g.Advice}
	if g.Offline {
		return m.change(ctx, "mirror.while_primary", append([]string{c.Resource, "resize"}, args...)...)
	}
	return m.change(ctx, "mirror.resize", args...)
}

func (m *machine) GrowFileSystem(ctx context.Context, c disks.Copy, g disks.Growth) error {
	if g.Offline {
		return m.change(ctx, "mirror.while_primary", c.Resource, "grow_unmounted", c.Volume.DeviceName())
	}
	return m.change(ctx, "mirror.grow_mounted", c.Volume.DeviceName(), strconv.FormatInt(g.Size, 10), g.Advice)
}

func (m *machine) SaveChanges(ctx context.Context, c disks.Copy, file string) error {
	return m.change(ctx, "mirror.save_changes", c.Resource, c.Name(), strconv.Itoa(c.Volume.Number), disks.Generation(c.UUIDs.Current), disks.Generation(c.UUIDs.Bitmap), file)
}

func (m *machine) DiscardChanges(ctx context.Context, c disks.Copy) error {
	return m.change(ctx, "mirror.discard_changes", c.Resource, c.Name())
}
