// Package samefiles finds and reads the files that must be equal on all nodes: those that haext.cf lists under same, and
// those that the start of a resource reads. The result is a manifest.Manifest.
//
// The daemon, ha_propagate and hb_check use the same Scanner, so they agree on what a difference is. A Scanner never
// enters a file system that a group mounts, never opens a special file, and gives up on a file system that hangs. The
// daemon runs it in a process of its own, because a thread that hangs in the kernel would block the daemon's exit.
package samefiles

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/etc"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// Spec is the part of a configuration that decides which files are compared.
type Spec struct {
	Dir       string // the directory of ha.cf
	Same      []string
	PerNode   []string
	Resources []Resource
	Secrets   string // This file has the credentials of the witness's bucket.
}

// Resource is a word of haresources.
type Resource struct {
	Script string
	Args   []string

	Agent, MountPoint string
	UsesDRBD          bool
}

func resourceOf(r config.Resource) Resource {
	spec := r.Spec()
	return Resource{r.Script, r.Args, spec.Agent, spec.FS.Dir, spec.UsesDRBD()}
}

// SpecOf returns the Spec of a configuration that was read from dir.
func SpecOf(c *config.Config, dir string) Spec {
	s := Spec{Dir: path.Clean(dir)}
	if c.Ext != nil {
		s.Same, s.PerNode = sortedTexts(c.Ext.Same), sortedTexts(c.Ext.PerNode)
		s.Secrets = c.Ext.Quorum.Bucket.Secrets
	}
	if c.Resources != nil {
		for _, g := range c.Resources.Groups {
			for _, r := range g.Resources {
				s.Resources = append(s.Resources, resourceOf(r))
			}
		}
	}
	return s
}

func sortedTexts(words []config.Word) (list []string) {
	for _, w := range words {
		list = append(list, w.Text)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// System returns where a system path is for this configuration. For a configuration in PREFIX/etc/ha.d, it is below PREFIX.
func (s Spec) System(name string) string {
	if prefix, ok := strings.CutSuffix(s.Dir, config.HADir); ok {
		return prefix + name
	}
	return name
}

// machineIdentity are files that must never be equal on two machines, even if same names their directory.
var machineIdentity = []string{"/etc/hostname", "/etc/machine-id", "/etc/ssh/ssh_host_*", "/etc/iscsi/initiatorname.iscsi",
	"/etc/nvme/hostnqn", "/etc/nvme/hostid", config.StateDir, "/var/lib/drbd"}

// Excluded returns the patterns of the paths that are never compared or copied.
func (s Spec) Excluded() []string {
	list := slices.Clone(s.PerNode)
	for _, name := range machineIdentity {
		list = append(list, s.System(name))
	}
	// The cluster's own files have a comparison that knows their syntax. The wildcard covers their dated backups.
	for _, name := range []string{config.HACfName, config.HaresourcesName, config.AuthkeysName, config.ExtName, config.NodeinfoName} {
		list = append(list, path.Join(s.Dir, name), path.Join(s.Dir, name+".2*"))
	}
	// These belong to the daemon that is installed on a node, which may be another release or Heartbeat.
	hooks, _ := fs.Glob(etc.Heartbeat, "ha.d/rc.d/*")
	for _, name := range append(hooks, "harc", "shellfuncs") {
		list = append(list, path.Join(s.Dir, strings.TrimPrefix(name, "ha.d/")))
	}
	return list
}

// leftovers are names of files that editors, package managers, certbot and ha_propagate leave behind on one node. Each has a dot.
var leftovers = []string{".*.sw?", ".#*", ".ha_propagate-*", ".certbot.lock", "*.dpkg-*", "*.ucf-*", "*.rpmnew", "*.rpmsave", "*.rpmorig",
	"*.res.2???????-??????", "global_common.conf.2???????-??????"}

// IsLeftover reports whether a file that was found in a directory is left out because of its name.
func IsLeftover(name string) bool {
	return strings.Contains(name, ".") && slices.ContainsFunc(leftovers, func(pattern string) bool { return manifest.MatchName(pattern, name) })
}

func (s Spec) usesDRBD() bool {
	return slices.ContainsFunc(s.Resources, func(r Resource) bool { return r.UsesDRBD })
}
