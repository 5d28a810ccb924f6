package drill

import (
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
)

// Job is all that the processes of a drill need to know. The caller of Plan sets the fields up to Before.
type Job struct {
	Lock  drillstate.Lock
	HaDir string
	Env   []string // of the resource scripts
	Quick bool     // The file systems are not checked.
	// OwnerData is cluster.ProofView.Data of the active node. Without it, the drill does not look where the services write.
	OwnerData string
	// OwnerSockets are the ports on which the group listens on the active node.
	OwnerSockets []cluster.SocketView
	RunDir       string
	Before       Rehearsal

	Node                  string
	Line                  string        // This is the drill line of the group, to which skip= can be added.
	Timeout, StartTimeout time.Duration // A Timeout of 0 is none.
	Exclude               []string      // Files in these directories are not judged.
	Steps                 []step
	Sandbox               sandbox.Spec
}

// step is one resource of the group, or an announce line.
type step struct {
	Resource       resource.Resource
	Spec           catalog.Spec // Resource loses its facts on the way to the other processes.
	Monitors       []config.Monitor
	Skip           string // why it is not started
	Device, FSType string // of the file system that is checked before the start
}

// Plan decides what a drill of the group with this index does.
func Plan(c *config.Config, group int) Job {
	settings := c.DrillOf(group)
	job := Job{Node: c.HA.Node, Timeout: settings.Timeout, StartTimeout: c.Ext.StartTimeout, Exclude: c.Ext.ProofsExclude}
	job.Line = settings.For(c.Resources.Groups[group].Label())
	job.Sandbox.Stubs = []string{"heartbeat", "drbd", "drbdd"}
	for i, r := range resource.FromConfig(c.Resources.Groups[group]).Resources {
		s := step{Resource: r, Spec: r.Spec(), Skip: r.Spec().NoDrill}
		if slices.Contains(settings.Skipped, i) {
			s.Skip = "haext.cf excludes it with skip="
		}
		for _, m := range c.Monitors {
			if m.Group == group && m.Resource == i {
				s.Monitors = append(s.Monitors, m)
			}
		}
		job.Steps = append(job.Steps, s)
		for _, word := range append([]string{r.Script}, r.Args...) {
			if at := strings.Index(word, "/"); at >= 0 { // An OCF parameter has its name before the path.
				job.Sandbox.Named = append(job.Sandbox.Named, word[at:])
			}
		}
	}
	for _, w := range c.Ext.Same {
		job.Sandbox.Named = append(job.Sandbox.Named, w.Text)
	}
	for _, a := range c.Announcements {
		if a.GroupIndex == group {
			job.Steps = append(job.Steps, step{Resource: resource.Resource{Word: "announce " + a.Subject()}, Skip: "it would redirect the clients"})
		}
	}
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			if dir := r.Spec().FS.Dir; path.IsAbs(dir) {
				job.Sandbox.Hidden = append(job.Sandbox.Hidden, resource.RealPath(path.Clean(dir)))
			}
		}
	}
	return job
}

func (s step) isMirror() bool { return s.Spec.Kind == catalog.Mirror }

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
		switch {
		case s.Skip != "" || s.Spec.Kind == catalog.VirtualIP || s.isMirror():
		case missing != "":
			s.Skip = "it may need " + missing
		case s.Spec.Kind == catalog.Mount:
			s.Skip = s.mountView(volumes)
		}
		if s.Spec.Kind.IsStorage() && s.Skip != "" && missing == "" {
			missing = s.Resource.Word
		}
	}
}
