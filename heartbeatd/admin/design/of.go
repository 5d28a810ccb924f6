package design

import (
	"cmp"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// Of describes a cluster from its parsed files and the text of one node's drbdd.cf. If mirrors is nil, the mirrors are
// taken from haresources, and have no options.
func Of(conf *config.Config, mirrors *drbd.Config, drbddCF string) Cluster {
	c := Cluster{Nodes: len(conf.HA.Nodes), Legacy: conf.HA.AutoFailback == config.FailbackLegacy, Present: Values{}, Own: Values{}}
	c.readHeartbeat(conf)
	c.readGroups(conf, mirrors)
	for _, words := range storage.DrbddSettings(drbddCF).Statements() {
		if len(words) > 1 && words[0] == evictKey.Name {
			c.Present[evictKey] = words[1]
		} else if len(words) > 2 && words[0] == "scrub" {
			c.Present[scrubKey(words[1])] = words[2]
		}
	}
	c.NoFreeze = c.Present[noQuorumKey] != "freeze"
	c.findOwn() // This precedes Virtual, because a lease may have been written on another host or by 0.6.0.
	c.Virtual = len(c.Devices) > 0 && conf.Virtual != nil && conf.Virtual()
	c.readChecks(conf.Ext.Monitors)
	c.SyncDirs = conf.UnchosenSyncDirs()
	return c
}

func (c *Cluster) readHeartbeat(conf *config.Config) {
	links, _ := Links(conf.HA)
	keys := c.keys()
	for _, s := range slices.Concat(conf.HA.Statements, conf.Ext.Statements) {
		switch words := strings.Fields(strings.Join(s.Args, " ")); {
		case s.Name == "stonith" && len(words) > 0:
			c.Devices = append(c.Devices, strings.TrimPrefix(words[0], "rhcs/"))
		case s.Name == "stonith_host" && len(words) > 1:
			c.Devices = append(c.Devices, strings.TrimPrefix(words[1], "rhcs/"))
		case s.Name == "drill" && (len(words) == 0 || words[0] != "all"): // The line of one group is the operator's.
		case s.Name != "respawn" && s.Name != "monitor" && slices.Contains(keys, Directive(s.Name)):
			c.Present[Directive(s.Name)] = strings.Join(words, " ")
		}
	}
	c.Links, c.Witness, c.Timings = len(links), c.Present[witnessKey], timingsOf(c.Present)
	if slices.ContainsFunc(conf.HA.Respawn, func(r config.RespawnSpec) bool { return path.Base(r.Path) == "dopd" }) {
		c.Present[Directive("respawn")] = dopd
	}
	if slices.ContainsFunc(conf.Ext.Monitors, func(m config.MonitorLine) bool { return m.Resource.Text == "all" }) {
		c.Present[Directive("monitor")] = "all"
	} else if len(conf.Ext.Monitors) > 0 { // The operator has chosen what to monitor.
		c.Own[Directive("monitor")] = ""
	}
}

func (c *Cluster) readGroups(conf *config.Config, mirrors *drbd.Config) {
	var specs []catalog.Spec
	homes := map[string]bool{}
	for _, g := range conf.Resources.Groups {
		homes[g.Home] = true
		for _, r := range g.Resources {
			specs = append(specs, r.Spec())
		}
	}
	c.Clients = len(conf.Resources.Groups) > 1 || slices.ContainsFunc(specs, func(s catalog.Spec) bool { return s.Kind == catalog.VirtualIP })
	if k := Directive("failover"); c.Present[k] == "" && len(homes) < len(conf.Resources.Groups) {
		c.Own[k] = "" // Groups that have always moved together may depend on each other.
	}
	if mirrors == nil {
		for _, s := range specs {
			if s.Kind == catalog.Mirror {
				c.Mirrors = append(c.Mirrors, s.MirrorName())
			}
		}
		return
	}
	for _, r := range mirrors.Resources {
		two, _ := drbd.Last(mirrors.Merged(r, drbd.SectionNet), "allow-two-primaries")
		if r.Stacked || cmp.Or(two.Value, "no") != "no" || !slices.ContainsFunc(specs, func(s catalog.Spec) bool { return s.Promotes(r.Name) }) {
			continue
		}
		c.Mirrors = append(c.Mirrors, r.Name)
		for name, section := range sections {
			options := mirrors.Merged(r, section)
			if section == drbd.SectionDisk && r.Me != nil && len(r.Me.Volumes) > 0 {
				options = mirrors.DiskOptions(r, r.Me.Volumes[0])
			}
			if o, set := drbd.Last(options, name); set {
				c.Present[Option(r.Name, name)] = o.Value
			}
		}
	}
}

// findOwn takes each value for the operator's that hb has not written at some stage of this cluster's life. A missing
// line is not the operator's, because an older release may not have known it.
func (c *Cluster) findOwn() {
	written := c.written()
	for _, k := range c.keys() {
		family := k.family()
		wrote := func(v Values) bool {
			return !slices.ContainsFunc(family, func(k Key) bool { return !k.same(v[k], c.Present[k]) || v[k] == "" && c.Present.has(k) })
		}
		if k != witnessKey && slices.ContainsFunc(family, c.Present.has) && !slices.ContainsFunc(written, wrote) {
			c.Own[k] = c.Present[k]
		}
	}
	if c.Witness != "" && c.Present[noQuorumKey] == "freeze" { // hb writes that only without a witness.
		c.Own[noQuorumKey] = "freeze"
	}
}

// written returns what hb has written for the cluster: before it had all of its present protection, or in an older
// release. A value that hb has derived from one of the operator's counts too.
func (c Cluster) written() (list []Values) {
	for _, devices := range slices.CompactFunc([][]string{nil, c.Devices}, slices.Equal) {
		for _, witness := range slices.Compact([]string{"", c.Witness}) {
			for _, own := range []Values{nil, c.Present} {
				for _, links := range slices.Compact([]int{1, c.Links}) {
					stage := c
					stage.Devices, stage.Witness, stage.Own, stage.Links = devices, witness, own, links
					for _, stage.Pausable = range slices.Compact([]bool{false, witness != ""}) {
						list = append(list, stage.Settings().values())
					}
					if stage.NeedsOperator() {
						stage.NoFreeze = !stage.NoFreeze
						list = append(list, stage.Settings().values())
					}
				}
			}
		}
	}
	if c.Timings == Fast { // The operator may have edited only ha.cf, or removed what these timings need.
		normal, suited := c, c
		normal.Timings, suited.Links, suited.Devices = Normal, 2, append(slices.Clone(c.Devices), "any")
		return slices.Concat(list, normal.written(), []Values{suited.Settings().values()})
	}
	return append(list, c.olderRelease())
}

// olderRelease returns the values of hb_init 0.1.0 that later releases do not write.
func (c Cluster) olderRelease() Values {
	v := (Cluster{Mirrors: c.Mirrors}).Settings().values()
	v[Directive("stonith_check")] = "1d"
	if c.Witness != "" {
		v[noQuorumKey] = "stop 20s"
	}
	return v
}

func (list Settings) values() Values {
	v := Values{}
	for _, s := range list {
		v[s.Key] = s.Value
	}
	return v
}

// WithoutDopd returns a mirror that does not ask dopd when it loses its peer, or "".
func (c Cluster) WithoutDopd() string {
	for _, mirror := range c.Mirrors {
		if c.Present[Directive("respawn")] == "" || !strings.Contains(c.Present[Option(mirror, "fence-peer")], outdater) {
			return mirror
		}
	}
	return ""
}
