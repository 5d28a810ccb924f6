package storage

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// Standalone is what must be known of a group after it has left the configuration. It is stored.
type Standalone struct {
	Name, Key string
	Volumes   []MirroredVolume
	Parts     []Part   // These are in start order.
	Dropped   []string // These resources have no use without a cluster.
}

// MirroredVolume is a DRBD volume.
type MirroredVolume struct {
	Resource string
	Number   int `json:",omitempty"`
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

	Triggers  []string `json:",omitempty"` // These socket, timer and path units of Unit were not in the group.
	HasStatus bool     `json:",omitempty"` // The script has reported that it runs, so it can be asked again.
}

func (p Part) isService() bool { return p.Mount.Dir == "" && !p.Address.IsValid() }

// NewStandalone returns the group as the first of the nodes would run it, or why that cannot be arranged. mirrors may be nil.
// The caller must fill in the units with SetUnits.
func NewStandalone(g config.Group, mirrors *drbd.Config, nodes []string) (*Standalone, error) {
	out := &Standalone{Name: redact.Word(g.Label()), Key: g.Key}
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
			return nil, fmt.Errorf("the resource %s of group %s cannot be converted for a server without a cluster; see LEAVING BY HAND in hb-remove(8)", redact.Word(r.Raw), out.Name)
		}
		out.Parts = append(out.Parts, part)
	}
	if len(out.Volumes) > len(slices.DeleteFunc(slices.Clone(out.Parts), func(p Part) bool { return !p.Mount.OwnsDevice() })) {
		return nil, fmt.Errorf("group %s does not mount all its DRBD volumes, so a service may need the DRBD device; see LEAVING BY HAND in hb-remove(8)", out.Name)
	}
	return out, nil
}

