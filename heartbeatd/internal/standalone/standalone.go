// Package standalone turns a group into what a server without a cluster needs: systemd units for its mounts,
// addresses and scripts. It only writes scripts, and runs none.
package standalone

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/internal/redact"
)

// Group is what must be known of a group after it has left the configuration. It is stored.
type Group struct {
	Name, Key string
	Volumes   []Volume
	Parts     []Part   // These are in start order.
	Dropped   []string // These resources have no use without a cluster.
}

// Volume is a DRBD volume.
type Volume struct {
	Resource string
	Minor    int
	Disks    map[string]string // The keys are node names.
}

// Part is a mount, an address, a unit, or else a resource script.
type Part struct {
	Word    string
	Command []string // This is the resource script with its arguments.
	Mount   catalog.FS
	Address netip.Addr
	Unit    string
}

// Describe returns the group as the first of the nodes would run it, or why that cannot be arranged. mirrors may be nil.
// The caller must fill in the units with SetUnits.
func Describe(g config.Group, mirrors *drbd.Config, nodes []string) (*Group, error) {
	out := &Group{Name: redact.Word(g.Label()), Key: g.Key}
	var own []config.Mirror
	for _, r := range g.Resources {
		spec := r.Spec()
		part := Part{Word: r.Raw, Command: append([]string{r.Script}, r.Args...), Mount: spec.FS, Address: spec.VIP.IP}
		switch {
		case spec.Kind == catalog.Stateless:
			out.Dropped = append(out.Dropped, redact.Word(r.Raw))
			continue
		case spec.Kind == catalog.Mirror && !spec.Has(catalog.Stacked):
			found, err := out.addMirrors(spec, mirrors, nodes)
			if err != nil {
				return nil, err
			}
			own = append(own, found...)
			continue
		case spec.Kind == catalog.Mount && spec.MountUnit == "" && spec.Unknown == "":
			for _, m := range own {
				if v, ok := m.VolumeAt(spec.FS.Device); ok {
					part.Mount.Device = v.Disk
				}
			}
			part.Mount.Dir = path.Clean(part.Mount.Dir)
			if !catalog.IsDRBDDevice(part.Mount.Device) {
				break
			}
			fallthrough
		case spec.Kind.IsStorage(), spec.UsesDRBD(), spec.Unknown != "":
			return nil, fmt.Errorf("the resource %s of group %s cannot be converted for a server without a cluster; see LEAVING BY HAND in hb_init(8)", redact.Word(r.Raw), out.Name)
		}
		out.Parts = append(out.Parts, part)
	}
	if len(out.Volumes) > len(slices.DeleteFunc(slices.Clone(out.Parts), func(p Part) bool { return !p.Mount.OwnsDevice() })) {
		return nil, fmt.Errorf("group %s does not mount all its DRBD volumes, so a service may need the DRBD device; see LEAVING BY HAND in hb_init(8)", out.Name)
	}
	return out, nil
}

// addMirrors adds the volumes that a resource promotes, and returns them as the first node has them.
func (g *Group) addMirrors(spec catalog.Spec, mirrors *drbd.Config, nodes []string) (own []config.Mirror, err error) {
	for _, r := range cmp.Or(mirrors, &drbd.Config{}).Resources {
		host := storage.HostOf(r, nodes[0])
		if !spec.Promotes(r.Name) || host == nil {
			continue
		}
		mirror := config.Mirror{Name: r.Name}
		for _, v := range host.Volumes {
			mirror.Volumes = append(mirror.Volumes, config.MirrorVolume{Number: v.Number, Minor: v.Minor, Device: v.DeviceName(), Disk: v.Disk})
			volume := Volume{Resource: r.Name, Minor: v.Minor, Disks: map[string]string{}}
			for _, node := range nodes {
				if h := storage.HostOf(r, node); h != nil && h.Volume(v.Number) != nil {
					volume.Disks[node] = h.Volume(v.Number).Disk
				}
			}
			g.Volumes = append(g.Volumes, volume)
		}
		own = append(own, mirror)
	}
	if len(own) == 0 {
		return nil, fmt.Errorf("drbd.conf does not define the mirror %s of group %s for %s", spec.Mirror, g.Name, nodes[0])
	}
	return own, nil
}

// Job returns the services, for package provision.
func (g *Group) Job(nodes []string) *storage.Job {
	job := new(storage.Job)
	for _, name := range nodes {
		job.Nodes = append(job.Nodes, storage.Node{Name: name})
	}
	for _, p := range g.Parts {
		if p.Mount.Dir == "" && !p.Address.IsValid() {
			job.Services = append(job.Services, storage.Service{Word: p.Word})
		}
	}
	return job
}

// SetUnits takes what a node has found out about the services of Job.
func (g *Group) SetUnits(facts []storage.ServiceFacts) error {
	for i, service := range g.Job(nil).Services {
		if facts[i].Kind == "" {
			return fmt.Errorf("%s is not installed", redact.Word(service.Word))
		}
		for n := range g.Parts {
			if g.Parts[n].Word == service.Word && facts[i].Kind == "unit" && len(facts[i].Units) > 0 {
				g.Parts[n].Unit = facts[i].Units[0]
			}
		}
	}
	return nil
}

// Resources returns the names of the DRBD resources.
func (g *Group) Resources() (names []string) {
	for _, v := range g.Volumes {
		names = append(names, v.Resource)
	}
	return slices.Compact(names)
}

var notInUnitName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// unitName returns the name of the unit that begins with a part.
func (g *Group) unitName(part int) string {
	name := "standalone-" + notInUnitName.ReplaceAllString(g.Name, "_")
	if part > 0 {
		name += fmt.Sprint("-", part)
	}
	return name + ".service"
}

// Summary says what StartScript does, as a part of a sentence.
func (g *Group) Summary() string {
	var list []string
	for _, p := range g.Parts {
		switch {
		case p.Mount.Dir != "":
			list = append(list, "mount "+p.Mount.Device+" on "+p.Mount.Dir)
		case p.Address.IsValid():
			list = append(list, "add the address "+p.Address.String())
		default:
			list = append(list, "start "+redact.Word(p.Word))
		}
	}
	return cmp.Or(strings.Join(list, ", "), "start nothing")
}

// Notes returns what the operator should know before agreeing.
func (g *Group) Notes() (notes []string) {
	for _, p := range g.Parts {
		if p.Mount.Dir == "" && !p.Address.IsValid() && p.Unit == "" {
			notes = append(notes, redact.Word(p.Word)+" is started by its resource script, which may need the package heartbeatd.")
		}
	}
	for _, word := range g.Dropped {
		notes = append(notes, word+" is no longer run.")
	}
	return notes
}
