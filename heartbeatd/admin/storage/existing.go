package storage

import (
	"cmp"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// JobsOf describes a group of an existing cluster. It returns a job for each DRBD volume of the group, with the disk
// that the last of the nodes has, or one job without a disk. mirrors may be nil.
func JobsOf(conf *config.Config, mirrors *drbd.Config, g config.Group, nodes []Node) []*Job {
	jobs := storageOf(mirrors, g.Resources, nodes)
	if len(jobs) == 0 {
		jobs = []*Job{{Nodes: nodes}}
	}
	for _, job := range jobs {
		mounted := false
		for _, r := range g.Resources {
			mounted = mounted || path.Clean(r.Spec().FS.Dir) == job.Mount
			if r.Spec().RunsProgram() && !slices.Contains(conf.RunsEverywhere, r.Raw) {
				job.Services = append(job.Services, Service{Word: r.Raw, OnMirror: mounted})
			}
		}
		job.Provided, job.HeartbeatPorts = Provided(conf), HeartbeatPorts(conf.HA)
		for _, d := range conf.HA.Stonith {
			if fence.Agent(d.Type) && !slices.Contains(job.Agents, d.Type) {
				job.Agents = append(job.Agents, d.Type)
			}
		}
		job.Fenced, job.Witness, job.Watchdog = conf.HA.FencingConfigured(), conf.Ext.Quorum.Witness != "", conf.HA.Watchdog
	}
	return jobs
}

// Provided returns the paths that a cluster copies to its nodes, or mounts on them.
func Provided(conf *config.Config) (paths []string) {
	for _, w := range conf.Ext.Same {
		paths = append(paths, w.Text)
	}
	for _, word := range conf.Ext.ProofsExclude { // The daemon does not ask for these either.
		if strings.HasPrefix(word, "/") {
			paths = append(paths, word)
		}
	}
	for _, g := range conf.Resources.Groups {
		for _, r := range g.Resources {
			if dir := r.Spec().FS.Dir; dir != "" {
				paths = append(paths, dir)
			}
		}
	}
	return paths
}

// storageOf returns a job without services for each DRBD volume that the resources promote.
func storageOf(mirrors *drbd.Config, resources []config.Resource, nodes []Node) (jobs []*Job) {
	if mirrors == nil {
		return nil
	}
	for _, r := range mirrors.Resources {
		if len(r.Hosts) == 0 || !slices.ContainsFunc(resources, func(w config.Resource) bool { return w.Spec().Promotes(r.Name) }) {
			continue
		}
		host := cmp.Or(HostOf(r, nodes[len(nodes)-1].Name), r.Hosts[0])
		tls, set := drbd.Last(mirrors.Merged(r, drbd.SectionNet), "tls")
		for _, v := range host.Volumes {
			job := &Job{Slot: Slot{ResourceName: r.Name, Minor: v.Minor}, Volume: v.Number, Nodes: slices.Clone(nodes), Disk: v.Disk, TLS: set && tls.Value != "no"}
			for n, node := range nodes {
				if h := HostOf(r, node.Name); h != nil && h.Address != nil {
					job.Nodes[n].Replication, _ = netip.ParseAddr(h.Address.IP)
					job.TCPPort, _ = strconv.Atoi(h.Address.Port)
				}
			}
			findMounts(job, v, resources)
			jobs = append(jobs, job)
		}
	}
	return jobs
}

// HostOf returns the section of a node in a DRBD resource, or nil. Unlike drbd.conf, ha.cf ignores the letter case.
func HostOf(r *drbd.Resource, node string) *drbd.Host {
	for _, h := range r.Hosts {
		if slices.ContainsFunc(h.Names, func(name string) bool { return strings.EqualFold(name, node) }) {
			return h
		}
	}
	return nil
}

func findMounts(job *Job, v *drbd.Volume, resources []config.Resource) {
	mirror := config.Mirror{Name: job.Resource(), Volumes: []config.MirrorVolume{{Number: v.Number, Minor: v.Minor, Device: v.DeviceName(), Disk: v.Disk}}}
	for _, r := range resources {
		mount := r.Spec().FS
		switch _, onVolume := mirror.VolumeAt(mount.Device); {
		case !path.IsAbs(mount.Dir):
		case onVolume && job.Mount == "":
			if job.Mount = path.Clean(mount.Dir); mount.Type == XFS {
				job.FSType = XFS
			}
		case job.Mount != "" && strings.HasPrefix(path.Clean(mount.Device)+"/", job.Mount+"/"):
			job.Binds = append(job.Binds, path.Clean(mount.Dir))
		}
	}
}

// FreeSlot returns a resource name, a minor and a port that no mirror has. mirrors may be nil.
func FreeSlot(mirrors *drbd.Config) Slot {
	names, minors, ports := map[string]bool{}, map[int]bool{}, map[string]bool{}
	for _, r := range cmp.Or(mirrors, &drbd.Config{}).Resources {
		names[r.Name] = true
		for _, h := range r.Hosts {
			for _, v := range h.Volumes {
				minors[v.Minor] = true
			}
			if h.Address != nil {
				ports[h.Address.Port] = true
			}
		}
	}
	for n := 0; ; n++ {
		s := Slot{ResourceName: "r" + strconv.Itoa(n), Minor: n, TCPPort: FirstPort + n}
		if !names[s.ResourceName] && !minors[n] && !ports[strconv.Itoa(s.TCPPort)] {
			return s
		}
	}
}
