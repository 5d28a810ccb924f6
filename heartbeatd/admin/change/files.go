// Package change brings new configuration files into effect on all nodes, and restores the old ones if that fails.
//
// Before it replaces a file, it stores the old and the new files on every node. Whichever verb comes next, on whichever
// node, finishes a change that was interrupted. The files in /etc remain the only configuration.
package change

import (
	"context"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/service/samefiles"
)

// drbddCF is part of every files.Set of this package. All of its settings may differ between the nodes.
const drbddCF = drbddcf.Name

func changedNames(old, next files.Set) []string {
	return slices.DeleteFunc(files.Names(old, next), func(name string) bool { return old[name] == next[name] })
}

// readByDrbdadm reports whether a file is drbd.conf or one that it includes.
func readByDrbdadm(name string) bool { return files.IsDRBD(name) && name != drbddCF }

// withOwnLines returns a version of a file for a node that has own. The lines that may differ stay as they are there.
func withOwnLines(name, text, own string) string {
	return samefiles.WithSlots(name, text, own, samefiles.OwnSlots(name, text, own))
}

// equivalent ignores comments, spacing, and the lines that may differ between the nodes.
func equivalent(name, a, b string) bool {
	return len(samefiles.ChangesBeside(name, a, b, samefiles.OwnSlots(name, a, b))) == 0
}

func textsOf(set host.Set) files.Set {
	texts := files.Set{}
	for _, f := range set {
		texts[f.Name] = string(f.Data)
	}
	return texts
}

// Read returns the files that are on a node's disk, whether they are in effect or not.
func Read(ctx context.Context, s *run.Session, name string) (files.Set, error) {
	n := &node{name: name}
	err := n.read(ctx, s, nil)
	return n.disk, err
}

// read sets n.disk. It follows the includes of DRBD, and also reads the files that another version has.
func (n *node) read(ctx context.Context, s *run.Session, other files.Set) error {
	missed := func(set files.Set) (list []string) {
		if !strings.Contains(set[set.DRBDMain()], "include") {
			return nil
		}
		for _, pattern := range set.Includes(s.Env()) {
			if files.IsFurther(files.Name(s.Dir, pattern)) && !slices.Contains(n.patterns, pattern) {
				list = append(list, pattern)
			}
		}
		return list
	}
	more := append(missed(other), files.Path(s.Dir, drbddCF))
	for name := range other {
		if files.IsFurther(name) {
			more = append(more, files.Path(s.Dir, name))
		}
	}
	for ; len(more) > 0; more = missed(n.disk) {
		n.patterns = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.patterns, more))))
		set, err := s.On(n.name).ReadConfig(ctx, n.patterns...)
		if err != nil {
			return err
		}
		n.disk = files.Set{drbddCF: ""}
		maps.Copy(n.disk, textsOf(set))
		for _, f := range set {
			n.devices = append(n.devices, f.Devices...)
		}
	}
	return nil
}
