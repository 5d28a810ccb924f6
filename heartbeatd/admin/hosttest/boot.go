package hosttest

import (
	"cmp"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/host"
)

// PowerCycle cuts the power of a node, lets the others react, and boots it.
func (w *World) PowerCycle(name string) {
	w.t.Helper()
	n := w.Nodes[name]
	n.Daemon, n.lockHolder = nil, ""
	clear(n.Mounts)
	clear(n.Mirrors)
	for _, u := range n.Units {
		u.Running, u.Paused = false, nil
	}
	w.Settle()
	for dir, device := range n.fstab() {
		_ = n.mount(device, dir)
	}
	if !n.Disabled[drbdUnit] {
		n.startMirrors()
	}
	for range 2 { // A service may need its socket.
		for _, name := range sortedKeys(n.Units) {
			if n.Units[name].Enabled && !n.Units[name].Running {
				_ = n.startUnit(name)
			}
		}
	}
	if !n.Disabled[heartbeatUnit] {
		_ = n.Load() // It fails without a configuration.
	}
	w.Settle()
}

// startMirrors brings up the resources of drbd.conf that are down.
func (n *Node) startMirrors() {
	conf := n.parseDRBD(n.Files["/etc/drbd.conf"])
	for _, r := range cmp.Or(conf, &drbd.Config{}).Resources {
		if n.Mirrors[r.Name] == nil {
			_ = n.adjust(host.Mirror{Name: r.Name})
		}
	}
}
