package change

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file takes files from an operator's directory. A file that the directory lacks stays as it is, so secrets need
// not be in it.

// Checkout stands for that directory where a node could be named.
const Checkout = "checkout"

// checkout has the files of the cluster by their names, and those of the services by their paths.
type checkout struct {
	cluster  files.Set
	services map[string]host.Content
}

// systemDirs are those at the top of a checkout that stand for the same ones on the nodes.
var systemDirs = []string{"etc", "home", "lib", "opt", "root", "srv", "usr", "var"}

// lineFiles are those to which a base applies.
var lineFiles = []string{config.HACfName, config.HaresourcesName, config.ExtName}

func isClusterFile(name string, current files.Set) bool {
	_, held := current[name]
	isSecret := config.IsSecretFile(name) && !strings.Contains(name, "/")
	return held || isSecret || name == config.AuthkeysName || slices.Contains(lineFiles, name) || files.IsDRBD(name) && !files.IsFurther(name)
}

func readCheckout(ctx context.Context, s *run.Session, dir string, current files.Set) (checkout, error) {
	co := checkout{files.Set{}, map[string]host.Content{}}
	if dir == "" {
		return co, nil
	}
	contents, err := s.Here.ReadTree(ctx, dir, func(name string) bool {
		return slices.Contains(systemDirs, name) || name == "drbd.d" || isClusterFile(name, current)
	})
	if err != nil {
		return co, err
	}
	for _, f := range contents {
		name := f.Path
		if top, _, _ := strings.Cut(name, "/"); !slices.Contains(systemDirs, top) {
			f.Path = files.Path(s.Dir, name)
		} else if f.Path = "/" + name; path.Dir(f.Path) == s.Dir {
			name = path.Base(f.Path)
		} else {
			name = files.Name(s.Dir, f.Path)
		}
		switch _, twice := co.cluster[name]; {
		case !isClusterFile(name, current):
			co.services[f.Path] = f
		case twice || f.Kind != manifest.File:
			return co, fmt.Errorf("%s must have %s only once, and as a regular file", dir, name)
		default:
			co.cluster[name] = string(f.Data)
		}
	}
	if len(co.cluster)+len(co.services) == 0 {
		return co, fmt.Errorf("%s has no file for the nodes; give each file its path below that directory, as in %s", dir, path.Join(dir, s.Dir, config.HaresourcesName))
	}
	return co, nil
}

// rebase gives the checkout the current files, with only its own differences from the base.
func (co checkout) rebase(s *run.Session, base checkout, current files.Set) error {
	e := current.Edit(s.Env())
	for _, name := range lineFiles {
		if text, has := co.cluster[name]; has {
			e.Replay(name, base.cluster[name], text)
		}
	}
	next, err := e.Done()
	for _, name := range slices.Concat(lineFiles, changedNames(current, next)) {
		co.cluster[name] = next[name]
	}
	return err
}

