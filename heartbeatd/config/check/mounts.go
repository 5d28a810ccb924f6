package check

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// filesystem checks DEVICE and MOUNTPOINT of one Filesystem.
func (s *storage) filesystem(r config.Resource, group, index int) {
	fs := r.Spec().FS
	if fs.Dir == "" {
		s.fail(r, r.Raw+": Filesystem needs a device and a mount point", "write Filesystem::/dev/DEVICE::/MOUNTPOINT::TYPE")
		return
	}
	m := mount{r: r, group: group, index: index, dev: s.realDevice(fs.Device), dir: path.Clean(fs.Dir), FS: fs}
	if dev := m.Device; !strings.HasPrefix(dev, "/") && !strings.ContainsAny(dev, ":=") && !strings.HasPrefix(dev, "-") && !m.IsDeviceless() && m.Type != "zfs" {
		s.fail(r, fmt.Sprintf("%s: %q is not a device", r.Raw, dev), "write /dev/"+dev)
	}
	if !strings.HasPrefix(m.Dir, "/") {
		s.fail(r, fmt.Sprintf("%s: the mount point %q is not an absolute path", r.Raw, m.Dir), "write /"+m.Dir)
		m.dir = "/" + m.dir
	} else {
		s.mountPoint(m)
	}
	s.mounts = append(s.mounts, m)
}

func (s *storage) mountPoint(m mount) {
	switch info := s.env.FileAt(m.dir, config.Directory); {
	case m.dir == "/":
		s.fail(m.r, fmt.Sprintf("%s: the root directory cannot be used as a mount point", m.r.Raw), "choose another directory for this file system")
	case info.Kind == config.Directory:
	case info.Kind != config.NoFile:
		s.fail(m.r, fmt.Sprintf("%s: the mount point %s is not a directory", m.r.Raw, m.dir), "move it out of the way, then mkdir -p "+m.dir)
	case slices.ContainsFunc(s.mounts, func(o mount) bool { return o.group == m.group && below(m.dir, o.dir) }):
		// It lies in a file system that the group has mounted by then.
	case m.r.Spec().MountUnit != "": // Systemd creates it.
	default:
		s.warn(m.r.Pos, fmt.Sprintf("%s: the mount point %s does not exist", m.r.Raw, m.dir), "mkdir -p "+m.dir)
	}
}

func below(dir, of string) bool {
	return of != dir && strings.HasPrefix(dir, strings.TrimSuffix(of, "/")+"/")
}

// sharedMounts: a device or a mount point that two lines name.
func (s *storage) sharedMounts() {
	for i, m := range s.mounts {
		for _, o := range s.mounts[:i] {
			where := fmt.Sprintf("in the group in line %d", o.r.Pos.Line)
			if o.group == m.group {
				where = "in this group"
			}
			switch {
			case m.dev == o.dev && m.OwnsDevice() && o.OwnsDevice() && o.group != m.group:
				s.fail(m.r, fmt.Sprintf("%s: the group in line %d also uses the device %s: two nodes could mount it at the same time", m.r.Raw, o.r.Pos.Line, m.Device), "give each group its own device, or merge the two groups")
			case m.dev == o.dev && m.OwnsDevice() && o.OwnsDevice() && m.dir != o.dir && !strings.Contains(m.Options+o.Options, "subvol"):
				s.warn(m.r.Pos, fmt.Sprintf("%s: the device %s occurs twice in this group", m.r.Raw, m.Device), "mount the device once, and use a bind mount for the second directory")
			case m.dir == o.dir:
				s.fail(m.r, fmt.Sprintf("%s: %s, %s is also mounted on %s: the second mount would fail", m.r.Raw, where, o.Device, m.dir), "give each file system its own mount point")
			case o.group == m.group && below(o.dir, m.dir):
				s.fail(m.r, fmt.Sprintf("%s: this mount would hide the earlier mount on %s: the start would fail", m.r.Raw, o.dir), fmt.Sprintf("list this file system before %s", o.r.Raw))
			default:
				continue
			}
			break
		}
	}
}

// realDevice follows links, and returns the name from drbd.conf for any name of a DRBD device.
func (s *storage) realDevice(dev string) string {
	if dev = catalog.DevicePath(dev); !path.IsAbs(dev) {
		return dev
	}
	dev = path.Clean(dev)
	if disk, ok := strings.CutPrefix(dev, "/dev/drbd/by-disk/"); ok {
		dev = "/dev/drbd/by-disk" + strings.TrimPrefix(s.realDevice("/dev/"+disk), "/dev")
	} else if s.env.RealPath != nil && !catalog.IsDRBDDevice(dev) { // The links of drbdd lead to devices of other drivers.
		dev = cmp.Or(s.env.RealPath(dev), dev)
	}
	if catalog.IsDRBDDevice(dev) {
		conf, _ := s.conf()
		if _, v, ok := conf.ByDevice(dev); ok {
			return v.Device
		}
	}
	return dev
}
