package check

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// filesystem checks DEVICE and MOUNTPOINT of one Filesystem.
func (s *storage) filesystem(r config.Resource, group, index int) {
	if len(r.Args) < 2 {
		s.fail(r, r.Raw+": Filesystem needs a device and a mount point", "write Filesystem::/dev/DEVICE::/MOUNTPOINT::TYPE")
		return
	}
	m := mount{r: r, group: group, index: index, dev: s.realDevice(r.Args[0]), dir: path.Clean(r.Args[1])}
	if len(r.Args) > 2 {
		m.fstype = r.Args[2]
	}
	if len(r.Args) > 3 {
		m.options = r.Args[3]
	}
	if dev := r.Args[0]; !strings.HasPrefix(dev, "/") && !strings.ContainsAny(dev, ":=") && !strings.HasPrefix(dev, "-") && !m.deviceless() {
		s.fail(r, fmt.Sprintf("%s: %q is not a device", r.Raw, dev), "write /dev/"+dev)
	}
	if !strings.HasPrefix(r.Args[1], "/") {
		s.fail(r, fmt.Sprintf("%s: the mount point %q is not an absolute path", r.Raw, r.Args[1]), "write /"+r.Args[1])
		m.dir = "/" + m.dir
	} else {
		s.mountPoint(m)
	}
	s.mounts = append(s.mounts, m)
}

// deviceless file systems have a word of any kind in the device's place.
func (m mount) deviceless() bool {
	return slices.Contains([]string{"tmpfs", "overlay", "proc", "sysfs", "9p"}, m.fstype) || strings.HasPrefix(m.fstype, "fuse")
}

// shared file systems may be mounted by many nodes; a bind mount has no device.
func (m mount) shared() bool {
	bind := slices.ContainsFunc(strings.Split(m.options, ","), func(o string) bool { return o == "bind" || o == "rbind" })
	return m.deviceless() || bind || slices.Contains([]string{"nfs", "nfs4", "cifs", "smb3", "smbfs", "glusterfs", "ceph", "ocfs2", "gfs2"}, m.fstype) ||
		!strings.HasPrefix(m.dev, "/dev/") && !strings.HasPrefix(m.dev, "-") && !strings.Contains(m.dev, "=")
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
			case m.dev == o.dev && !m.shared() && !o.shared() && o.group != m.group:
				s.fail(m.r, fmt.Sprintf("%s: the group in line %d also uses the device %s: two nodes could mount it at the same time", m.r.Raw, o.r.Pos.Line, m.r.Args[0]), "give each group its own device, or merge the two groups")
			case m.dev == o.dev && !m.shared() && !o.shared() && m.dir != o.dir && !strings.Contains(m.options+o.options, "subvol"):
				s.warn(m.r.Pos, fmt.Sprintf("%s: the device %s occurs twice in this group", m.r.Raw, m.r.Args[0]), "mount the device once, and use a bind mount for the second directory")
			case m.dir == o.dir:
				s.fail(m.r, fmt.Sprintf("%s: %s, %s is also mounted on %s: the second mount would fail", m.r.Raw, where, o.r.Args[0], m.dir), "give each file system its own mount point")
			case o.group == m.group && below(o.dir, m.dir):
				s.fail(m.r, fmt.Sprintf("%s: this mount would hide the earlier mount on %s: the start would fail", m.r.Raw, o.dir), fmt.Sprintf("list this file system before %s", o.r.Raw))
			default:
				continue
			}
			break
		}
	}
}

// realDevice follows links, and knows the names that udev gives to DRBD devices.
func (s *storage) realDevice(dev string) string {
	if !strings.HasPrefix(dev, "/") {
		return dev
	}
	dev = path.Clean(dev)
	if s.env.RealPath != nil {
		if real := s.env.RealPath(dev); real != "" {
			dev = real
		}
	}
	name, ok := strings.CutPrefix(dev, "/dev/drbd/by-res/")
	if !ok {
		return dev
	}
	m, _ := s.conf()
	name, volume, _ := strings.Cut(name, "/")
	if r, ok := m.find(name); ok {
		if n, err := strconv.ParseUint(volume, 10, 16); err == nil && int(n) < len(r.Devices) {
			return r.Devices[n]
		} else if len(r.Devices) > 0 {
			return r.Devices[0]
		}
	}
	return dev
}
