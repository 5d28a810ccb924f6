package convert

import (
	"io/fs"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// This file reports resources that convert word for word, but rely on something that the result no longer provides.

func (w *writer) dependences() {
	for _, l := range w.resources {
		hasMirror := slices.ContainsFunc(l.row.members, func(x *Resource) bool { return x.isMirror() || x.Type == "drbddisk" })
		if hasMirror && len(w.c.Nodes) > 2 && (!l.row.only || len(l.row.order) > 1) {
			w.leave(l.at, l.what, "a mirror has two nodes, but its group may fail over to any node; add \"prefer GROUP PEER only\" to haext.cf")
		}
		for _, x := range l.row.members {
			if i := slices.IndexFunc(x.Params, func(p Setting) bool {
				return catalog.IsDRBDDevice(p.Value)
			}); i >= 0 && !hasMirror {
				w.leave(x.At, x.What+" "+plain(x.Params[i].Name), "nothing in its group makes the DRBD device Primary, and drbdd has no auto-promote; put drbddisk::RESOURCE before it in haresources")
			}
			if needsLockManager(x) {
				w.leave(x.At, x.What, "it needs Corosync and its lock manager, which heartbeatd does not replace, so it does not start without them")
			} else if x.Class == "ocf" && x.Provider == "pacemaker" && x.Type != "Dummy" {
				w.leave(x.At, x.What, "its agent is a part of Pacemaker and may not work without it; test it, or remove it from haresources")
			}
		}
	}
}

// needsLockManager reports whether a resource is, or uses, the distributed lock manager of a Corosync cluster.
func needsLockManager(x *Resource) bool {
	return slices.Contains([]string{"controld", "dlm", "lvmlockd", "clvm", "clvmd"}, x.Type) ||
		x.Params.Get("fstype") == "gfs2" || x.Params.Get("vg_access_mode") == "lvmlockd" || x.Params.Get("vg_access_mode") == "clvmd"
}

// groupDependences reports groups that need each other although no constraint has joined them. together is true if two
// of them stay on one node only without failover per-group.
func (w *writer) groupDependences() (together bool) {
	read := func(name string) ([]byte, error) {
		if i := slices.IndexFunc(w.more, func(f File) bool { return f.Name == name }); i >= 0 {
			return []byte(w.more[i].Text), nil
		}
		return nil, fs.ErrNotExist
	}
	h, _ := config.ParseHaresources(config.HaresourcesName, file(config.HaresourcesName, w.resources).Data, w.c.Nodes, config.Env{ReadFile: read})
	if len(h.Groups) != len(w.resources) {
		return false // A line is refused, which is reported.
	}
	for _, d := range (&config.Config{Resources: h}).Dependencies() {
		l, other := w.resources[d.Group], w.resources[d.Other]
		effect := "they may run on different nodes"
		if len(w.c.Nodes) == 2 && l.row.home == other.row.home {
			together, effect = true, "failover per-group is not set and all groups of a node fail over together"
		}
		w.leave(l.at, l.what, "no constraint keeps it with "+other.what+" although "+d.Reason+", so "+effect+"; merge the two lines of haresources")
	}
	return together
}
