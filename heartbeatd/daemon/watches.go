package daemon

import (
	"net/netip"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/internal/drbd"
)

// This file connects the daemon with its watches of the network and of the mirrors.

func (d *Daemon) mirrorConf() config.Mirrors { return sysenv.Mirrors(d.paths.Conf) }

func (d *Daemon) newMirrorWatch() *drbd.Watch {
	return drbd.NewWatch(drbd.Options{Node: d.conf.HA.Node, Groups: d.groups, Conf: d.mirrorConf, Post: d.post,
		DisksChanged: func() { d.call(func() { d.dirty = true }) }})
}

func (d *Daemon) newAddressWatch() *addresses.Watch {
	o := addresses.Options{
		Node: d.conf.HA.Node, Groups: d.groups, Announcements: d.conf.Announcements, RunsEverywhere: d.conf.RunsEverywhere, Unmanaged: d.opt.noManage,
		Runner: d.runner, Mirrors: d.mirrorConf, Post: d.post, Spawn: d.spawn, Warnf: d.log.Warnf,
		Serves: func(g int) bool {
			v := d.view.Load()
			return v != nil && !v.Maintenance && v.Groups[g].Owner == v.Node && v.Groups[g].State == cluster.GroupRunning.String()
		},
		SetLocal: func(ips []netip.Addr) {
			if d.connections != nil {
				d.connections.SetLocal(ips)
			}
		},
	}
	for _, way := range ways(d.conf.HA) {
		if way.Kind != "serial" && !slices.Contains(o.Links, way.Link) {
			o.Links = append(o.Links, way.Link)
		}
	}
	return addresses.New(d.ctx, o)
}
