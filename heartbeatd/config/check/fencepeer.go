package check

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
)

// staleCopies warns of each mirror whose standby is not outdated when replication breaks, and can therefore be promoted
// with old data. Without dopd, drbd-peer-outdater reports every peer as unreachable.
func (s *storage) staleCopies() {
	if s.c.HA == nil {
		return
	}
	hasDopd := slices.ContainsFunc(s.c.HA.Respawn, func(r config.RespawnSpec) bool { return path.Base(r.Path) == "dopd" })
	if hasDopd {
		s.outdaterFits()
	}
	for _, p := range s.mirrorsInUse() {
		var cause, remedy string
		switch {
		case p.Unfenced && !p.Stacked: // A failover of a stacked resource uses the copies of the lower one.
			cause = "has no fence-peer handler, or has fencing dont-care"
			remedy = `run "hb tune --reset=fencing", or set both options as dopd(8) describes`
		case p.Outdater && !hasDopd:
			cause = "uses drbd-peer-outdater, but ha.cf does not start dopd"
			remedy = "add respawn hacluster " + config.BinDir + "/dopd to ha.cf, on both nodes"
		default:
			continue
		}
		s.warn(p.by.Pos, fmt.Sprintf("%s: a stale copy can be promoted after the replication link has failed, so acknowledged writes can be lost: the resource %s in %s %s",
			p.by.Raw, p.Name, s.mirrors.File, cause), remedy)
	}
}

// mirrorsInUse adds to primariesHere the mirrors that a group mounts, and that something else promotes.
func (s *storage) mirrorsInUse() []primary {
	list, _ := s.primariesHere()
	for _, m := range s.mounts {
		if !catalog.IsDRBDDevice(m.dev) {
			continue
		}
		conf, _ := s.conf() // An unusable file has no devices.
		r, _, _ := conf.ByDevice(m.dev)
		if r.Here && !slices.ContainsFunc(list, func(p primary) bool { return p.Name == r.Name }) {
			list = append(list, primary{r, m.r})
		}
	}
	return list
}

// takesToAnswer is what dopd needs besides deadtime and the reset.
const takesToAnswer = 2 * time.Second

// outdaterFits checks what makes the answer of a dopd that is there worthless: a time limit
// that is over before a dead peer was reset, and peers that heartbeat does not know.
func (s *storage) outdaterFits() {
	ha := s.c.HA
	primaries, file := s.primariesHere()
	for _, r := range primaries {
		if !r.Outdater {
			continue
		}
		p := r.by
		if need := ha.Deadtime + takesToAnswer; len(ha.Stonith) > 0 && r.OutdaterTime <= need {
			s.warn(p.Pos, fmt.Sprintf("%s: drbd-peer-outdater of the resource %s in %s waits only %v, but a failed peer is not fenced until deadtime (%v) has passed; writes stay frozen until the handler is called again",
				p.Raw, r.Name, file, r.OutdaterTime, ha.Deadtime), fmt.Sprintf("set -t to more than %d seconds plus the time that fencing takes, or shorten deadtime", int((need+time.Second-1)/time.Second)))
		}
		what := "would always be reported as unreachable"
		if len(ha.Stonith) > 0 {
			what = "would never be outdated or fenced, and writes would stay frozen"
		}
		switch strange := slices.IndexFunc(r.Hosts, func(h string) bool { return !slices.Contains(ha.Nodes, strings.ToLower(h)) }); {
		case r.Stacked:
		case r.Floating:
			s.warn(p.Pos, fmt.Sprintf("%s: fence-peer of the resource %s in %s is drbd-peer-outdater, but its peers are floating and have no names: the peer %s", p.Raw, r.Name, file, what),
				"use \"on NAME\" sections with the node names of ha.cf")
		case strange >= 0:
			s.warn(p.Pos, fmt.Sprintf("%s: fence-peer of the resource %s in %s is drbd-peer-outdater, but %s is not a node in ha.cf: that host %s", p.Raw, r.Name, file, r.Hosts[strange], what),
				"the names after \"on\" must match the node names of ha.cf")
		}
	}
}

// primary is a resource of drbd.conf that a word of haresources makes Primary, on this machine too.
type primary struct {
	config.Mirror
	by config.Resource
}

// primariesHere also names the file. drbd.conf is not read for nothing.
func (s *storage) primariesHere() (list []primary, file string) {
	if len(s.primaries) == 0 {
		return nil, ""
	}
	m, ok := s.conf()
	if !ok {
		return nil, ""
	}
	for _, r := range m.List {
		if i := slices.IndexFunc(s.primaries, func(p promotion) bool { return p.of(r.Name) }); i >= 0 && r.Here {
			list = append(list, primary{r, s.primaries[i].r})
		}
	}
	return list, m.File
}

// fenceHandlers warns of a fence-peer that always fails: after the death of the other node this one could not become
// Primary, and nothing says so before.
func (s *storage) fenceHandlers() {
	primaries, file := s.primariesHere()
	for _, p := range primaries {
		if p.FenceHandler != "" {
			s.warn(p.by.Pos, fmt.Sprintf("%s: fence-peer of the resource %s in %s is %s, which cannot fence a peer in this cluster (the program is missing or needs Pacemaker): if the peer dies, this node refuses to become Primary",
				p.by.Raw, p.Name, file, p.FenceHandler),
				fmt.Sprintf("write fence-peer \"%s/drbd-peer-outdater -t 20\" in drbd.conf and respawn hacluster %s/dopd in ha.cf, or remove fence-peer and fencing", config.BinDir, config.BinDir))
		}
	}
}

// primariesAsk: with no_quorum a Primary that is cut off asks before it goes on alone, if drbd.conf lets it.
func (s *storage) primariesAsk() {
	if s.c.Ext == nil || s.c.Ext.Quorum.Policy == quorum.Ignore && !s.c.Ext.ManualFailover {
		return
	}
	policy := max(s.c.Ext.Quorum.Policy, quorum.Freeze)
	primaries, file := s.primariesHere()
	for _, p := range primaries {
		if p.AsksFirst() {
			continue
		}
		s.warn(p.by.Pos, fmt.Sprintf("%s: no_quorum %s: the resource %s in %s does not consult heartbeat before it continues without its peer: writes on an isolated node would be lost",
			p.by.Raw, policy, p.Name, file),
			fmt.Sprintf("write fencing resource-and-stonith and fence-peer \"%s/drbd-peer-outdater -t 20\" in drbd.conf, and respawn hacluster %s/dopd in ha.cf", config.BinDir, config.BinDir))
		return
	}
}
