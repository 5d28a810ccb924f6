package check

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// storage checks what groups say about disks: DRBD resources, devices, mount
// points, and that no two of them get into each other's way.
type storage struct {
	*checker
	mirrors   *drbdConf // read when the first line needs it
	primaries []promotion
	mounts    []mount
}

// promotion is a drbddisk or drbdupper.
type promotion struct {
	r       config.Resource
	group   int
	index   int    // in the group
	name    string // "all" stands for every resource
	guessed bool   // the script's name is wrong, which was said already
}

func (p promotion) of(name string) bool { return p.name == name || p.name == "all" }

// mount is a Filesystem.
type mount struct {
	r            config.Resource
	group, index int
	dev, dir     string // dev: links followed
	catalog.FS
}

func (k *checker) storage() {
	s := &storage{checker: k}
	for g, group := range k.c.Resources.Groups {
		for i, r := range group.Resources {
			spec := r.Spec()
			if spec.Unknown != "" && (spec.IsOCF() || spec.MountUnit != "") { // The arguments of a script have findings of their own.
				s.warn(r.Pos, fmt.Sprintf("%s: cannot determine %s, so this resource is not checked", r.Raw, spec.Unknown),
					"set it in haresources, the parameter file or the mount unit, and run hb check as root")
				continue
			}
			switch {
			case spec.Kind == catalog.Mount:
				s.filesystem(r, g, i)
			case spec.Kind == catalog.Mirror:
				s.drbd(r, spec, g, i)
			case config.EditDistance(strings.ToLower(r.Script), catalog.DRBDDisk, 3) < 3:
				s.drbd(r, catalog.Describe(catalog.DRBDDisk, r.Args, nil), g, i)
			case strings.Contains(strings.ToLower(spec.Agent), "drbd") || spec.Params["drbd_resource"] != "":
				s.primaries = append(s.primaries, promotion{r: r, group: g, index: i, name: "all", guessed: true})
			}
		}
	}
	s.staleCopies()
	s.peerSections()
	s.fenceHandlers()
	s.primariesAsk()
	s.sharedResources()
	s.sharedVolumeGroups()
	s.sharedMounts()
	for _, m := range s.mounts {
		s.mirrored(m)
	}
	s.singleFaults()
}

func (s *storage) fail(r config.Resource, text, remedy string) {
	s.add(config.Fail, r.Pos, text, remedy)
}

func (s *storage) home(g int) string { return s.c.Resources.Groups[g].Home }

// conf is drbd.conf; ok is false if nothing can be said about it.
func (s *storage) conf() (m drbdConf, ok bool) {
	if s.env.Mirrors == nil {
		return m, false
	}
	if s.mirrors == nil {
		s.mirrors = &drbdConf{s.env.Mirrors()}
		for _, f := range s.mirrors.Findings {
			s.add(f.Level, f.Pos, f.Text, f.Remedy)
		}
	}
	return *s.mirrors, !s.mirrors.Missing && s.mirrors.Problem == ""
}

// drbdConf is drbd.conf with questions to it.
type drbdConf struct{ config.Mirrors }

func (m drbdConf) find(name string) (config.Mirror, bool) {
	return m.first(func(r config.Mirror) bool { return r.Name == name })
}

func (m drbdConf) first(is func(config.Mirror) bool) (config.Mirror, bool) {
	if i := slices.IndexFunc(m.List, is); i >= 0 {
		return m.List[i], true
	}
	return config.Mirror{}, false
}

func (m drbdConf) names() (out []string) {
	for _, r := range m.List {
		out = append(out, r.Name)
	}
	return out
}

// sharedVolumeGroups: as sharedResources, for LVM.
func (s *storage) sharedVolumeGroups() {
	type place struct {
		r config.Resource
		g int
	}
	seen := map[string]place{}
	for g, group := range s.c.Resources.Groups {
		for _, r := range group.Resources {
			spec := r.Spec()
			if spec.Provides == "" {
				continue
			}
			if q, again := seen[spec.ID]; again && q.g != g {
				what := spec.Provides
				if spec.Has(catalog.VolumeGroup) {
					what = "the volume group " + path.Base(what)
				}
				s.fail(r, fmt.Sprintf("%s: the group in line %d also uses %s: two nodes could activate it at the same time", r.Raw, q.r.Pos.Line, what), "remove one of them, or merge the two groups")
				continue
			}
			seen[spec.ID] = place{r, g}
		}
	}
}
