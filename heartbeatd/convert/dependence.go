package convert

import (
	"slices"
	"strings"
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
				return strings.HasPrefix(p.Value, "/dev/drbd") && !strings.HasPrefix(p.Value, "/dev/drbdpool")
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
