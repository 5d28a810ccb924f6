package design

import (
	"cmp"
	"slices"
	"strings"
)

// Change is a setting whose present value differs. An empty Value means that the line goes.
type Change struct {
	Setting
	Have string
}

// Difference is what separates a cluster's files from its settings.
type Difference struct {
	Changes []Change
	Kept    []Change // These are not carried out, because the present value is the operator's.
	// Settings are derived from the values that the cluster has once the changes are made.
	Settings Settings

	present Values
}

// Diff returns the changes for a verb that gives a cluster something or takes it away. It leaves alone each setting that
// is the same before and after, and drbdd.cf, which is written on each node when a mirror is made. before has the values.
func Diff(before, after Cluster) Difference {
	after.Present, after.Own = before.Present, before.Own
	was, is := before.Settings(), after.Settings()
	return after.difference(func(k Key) bool {
		switch {
		case k.File == DrbddCF:
			return false
		case k == Directive("respawn"): // A new mirror needs dopd, even if the older ones do without it.
			return len(after.Mirrors) > len(before.Mirrors)
		case k == Directive("watchdog"): // It stays, because some drivers reboot a node that stops using them.
			return was.Get(k).Value == "" && is.Get(k).Value != ""
		}
		return was.Get(k).Value != is.Get(k).Value
	})
}

// Tune returns all that the cluster lacks.
func (c Cluster) Tune() Difference {
	all := c.Settings()
	return c.difference(func(k Key) bool {
		switch {
		case all.Get(k).Value != "":
			return true
		case k.Name == "failover_lease":
			return c.Witness != "" || (c.Timings == Slow || c.Virtual) && !c.Own.has(k)
		}
		return k.Name == "ping-timeout" && !c.Own.has(k) // The slow timings have left it.
	})
}

// difference derives the chosen settings from the values that the others have now.
func (c Cluster) difference(chosen func(Key) bool) Difference {
	var keys []Key
	held := c
	held.Own = c.Own.clone()
	for _, k := range c.keys() {
		if slices.ContainsFunc(k.family(), chosen) {
			keys = append(keys, k)
		} else {
			held.Own[k] = c.Present[k]
		}
	}
	d, ideal := Difference{Settings: held.Settings(), present: c.Present}, c.Settings()
	for _, k := range keys {
		switch change := (Change{d.Settings.Get(k), c.Present[k]}); {
		case k.same(change.Have, change.Value):
		case change.Value == "" && ideal.Get(k).Value != "": // It needs a setting that the cluster lacks.
		case c.Own.has(k):
			d.Kept = append(d.Kept, change)
		default:
			d.Changes = append(d.Changes, change)
		}
	}
	return d
}

// off reports whether the present value has the same effect as a missing line.
func (c Change) off() bool { return c.same(c.Have, "") }

// Topic is a list of changes that have the same cost.
type Topic []Change

// Topics groups changes by their cost.
func Topics(changes []Change) (topics []Topic) {
	for _, c := range changes {
		if i := slices.IndexFunc(topics, func(t Topic) bool { return t[0].Cost == c.Cost }); i >= 0 && c.Cost != "" {
			topics[i] = append(topics[i], c)
		} else {
			topics = append(topics, Topic{c})
		}
	}
	return topics
}

// Cost says what happens with the present values.
func (t Topic) Cost() string { return cmp.Or(t[0].Cost, t[0].Name+" is not needed in this cluster") }

// Present lists the present lines, as in "keepalive 1, deadtime 10 in ha.cf".
func (t Topic) Present() string { return t.list(func(c Change) string { return c.Have }) }

// Wanted lists the lines that the cluster should have.
func (t Topic) Wanted() string { return t.list(func(c Change) string { return c.Value }) }

func (t Topic) list(value func(Change) string) string {
	var parts, lines []string
	for i, c := range t {
		line := c.Statement(value(c))
		if value(c) == "" {
			line = "no " + c.Name + " line"
		}
		lines = append(lines, line)
		if i+1 < len(t) && t[i+1].File == c.File && (c.File != DRBDConf || t[i+1].Mirror == c.Mirror) {
			continue
		}
		where := " in " + c.File
		if c.File == DRBDConf {
			where = " for " + c.Mirror + where
		}
		parts, lines = append(parts, strings.Join(lines, ", ")+where), nil
	}
	return strings.Join(parts, "; ")
}
