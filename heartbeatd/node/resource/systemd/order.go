package systemd

import (
	"path"
	"slices"
	"strings"
)

// At power-off systemd stops all units at a time. A drop-in below /run, gone after a
// boot, makes it wait with those that heartbeat has started until heartbeat has ended:
// what runs then was stopped by heartbeat, in the order of haresources.

// OrderName is the name of the drop-in in UNIT.d.
const OrderName = "50-heartbeat.conf"

// Order is its text.
func Order(own string) string {
	return "# Heartbeat runs this unit: at power-off it is stopped by " + own + ", not beside it.\n[Unit]\nBefore=" + own + "\n"
}

// OwnService is the service to which a process belongs, by its /proc/PID/cgroup. Empty:
// it was not started by systemd, or not for the whole machine.
func OwnService(cgroup string) string {
	for line := range strings.Lines(cgroup) {
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(f) < 3 || f[1] != "" && f[1] != "name=systemd" || strings.HasPrefix(f[2], "/user.slice/") {
			continue
		}
		for dir := f[2]; dir != "/" && dir != "."; dir = path.Dir(dir) {
			if name := path.Base(dir); strings.HasSuffix(name, ".service") {
				return name
			}
		}
	}
	return ""
}

// Orderable: u can be ordered before a unit if later, that unit and all that wait for it, has
// neither u nor anything that u waits for, such as multi-user.target. Otherwise there would be a
// circle, which systemd breaks by leaving out any of its members.
func Orderable(u Unit, later []string) bool {
	return !slices.ContainsFunc(append([]string{u.ID}, u.After...), func(name string) bool { return slices.Contains(later, name) })
}