// addMirrors adds the volumes that a resource promotes, and returns them as the first node has them.
func (g *Standalone) addMirrors(spec catalog.Spec, mirrors *drbd.Config, nodes []string) (own []config.Mirror, err error) {
	for _, r := range cmp.Or(mirrors, &drbd.Config{}).Resources {
		host := HostOf(r, nodes[0])
		if !spec.Promotes(r.Name) || host == nil {
			continue
		}
		mirror := config.Mirror{Name: r.Name}
		for _, v := range host.Volumes {
			mirror.Volumes = append(mirror.Volumes, config.MirrorVolume{Number: v.Number, Minor: v.Minor, Device: v.DeviceName(), Disk: v.Disk})
			volume := MirroredVolume{Resource: r.Name, Number: v.Number, Minor: v.Minor, Disks: map[string]string{}}
			for _, node := range nodes {
				if h := HostOf(r, node); h != nil && h.Volume(v.Number) != nil {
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

// MountPoints returns the directories that the group mounts.
func (g *Standalone) MountPoints() (dirs []string) {
	for _, p := range g.Parts {
		if p.Mount.Dir != "" {
			dirs = append(dirs, p.Mount.Dir)
		}
	}
	return dirs
}

// Watched returns resources whose status shows whether the group runs. A mount has another device afterwards, so it
// counts only if there is nothing else.
func (g *Standalone) Watched() (words []string) {
	for _, p := range g.Parts {
		if p.Mount.Dir == "" || len(g.MountPoints()) == len(g.Parts) {
			words = append(words, p.Word)
		}
	}
	return words
}

// Job returns the services, for package provision.
func (g *Standalone) Job(nodes []string) *Job {
	job := &Job{Provided: g.MountPoints()}
	for _, name := range nodes {
		job.Nodes = append(job.Nodes, Node{Name: name})
	}
	for _, p := range g.Parts {
		if p.isService() {
			job.Services = append(job.Services, Service{Word: p.Word})
		}
	}
	return job
}

// SetUnits takes what the nodes have found out about the services of Job, and returns why the first one cannot run them.
// What all nodes lack is no reason, because a broken service must be able to leave the cluster.
func (g *Standalone) SetUnits(s *State) error {
	keeper, own := s.Job.Nodes[0].Name, s.Facts[0]
	switch {
	case !own.Systemd:
		return fmt.Errorf("%s does not run systemd; see LEAVING BY HAND in hb-remove(8)", keeper)
	case len(own.Unwritable) > 0:
		return fmt.Errorf("%s on %s is full or read-only", own.Unwritable[0].Dir, keeper)
	}
	for _, need := range own.Lacks {
		if slices.ContainsFunc(s.Facts, func(f Facts) bool { return f.Systemd && !slices.Contains(f.Lacks, need) }) {
			return fmt.Errorf("%s cannot start on %s, which lacks %s; install that there, or choose another node with --keep", need.Unit, keeper, need.Name)
		}
	}
	i := -1
	for n, p := range g.Parts {
		if !p.isService() {
			continue
		}
		i++
		switch service := own.Services[i]; {
		case service.Kind == "":
			return fmt.Errorf("%s: %s is not installed", keeper, redact.Word(p.Word))
		case service.Kind == "unit" && len(service.Units) > 0:
			g.Parts[n].Unit = service.Units[0]
		default:
			g.Parts[n].HasStatus = slices.ContainsFunc(s.Facts, func(f Facts) bool { return len(f.Services[i].Running) > 0 })
		}
	}
	return nil
}

// Siblings returns the names that a unit of these kinds would have if it started one of the group's services. It leaves
// out those that the group has.
func (g *Standalone) Siblings(kinds ...string) (names []string) {
	for _, p := range g.Parts {
		for _, kind := range kinds {
			name := stem(p.Unit) + kind
			if path.Ext(p.Unit) == ".service" && !slices.ContainsFunc(g.Parts, func(o Part) bool { return o.Unit == name || slices.Contains(o.Triggers, name) }) {
				names = append(names, name)
			}
		}
	}
	return names
}

// SoleTriggers returns the Siblings of the services that cannot be enabled, so that only a trigger can have started them.
func (g *Standalone) SoleTriggers(services []ServiceFacts) []string {
	return slices.DeleteFunc(g.Siblings(triggerKinds...), func(name string) bool {
		return !slices.ContainsFunc(services, func(s ServiceFacts) bool { return s.Static && len(s.Units) > 0 && s.Units[0] == stem(name)+".service" })
	})
}

// AddTriggers takes some of the Siblings.
func (g *Standalone) AddTriggers(names []string) {
	for _, name := range names {
		i := slices.IndexFunc(g.Parts, func(p Part) bool { return p.Unit == stem(name)+".service" })
		g.Parts[i].Triggers = append(g.Parts[i].Triggers, name)
	}
}

// Resources returns the names of the DRBD resources.
func (g *Standalone) Resources() (names []string) {
	for _, v := range g.Volumes {
		names = append(names, v.Resource)
	}
	return slices.Compact(names)
}

// Summary says what its units do, as a part of a sentence.
func (g *Standalone) Summary() string {
	var list []string
	for _, p := range g.Parts {
		switch {
		case p.Mount.Dir != "":
			list = append(list, "mount "+p.Mount.Device+" on "+p.Mount.Dir)
		case p.Address.IsValid():
			list = append(list, "add the address "+p.Address.String())
		default:
			list = append(list, "start "+strings.Join(append(slices.Clone(p.Triggers), redact.Word(p.Word)), " and "))
		}
	}
	return cmp.Or(strings.Join(list, ", "), "start nothing")
}

// Notes returns what the operator should know before agreeing.
func (g *Standalone) Notes() (notes []string) {
	for _, p := range g.Parts {
		if p.isService() && p.Unit == "" {
			notes = append(notes, redact.Word(p.Word)+" is started by its resource script, which may need the package heartbeatd.")
		}
	}
	for _, word := range g.Dropped {
		notes = append(notes, word+" is no longer run.")
	}
	return notes
}
