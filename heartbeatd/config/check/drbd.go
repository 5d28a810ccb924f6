package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// drbd checks that drbd.conf has what drbddisk or drbdupper names.
func (s *storage) drbd(r config.Resource, spec catalog.Spec, group, index int) {
	guessed := r.Spec().Kind != catalog.Mirror
	p := promotion{r: r, group: group, index: index, name: spec.MirrorName(), guessed: guessed}
	s.primaries = append(s.primaries, p)
	known := s.mirrors != nil
	m, ok := s.conf()
	if s.env.Mirrors == nil {
		return
	}
	if !ok {
		if known {
			return // said once
		}
		if m.Missing {
			s.fail(r, fmt.Sprintf("%s: there is no drbd.conf (looked for %s): starting the group would fail", r.Raw, m.File),
				"copy drbd.conf from the peer, or remove "+r.Raw)
		} else {
			s.fail(r, fmt.Sprintf("%s: drbd.conf cannot be used: %s", r.Raw, m.Problem), "correct the file; drbdadm dump lists all its errors")
		}
		return
	}
	if p.name == "all" {
		if len(m.List) == 0 {
			s.fail(r, fmt.Sprintf("%s: %s has no resource", r.Raw, m.File), "define a resource in that file, or remove "+r.Raw)
		}
		return
	}
	res, ok := m.find(p.name)
	upper := spec.Has(catalog.Stacked)
	switch {
	case !ok:
		remedy := "the defined resources are: " + strings.Join(m.names(), ", ")
		if near := config.Nearest(p.name, m.names()); near != "" {
			remedy = fmt.Sprintf("did you mean %q?", near)
		} else if len(m.List) == 0 {
			remedy = "define the resource; the file has no resources yet"
		}
		s.fail(r, fmt.Sprintf("%s: %s has no resource %q: starting the group would fail", r.Raw, m.File, p.name), remedy)
	case !res.Here:
		if ha := s.c.HA; ha != nil && !slices.Contains(ha.Nodes, s.env.Node()) {
			break // it is no node of the cluster either, which was said
		}
		level := config.Warn
		if s.home(group) == s.env.Node() {
			level = config.Fail
		}
		s.add(level, r.Pos, fmt.Sprintf("%s: in %s the resource %s is defined for %s, but not for this node: the group cannot run here", r.Raw, m.File, p.name, strings.Join(res.Hosts, " and ")),
			"the name after \"on\" must match the output of uname -n on that node")
	case upper && !res.Stacked:
		s.fail(r, fmt.Sprintf("%s: %s is not a stacked resource", r.Raw, p.name), "write drbddisk::"+p.name)
	case res.Stacked && !upper && !guessed:
		s.fail(r, fmt.Sprintf("%s: %s is a stacked resource", r.Raw, p.name), "write drbdupper::"+p.name)
	}
}

// sharedResources: two groups must not pull a DRBD resource hither and thither.
func (s *storage) sharedResources() {
	for i, p := range s.primaries {
		for _, q := range s.primaries[:i] {
			if p.guessed || q.guessed || p.name != q.name && p.name != "all" && q.name != "all" {
				continue
			}
			text := fmt.Sprintf("%s occurs twice in this group", p.r.Raw)
			level := config.Warn
			if p.group != q.group {
				text = fmt.Sprintf("%s: the group in line %d also has %s: stopping one group would demote the device while the other group uses it", p.r.Raw, q.r.Pos.Line, q.r.Raw)
				switch {
				case s.home(p.group) == s.home(q.group) && s.c.Ext.PerGroup:
					level, text = config.Fail, fmt.Sprintf("%s: the group in line %d also has %s, and with failover per-group it may run on the other node: only one node can be Primary", p.r.Raw, q.r.Pos.Line, q.r.Raw)
				case s.home(p.group) != s.home(q.group):
					level, text = config.Fail, fmt.Sprintf("%s: the group in line %d, which prefers another node, also has %s: only one node can be Primary", p.r.Raw, q.r.Pos.Line, q.r.Raw)
				}
			}
			s.add(level, p.r.Pos, text, "remove one of them, or merge the two groups")
			break
		}
	}
}

