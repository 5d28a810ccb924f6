// Package change brings new configuration files into effect on all nodes, and restores the old ones if that fails.
//
// Before it replaces a file, it stores the old and the new files on every node. Whichever verb comes next, on whichever
// node, finishes a change that was interrupted. The files in /etc remain the only configuration.
package change

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/config/sysenv"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/edit"
	"example.org/classicha.git/heartbeatd/internal/samefiles"
	"example.org/classicha.git/heartbeatd/remote"
)

// Files are the texts of a node's configuration by name: ha.cf, haresources, authkeys, haext.cf, drbd.conf, drbd.d/r0.res.
// An empty text and a missing file mean the same.
type Files map[string]string

func isDRBD(name string) bool { return strings.HasPrefix(name, "drbd") }

func pathOf(dir, name string) string {
	if isDRBD(name) {
		dir = filepath.Dir(dir)
	}
	return filepath.Join(dir, name)
}

// namesOf returns the sorted names that any of the sets has.
func namesOf(sets ...Files) []string {
	all := Files{}
	for _, f := range sets {
		maps.Copy(all, f)
	}
	return slices.Sorted(maps.Keys(all))
}

func changedNames(old, next Files) []string {
	return slices.DeleteFunc(namesOf(old, next), func(name string) bool { return old[name] == next[name] })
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

// Config parses the files as the local node would. dir is heartbeat's directory.
func (f Files) Config(dir string) (*config.Config, error) {
	file := func(name string) config.File {
		out := config.File{Name: pathOf(dir, name), Data: []byte(f[name]), Mode: 0o600}
		if f[name] == "" && name != config.HaresourcesName {
			out.Err = fs.ErrNotExist
		}
		return out
	}
	env := sysenv.Env(dir)
	env.Late = config.LateDevice
	c, found := config.Load(config.Files{HA: file(config.HACfName), Authkeys: file(config.AuthkeysName), Haresources: file(config.HaresourcesName), Ext: file(config.ExtName)}, env)
	if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
		return c, errors.New(found[i].Sentence())
	}
	return c, nil
}

// DRBDMain returns the name of the file that drbdadm reads.
func (f Files) DRBDMain() (name string) {
	for _, name = range samefiles.DRBDMainFiles() {
		if f[name] != "" {
			break
		}
	}
	return name
}

// FileOf returns the name of the file that defines a DRBD resource.
func (f Files) FileOf(resource string) (string, error) {
	for _, name := range namesOf(f) {
		if isDRBD(name) && edit.HasSection(f[name], "resource "+resource) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the DRBD resource %s is not defined in drbd.conf or drbd.d/*.res; move it there", resource)
}

// DRBD parses the DRBD files as a node would. If there are none, the result has no resources.
func (f Files) DRBD(dir, node string) (*drbd.Config, error) {
	main, etc := f.DRBDMain(), filepath.Dir(dir)
	if f[main] == "" {
		return &drbd.Config{}, nil
	}
	nameOf := func(dir, file string) string {
		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}
		return strings.TrimPrefix(file, etc+"/")
	}
	disk, env := drbdenv.System(), drbdenv.System()
	if !strings.EqualFold(env.Hostname, node) {
		env.Hostname = node
	}
	env.Glob = func(dir, pattern string) []string {
		found := slices.DeleteFunc(disk.Glob(dir, pattern), func(file string) bool { return managedInclude.MatchString(nameOf(dir, file)) })
		for _, name := range namesOf(f) {
			if ok, _ := filepath.Match(nameOf(dir, pattern), name); ok && managedInclude.MatchString(name) {
				found = append(found, filepath.Join(etc, name))
			}
		}
		return found
	}
	env.ReadFile = func(dir, file string) ([]byte, error) {
		if text, ok := f[nameOf(dir, file)]; ok {
			return []byte(text), nil
		}
		return disk.ReadFile(dir, file)
	}
	c, found := drbd.Parse(pathOf(dir, main), []byte(f[main]), env)
	if bad := found.AtLeast(drbd.Error); len(bad) > 0 {
		return &drbd.Config{}, errors.New(bad[0].Sentence())
	}
	return cmp.Or(c, &drbd.Config{}), nil
}

var managedInclude = regexp.MustCompile(`^drbd\.d/[^/]+\.(res|conf)$`)

// mirrorSettings returns, for each resource of a node, a text that changes with any of its settings.
func (f Files) mirrorSettings(dir, node string) (map[string]string, error) {
	c, err := f.DRBD(dir, node)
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
