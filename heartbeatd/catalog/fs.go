package catalog

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// FS is a file system that a resource mounts. Its fields are as they were written, and are empty if they are unknown.
type FS struct{ Device, Dir, Type, Options string }

// HasOption reports whether one of the mount options is set, with or without a value.
func (f FS) HasOption(names ...string) bool {
	return slices.ContainsFunc(strings.Split(f.Options, ","), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return slices.Contains(names, name)
	})
}

// IsBind reports whether Device is a directory that is mounted a second time.
func (f FS) IsBind() bool { return f.HasOption("bind", "rbind") }

// InMemory reports whether the contents are lost with the unmount.
func (f FS) InMemory() bool { return f.Type == "tmpfs" || f.Type == "ramfs" }

// IsDeviceless reports whether any word may take the place of the device.
func (f FS) IsDeviceless() bool {
	return f.InMemory() || slices.Contains([]string{"overlay", "proc", "sysfs", "9p"}, f.Type) || strings.HasPrefix(f.Type, "fuse") && f.Type != "fuseblk"
}

var sharedTypes = strings.Fields("ceph cifs fuse.ceph-fuse fuse.glusterfs gfs gfs2 glusterfs gpfs lustre nfs nfs4 ocfs2 smb3 smbfs")

// IsShared reports whether it is a network or cluster file system, which several nodes may mount at once.
func (f FS) IsShared() bool {
	if f.Type == "" { // Then mount(8) recognizes the sources of NFS and SMB.
		return strings.HasPrefix(f.Device, "//") && !strings.HasPrefix(f.Device, "//dev/") || !path.IsAbs(CanonicalDevice(f.Device)) && strings.Contains(f.Device, ":/")
	}
	return slices.Contains(sharedTypes, f.Type)
}

// OwnsDevice reports whether it is on a block device or an image that only one node may mount.
func (f FS) OwnsDevice() bool {
	return !f.IsShared() && !f.IsBind() && !f.IsDeviceless() && path.IsAbs(CanonicalDevice(f.Device))
}

func (s *Spec) setFS() {
	if kind := path.Ext(s.Name); kind != "" {
		stem := strings.TrimSuffix(s.Name, kind)
		s.MountUnit = stem + ".mount"
		if dir, err := strconv.Unquote(`"/` + strings.ReplaceAll(stem, "-", "/") + `"`); err == nil {
			s.Params["directory"] = path.Clean(dir) // Systemd refuses a unit whose Where differs from its name.
		}
	}
	f := FS{s.Params["device"], s.Params["directory"], s.Params["fstype"], s.Params["options"]}
	if s.FS = f; f.Device == "" {
		s.Unknown = "its device"
	} else if f.Dir == "" {
		s.Unknown = "its mount point"
	}
	switch {
	case f.IsShared() || f.InMemory():
		s.ID = ""
	case f.OwnsDevice() && !IsDRBDDevice(f.Device):
		s.ID = "device::" + CanonicalDevice(f.Device)
	case f.Dir != "":
		// Only drbd.conf relates the names of a DRBD device to each other, and the Mirror's ID already protects the device.
		s.ID = "mount::" + path.Clean(f.Dir)
	}
}

// IsDRBDDevice reports whether a path has the form of one of the names of a DRBD device.
func IsDRBDDevice(name string) bool {
	rest, ok := strings.CutPrefix(path.Clean(name), "/dev/drbd")
	if !ok || rest == "" {
		return false
	}
	if strings.Contains(rest, "/") { // A volume group may be called drbdpool or drbd_vg.
		return strings.HasPrefix(rest, "/by-res/") || strings.HasPrefix(rest, "/by-disk/")
	}
	return rest[0] == '_' || strings.Trim(rest, "0123456789") == ""
}

// deviceTags has the tags of fstab and the options of mount(8), with the directories in which udev resolves them.
var deviceTags = [][2]string{
	{"UUID=", "uuid"}, {"LABEL=", "label"}, {"PARTUUID=", "partuuid"}, {"PARTLABEL=", "partlabel"},
	{"-U", "uuid"}, {"-L", "label"}, {"--uuid=", "uuid"}, {"--label=", "label"},
}

// DevicePath returns the link that udev makes for a tag such as LABEL=data. It leaves other names as they are.
func DevicePath(name string) string {
	for _, tag := range deviceTags {
		if value, ok := strings.CutPrefix(name, tag[0]); ok {
			return "/dev/disk/by-" + tag[1] + "/" + strings.Trim(value, `" `)
		}
	}
	return name
}

// CanonicalDevice returns one text for those names of a device that are equivalent on every host. It is meant for
// comparisons, and need not exist as a path.
func CanonicalDevice(name string) string {
	if name = DevicePath(name); !path.IsAbs(name) {
		return name
	}
	name = path.Clean(name)
	if mapped, ok := strings.CutPrefix(name, "/dev/mapper/"); ok {
		if volume := mapperNames.Replace(mapped); strings.Count(volume, "/") == 1 {
			return path.Clean("/dev/" + volume)
		}
	}
	return name
}

// mapperNames turns the device mapper's name for a logical volume into GROUP/VOLUME.
var mapperNames = strings.NewReplacer("--", "-", "-", "/")