// mirrored checks a file system on a DRBD device, or on a disk below one.
func (s *storage) mirrored(m mount) {
	mirror := catalog.IsDRBDDevice(m.dev)
	if !mirror && (!strings.HasPrefix(m.dev, "/dev/") || len(s.primaries) == 0 && s.mirrors == nil) {
		return
	}
	conf, ok := s.conf()
	if !ok {
		if mirror && s.env.Mirrors != nil && len(s.primaries) == 0 {
			why := "there is no drbd.conf"
			if conf.Problem != "" {
				why = "drbd.conf cannot be used: " + conf.Problem
			}
			s.fail(m.r, fmt.Sprintf("%s: %s", m.r.Raw, why), "correct drbd.conf until drbdadm dump succeeds")
		} else if mirror {
			s.promoted(m, config.Mirror{})
		}
		return
	}
	if !mirror {
		if r, ok := conf.first(func(r config.Mirror) bool { return slices.Contains(r.Disks, m.dev) }); ok {
			remedy := "use another device"
			if i := slices.IndexFunc(r.Volumes, func(v config.MirrorVolume) bool { return v.Disk == m.dev }); i >= 0 {
				remedy = "write " + r.Volumes[i].Device
			}
			s.fail(m.r, fmt.Sprintf("%s: %s is the backing disk of the DRBD resource %s: writes to it are not replicated and corrupt the mirror", m.r.Raw, m.Device, r.Name), remedy)
		}
		return
	}
	r, _, ok := conf.ByDevice(m.dev)
	if ok {
		s.promoted(m, r)
		return
	}
	var known []string
	for _, r := range conf.List {
		for _, d := range r.Devices {
			known = append(known, d+" ("+r.Name+")")
		}
	}
	remedy := "define a DRBD resource for this device"
	if len(known) > 0 {
		remedy = "the defined devices are " + strings.Join(known, ", ")
	}
	s.fail(m.r, fmt.Sprintf("%s: %s has no resource with the device %s", m.r.Raw, conf.File, m.Device), remedy)
}

// promoted checks that something makes the device's resource Primary before it is
// mounted. Without a name (drbd.conf is not known) any drbddisk will do.
func (s *storage) promoted(m mount, r config.Mirror) {
	inGroup := func(p promotion) bool {
		return p.group == m.group && p.index < m.index && (r.Name == "" || p.of(r.Name) || p.guessed)
	}
	if r.Alone || slices.ContainsFunc(s.primaries, inGroup) {
		return
	}
	var later, other *promotion
	for i, p := range s.primaries {
		fits := r.Name == "" || p.of(r.Name)
		switch {
		case p.group == m.group && p.index < m.index:
			other = &s.primaries[i]
		case p.group == m.group && fits:
			later = &s.primaries[i]
		case p.group < m.group && fits && s.home(p.group) == s.home(m.group):
			level := config.Warn
			if s.c.GroupsMoveAlone() {
				level = config.Fail
			}
			s.add(level, m.r.Pos, fmt.Sprintf("%s: the device is promoted by another group, in line %d", m.r.Raw, p.r.Pos.Line), "put "+p.r.Raw+" and this file system into one group")
			return
		}
	}
	name := cmp.Or(r.Name, "RESOURCE")
	word := "drbddisk::" + name
	if r.Stacked {
		word = "drbdupper::" + name
	}
	switch {
	case later != nil:
		s.fail(m.r, fmt.Sprintf("%s: %s is listed after the file system, but a Secondary cannot be mounted", m.r.Raw, later.r.Raw), "write "+later.r.Raw+" before the file system")
	case other != nil:
		text := fmt.Sprintf("%s: %s is a device of the DRBD resource %s, but this group promotes %s", m.r.Raw, m.Device, name, other.name)
		remedy := "write " + word
		if conf, ok := s.conf(); ok {
			if o, ok := conf.find(other.name); ok && len(o.Devices) > 0 {
				remedy += ", or the device " + o.Devices[0]
			}
		}
		s.fail(m.r, text, remedy)
	case slices.ContainsFunc(s.c.Resources.Groups[m.group].Resources[:m.index], func(r config.Resource) bool { return r.Spec().Kind == catalog.Service }):
		s.warn(m.r.Pos, fmt.Sprintf("%s: cannot tell whether an earlier script promotes the DRBD resource %s, so a failover does not check its data", m.r.Raw, name),
			"write "+word+" before that script")
	default:
		s.fail(m.r, fmt.Sprintf("%s: nothing in this group promotes the DRBD resource %s, and a Secondary cannot be mounted", m.r.Raw, name), "write "+word+" before the file system")
	}
}
