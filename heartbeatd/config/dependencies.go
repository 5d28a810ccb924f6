package config

import (
	"path"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
)

// Dependency says that two groups work only if they run on the same node.
type Dependency struct {
	Group, Other int    // These are indices of groups. Group needs or shares a resource of Other.
	Reason       string // This is a short clause without secrets, such as "both have Svc::web".
	Pos          Pos    // This is the place of the resource in Group.
}

// Guessed reports whether the files only suggest the dependency.
func (d Dependency) Guessed() bool { return strings.Contains(d.Reason, catalog.SeemsToNeed) }

// GroupsMoveAlone reports whether groups with the same preferred node are allowed to run on different nodes.
func (c *Config) GroupsMoveAlone() bool {
	return c.Ext != nil && c.Ext.PerGroup || c.HA != nil && len(c.HA.Nodes) > 2
}

// Dependencies finds the groups that share a resource, or use a device, directory or address of another group. It
// leaves out the resources of runs_everywhere, and does not know the services' own configuration files.
func (c *Config) Dependencies() (list []Dependency) {
	if c.Resources == nil {
		return nil
	}
	everywhere := map[string]bool{}
	for _, word := range c.RunsEverywhere {
		everywhere[word] = true
	}
	var items []catalog.Item
	for g, group := range c.Resources.Groups {
		for i, r := range group.Resources {
			item := catalog.Item{Spec: r.Spec(), Group: g, Index: i, Word: r.Raw}
			if item.IsOCF() {
				item.Word = strings.Join([]string{r.Script, item.Agent, item.Instance}, "::")
			}
			if !everywhere[r.Raw] {
				items = append(items, item)
			}
		}
	}
	secrets := c.Secrets()
	for _, n := range catalog.Needs(items, c.Resources.mirrorOf) {
		list = append(list, Dependency{n.Group, n.Other, secrets.Text(n.Reason), c.Resources.Groups[n.Group].Resources[n.Index].Pos})
	}
	return list
}

// describe works out the facts about all resources, so that no later question has to read a file.
func (h *Haresources) describe(env *Env) {
	reader := catalog.ItemReader{Dirs: []string{path.Dir(h.File)}, ReadFile: env.ReadFile, UnitFiles: env.UnitFiles}
	if dir := path.Dir(env.ScriptDir); env.ScriptDir != "" && dir != reader.Dirs[0] {
		reader.Dirs = append(reader.Dirs, dir) // A copy that uses this node's scripts also uses their parameter files.
	}
	h.mirrorOf = map[string]string{}
	for _, g := range h.Groups {
		for i, r := range g.Resources {
			spec := reader.Describe(r.Script, r.Args)
			g.Resources[i].spec = &spec
			for _, name := range spec.Paths {
				if len(h.Groups) > 1 && env.MirrorOf != nil && catalog.IsDRBDDevice(name) {
					h.mirrorOf[name] = env.MirrorOf(name)
				}
			}
		}
	}
}
