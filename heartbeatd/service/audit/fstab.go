package audit

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// checkFstab reports what the boot would mount although only the cluster may mount it.
func (a *audit) checkFstab() {
	text, _ := a.read("/etc/fstab")
	for _, e := range catalog.Fstab(text) {
		if e.Has("noauto") && !e.Has("x-systemd.automount") {
			continue
		}
		if owner, ok := a.managedMount(a.device(e.Source), a.resolve(e.Dir).path); ok {
			a.add(config.Fail, owner.Pos, "remove the line from /etc/fstab, or give it the option noauto and no automount",
				"line %d of /etc/fstab mounts %s on %s at boot on %s, even if the group runs on another node", e.Number, e.Source, e.Dir, a.Name)
		}
	}
}

// checkMountUnits does the same for the mount units of systemd.
func (a *audit) checkMountUnits() {
	var names []string
	for _, f := range a.filesystems {
		for _, kind := range []string{".mount", ".automount"} {
			names = append(names, mountUnit(f.dir)+kind)
		}
	}
	for _, pattern := range []string{"*.wants/*mount", "*.requires/*mount"} {
		links, _ := a.glob("/etc/systemd/system/" + pattern)
		for _, link := range links {
			names = append(names, path.Base(link))
		}
	}
	for _, name := range names {
		if !a.loaded(name).enabled() {
			continue
		}
		mount := strings.TrimSuffix(name, path.Ext(name)) + ".mount"
		u := a.loaded(mount)
		dir := u["Where"]
		if i := slices.IndexFunc(a.filesystems, func(f *filesystem) bool { return mountUnit(f.dir)+".mount" == mount }); i >= 0 {
			dir = a.filesystems[i].dir
		}
		if owner, ok := a.managedMount(a.device(u["What"]), dir); ok && name != owner.Script {
			a.add(config.Fail, owner.Pos, "systemctl disable '"+name+"'", "%s mounts %s at boot on %s, even if the group runs on another node", name, dir, a.Name)
		}
	}
}

// managedMount returns the resource that manages a device or a mount point.
func (a *audit) managedMount(device, dir string) (entry, bool) {
	for _, f := range a.filesystems {
		if f.dir == dir || strings.HasPrefix(device, "/dev/") && device == a.device(f.device) {
			return f.entry, true
		}
	}
	for _, m := range a.mirrors {
		names := m.Disks
		if !m.TwoPrimaries { // Otherwise every node may mount a cluster file system on it.
			names = slices.Concat(names, m.Devices, a.aliases(m))
			if _, ok := m.VolumeAt(device); ok {
				return m.by, true
			}
		}
		if slices.ContainsFunc(names, func(d string) bool { return a.device(d) == device }) {
			return m.by, true
		}
	}
	return entry{}, false
}

// device returns the canonical name of a block device.
func (a *audit) device(name string) string {
	if name = catalog.DevicePath(name); !path.IsAbs(name) {
		return name
	}
	return a.resolve(name).path
}

// mountUnit escapes a directory as "systemd-escape --path" does.
func mountUnit(dir string) string {
	var b strings.Builder
	for i, c := range []byte(strings.TrimPrefix(dir, "/")) {
		switch {
		case c == '/':
			b.WriteByte('-')
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '_', c == ':', c == '.' && i > 0:
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	return b.String()
}
