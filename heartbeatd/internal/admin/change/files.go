// Package change brings new configuration files into effect on all nodes, and restores the old ones if that fails.
//
// Before it replaces a file, it stores the old and the new files on every node. Whichever verb comes next, on whichever
// node, finishes a change that was interrupted. The files in /etc remain the only configuration.
package change

import (
	"fmt"
	"slices"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/remote"
)

func changedNames(old, next files.Set) []string {
	return slices.DeleteFunc(files.Names(old, next), func(name string) bool { return old[name] == next[name] })
}

// changedLines ignores comments and spacing, and hides secrets.
func changedLines(name, old, next string) []remote.Change {
	differ, _ := remote.Compare(remote.Set{{Name: name, Data: []byte(next)}}, remote.Set{{Name: name, Data: []byte(old)}})
	if len(differ) == 0 {
		return nil
	}
	return differ[0].Changes
}

// equivalent also ignores ucast lines, in which each node may name the other.
func equivalent(name, a, b string) bool { return a == b || len(changedLines(name, a, b)) == 0 }

// mirrorSettings returns, for each resource of a node, a text that changes with any of its settings.
func mirrorSettings(f files.Set, env files.Env, node string) (map[string]string, error) {
	c, err := f.DRBD(env, node)
	settings := map[string]string{}
	for _, r := range c.Resources {
		if r.Me == nil || r.Stacked {
			continue
		}
		text := fmt.Sprint(c.NetArgs(r), c.ResourceArgs(r), c.Protocol(r))
		for _, o := range c.Merged(r, drbd.SectionNet) {
			text += fmt.Sprintln(o.Name, o.Value)
		}
		for _, h := range r.Hosts {
			text += fmt.Sprintln(h.Names, h.Address)
		}
		for _, v := range r.Me.Volumes {
			args, _ := c.DiskArgs(r, v)
			text += fmt.Sprintln(v.Number, v.Minor, v.Disk, v.MetaDisk, args)
		}
		settings[r.Name] = text
	}
	return settings, err
}
