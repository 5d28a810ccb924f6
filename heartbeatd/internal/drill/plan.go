package drill

import (
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/drill/drillstate"
	"example.org/classicha.git/heartbeatd/internal/sandbox"
	"example.org/classicha.git/heartbeatd/resource"
)

// Job is all that the processes of a drill need to know. The caller of Plan sets the first three fields.
type Job struct {
	Lock  drillstate.Lock
	HaDir string
	Env   []string // of the resource scripts

	Node                  string
	Timeout, StartTimeout time.Duration
	Steps                 []step
	Sandbox               sandbox.Spec
}

// step is one resource of the group, or an announce line.
type step struct {
	Resource       resource.Resource
	Monitors       []config.Monitor
	Skip           string // why it is not started
	Device, FSType string // of the file system that is checked before the start
}

// uncontained lists the scripts, units and OCF agents whose work no namespace contains, as patterns in lower case.
var uncontained = []struct {
	names   string
	why     string
	storage bool // The services after it would lack their data.
}{
	{"lvm lvm-activate raid1 mdraid zfs crypt cryptdisks systemd-cryptsetup@* iscsi iscsid open-iscsi multipathd drbd drbdupper sfex sg_persist mpathpersist serveraid icp linuxscsi evms* *.mount *.automount *.swap",
		"it would use the host's block devices", true},
	{"nfs nfs-* nfsserver nfsnotify nfslock exportfs rpc-statd iscsitarget iscsilogicalunit target rtslib-fb-targetctl scst nvmet*",
		"its server is part of the host's kernel", false},
	{"compose docker docker-compose* podman* containerd lxc lxc@* lxd virtualdomain libvirtd libvirt-guests xen xendomains systemd-nspawn@*",
		"containers and virtual machines cannot run in the drill", false},
	{"mailto winpopup audiblealarm wakeonlan awsvip awseip aws-vpc-* azure-events* gcp-* aliyun-* openstack-* dnsupdate",
		"it acts on other hosts", false},
	{"ipsrcaddr route", "it needs the host's routes", false},
}

// Plan decides what a drill of the group with this index does.
func Plan(c *config.Config, group int) Job {
	settings := c.DrillOf(group)
	job := Job{Node: c.HA.Node, Timeout: settings.Timeout, StartTimeout: c.Ext.StartTimeout}
	job.Sandbox.Stubs = []string{"heartbeat", "drbd", "drbdd"}
	for i, r := range resource.FromConfig(c.Resources.Groups[group]).Resources {
		s := step{Resource: r}
		if s.Skip, _ = s.uncontained(); slices.Contains(settings.Skipped, i) {
			s.Skip = "haext.cf excludes it with skip="
		}
		for _, m := range c.Monitors {
			if m.Group == group && m.Resource == i {
				s.Monitors = append(s.Monitors, m)
			}
		}
		job.Steps = append(job.Steps, s)
	}
	for _, a := range c.Announcements {
		if a.GroupIndex == group {
			job.Steps = append(job.Steps, step{Resource: resource.Resource{Word: "announce " + a.Subject()}, Skip: "it would redirect the clients"})
		}
	}
	for _, g := range c.Resources.Groups {
		for _, r := range resource.FromConfig(g).Resources {
			if f, ok := filesystemOf(r); ok && path.IsAbs(f.dir) {
				job.Sandbox.Hidden = append(job.Sandbox.Hidden, resource.RealPath(path.Clean(f.dir)))
			}
		}
	}
	return job
}

// nameOf is the name of a resource's script, unit or OCF agent, in lower case.
func nameOf(r resource.Resource) string {
	name := r.Script
	if name == "OCF" && len(r.Args) > 0 {
		name = r.Args[0][strings.LastIndex(r.Args[0], ":")+1:]
	}
	return strings.TrimSuffix(strings.ToLower(name), ".service")
}

func (s step) isMirror() bool { return nameOf(s.Resource) == "drbddisk" }

func (s step) uncontained() (why string, storage bool) {
	for _, row := range uncontained {
		for pattern := range strings.FieldsSeq(row.names) {
			if ok, _ := path.Match(pattern, nameOf(s.Resource)); ok {
				return row.why, row.storage
			}
		}
	}
	return "", false
}

// useVolumes completes the plan when the views are open. A service is never started without its storage: it might find
// stale files below the mount point, and pass.
func (j *Job) useVolumes(volumes []volume) {
	j.Sandbox.Devices = map[string]uint64{}
	for _, v := range volumes {
		for _, p := range v.paths {
			j.Sandbox.Devices[p] = v.number
		}
	}
	missing := ""
	for i := range j.Steps {
		s := &j.Steps[i]
		f, isFilesystem := filesystemOf(s.Resource)
		_, _, isAddress := resource.Address(s.Resource)
		switch {
		case s.Skip != "" || isAddress || s.isMirror():
		case missing != "":
			s.Skip = "it may need " + missing
		case isFilesystem:
			s.Skip = s.mountView(f, volumes)
		}
		_, storage := s.uncontained()
		if storage = storage || isFilesystem || s.isMirror(); storage && s.Skip != "" && missing == "" {
			missing = s.Resource.Word
		}
	}
}
