package files

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
)

// fact names one value of DRBD's parsed configuration.
type fact struct {
	resource string
	place    string // This is the host section and the volume. It is empty for the resource itself.
	name     string
}

// facts returns what a configuration says, without positions and spellings. Options are not merged with those of common.
func facts(c *drbd.Config) map[fact]string {
	all := map[fact]string{}
	if global := c.Global; global.Pos.Line > 0 {
		global.Pos = drbd.Pos{}
		all[fact{name: "global"}] = fmt.Sprint(global)
	}
	for _, r := range withCommon(c) {
		all[fact{resource: r.Name}] = fmt.Sprint(r.BecomePrimaryOn, r.StackedTimeouts, r.ProxyPlugins, r.OnDisconnect)
		for key, o := range options(r) {
			all[key] = o.Value
		}
		for _, h := range r.Hosts {
			addHostFacts(all, r, h)
		}
	}
	return all
}

func addHostFacts(all map[fact]string, r *drbd.Resource, h *drbd.Host) {
	for name, address := range map[string]*drbd.Address{"address": h.Address, "alternate-link-address": h.AltAddress} {
		if address != nil {
			all[fact{r.Name, hostPlace(h), name}] = address.String()
		}
	}
	for _, v := range h.Volumes {
		place := volumePlace(hostPlace(h), v)
		all[fact{r.Name, place, "device"}] = fmt.Sprint(v.Device, " ", v.Minor)
		all[fact{r.Name, place, "disk"}] = v.Disk
		all[fact{r.Name, place, "meta-disk"}] = v.MetaDisk + " " + v.MetaIndex
	}
}

// options yields each option that is written in a resource or in its volumes. Of those with one key, the last counts.
func options(r *drbd.Resource) iter.Seq2[fact, drbd.Option] {
	return func(yield func(fact, drbd.Option) bool) {
		more := true
		each := func(place string, section drbd.Section, list []drbd.Option) {
			for _, o := range list {
				if more && (o.Pos != r.Pos || o.Name != "resync-after") { // That one follows from the groups of DRBD 0.7.
					more = yield(fact{r.Name, place, section.String() + " " + o.Name}, o)
				}
			}
		}
		for section := drbd.SectionOptions; section <= drbd.SectionHandlers; section++ {
			each("", section, r.Section(section))
		}
		for _, v := range r.Volumes {
			each(volumePlace("", v), drbd.SectionDisk, v.DiskOptions)
		}
		for _, h := range r.Hosts {
			for _, v := range h.Volumes {
				each(volumePlace(hostPlace(h), v), drbd.SectionDisk, v.DiskOptions)
			}
		}
	}
}

func hostPlace(h *drbd.Host) string { return "on " + h.NameList() }

func volumePlace(host string, v *drbd.Volume) string {
	return fmt.Sprintf("%s volume %d", host, v.Number)
}

func withCommon(c *drbd.Config) []*drbd.Resource {
	if c.Common == nil {
		return c.Resources
	}
	return append(slices.Clone(c.Resources), c.Common)
}

// difference names the first fact in which two configurations differ. It never shows a value, which may be secret.
func difference(a, b map[fact]string) string {
	var names []string
	for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)) {
		if a[key] != b[key] {
			names = append(names, fmt.Sprintf("%q", strings.Join(strings.Fields(key.resource+" "+key.place+" "+key.name), " ")))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return slices.Min(names)
}