// takeCheckout edits the merged files, and returns the files of the services that are offered. An edit on a node that the
// checkout would discard is a dispute.
func (r Request) takeCheckout(ctx context.Context, s *run.Session, v *survey, m *merged) (offered map[string]host.Content, disputes []dispute, _ error) {
	current := m.next[s.Local]
	co, err := readCheckout(ctx, s, r.Dir, current)
	if err == nil && r.Base != "" {
		var base checkout
		if base, err = readCheckout(ctx, s, r.Base, current); err == nil {
			err = co.rebase(s, base, current)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	next := maps.Clone(current)
	for _, name := range files.Names(co.cluster) {
		if node, decided := r.decided[files.Path(s.Dir, name)]; decided && node != Checkout {
			continue
		}
		text := co.cluster[name]
		for _, n := range v.nodes {
			if disk, edited := v.wanted(n, name); edited && r.Base == "" && len(samefiles.Changes(name, m.old[n.name][name], disk)) > 0 && !equivalent(name, disk, text) {
				disputes = append(disputes, dispute{files.Path(s.Dir, name), name + " has an edit on " + n.name, [2]string{Checkout, n.name}, describe(name, text, withOwnLines(name, disk, text))})
			}
			// The checkout may have been made of a peer's files, whose links would not work here.
			text = samefiles.WithSlots(name, text, current[name], slices.DeleteFunc(samefiles.OwnSlots(name, current[name], m.next[n.name][name]), func(slot string) bool {
				return !samefiles.SameSlot(name, text, m.next[n.name][name], slot)
			}))
		}
		next[name] = text
	}
	return co.services, disputes, v.edit(m, s.Local, next)
}

// planWritten decides which files of the services the change writes on all nodes: those of the checkout, and those for
// which the operator has chosen the version of a peer.
func (c *Change) planWritten(ctx context.Context) error {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(c.offered)), maps.Keys(c.taken))
	if paths = slices.Compact(slices.Sorted(slices.Values(paths))); len(paths) == 0 {
		return nil
	}
	present, err := c.contentsOnAll(ctx, paths)
	if err != nil {
		return err
	}
	saved, err := c.baselineContents(ctx)
	covered, known, unchanged := inScope(c.scan.Manifest), c.saving.baseline.knows(), c.saving.baseline.unchanged()
	for _, name := range paths {
		local := present[c.s.Local][name]
		wanted := present[c.taken[name]][name]
		if f := c.offered[name]; c.taken[name] == "" {
			switch {
			case f.Kind == manifest.Dir && local != nil:
				continue
			case f.Kind != manifest.Dir && !covered(name):
				return fmt.Errorf(`%s is not among the files that are equal on all nodes; list it under "same" in haext.cf, or remove it from the checkout`, manifest.Printable(name))
			case local != nil && local.Kind == manifest.Dir:
				return fmt.Errorf("%s is a directory on %s, and none in the checkout; remove it on that node first", manifest.Printable(name), c.s.Local)
			case local != nil && local.Kind == f.Kind: // Git keeps neither owners nor modes.
				f.Mode, f.User, f.Group, f.ACL = local.Mode, local.User, local.Group, local.ACL
			}
			wanted = &f
		}
		stale := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return digestOf(entryOf(present[n.name][name])) == digestOf(entryOf(wanted)) })
		if len(stale) == 0 {
			continue
		}
		for _, n := range stale {
			own := present[n.name][name]
			c.noteDiff(name, n.name, own, wanted)
			if c.taken[name] == "" && known(name) && !unchanged(name, entryOf(own)) && !c.behind(n) {
				c.disputes = append(c.disputes, dispute{name, manifest.Printable(name) + " has an edit on " + n.name, [2]string{Checkout, n.name}, c.describeFile(wanted, own)})
			}
		}
		previous, isSaved := saved(name)
		if !isSaved && local != nil {
			previous = []host.Content{*local}
		}
		if wanted != nil {
			c.saving.wanted = append(c.saving.wanted, *wanted)
		}
		c.Written, c.saving.common, c.saving.earlier = append(c.Written, name), append(c.saving.common, name), append(c.saving.earlier, previous...)
		c.addServicePath(name, entryOf(local), entryOf(wanted))
		c.saveOnAll(name)
	}
	return err
}

// writes reports whether a path is in Written, which is sorted.
func (r *record) writes(name string) bool {
	_, found := slices.BinarySearch(r.Written, name)
	return found
}

// writeAndTest lets a service test its new files before the standby gets them, so that a failover meanwhile finds the old ones.
func (c *Change) writeAndTest() (steps []run.Step) {
	var standbys []run.Step
	for _, n := range c.nodes {
		var own []run.Step
		if len(c.Written) > 0 {
			own = append(own, run.Step{Text: "Write " + listPaths(c.Written) + " on " + n.name + ".", Run: func(ctx context.Context) error {
				c.scan = nil // Remember must look at the new files.
				return c.putBack(ctx, n, c.Written, c.ID, wantedArchive)
			}})
		}
		untested := len(own)
		for _, t := range c.tests {
			if t.node == n.name && (t.node != c.s.Local || len(c.Written) > 0) { // check has run the others.
				own = append(own, run.Step{Text: "Let " + t.service + " test its files on " + t.node + ".", Run: func(ctx context.Context) error { return c.testService(ctx, t) }})
			}
		}
		if len(own) > untested {
			steps = append(steps, own...)
		} else {
			standbys = append(standbys, own...)
		}
	}
	return append(steps, standbys...)
}
