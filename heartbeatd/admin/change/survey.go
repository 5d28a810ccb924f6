package change

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// node is what was found on one node.
type node struct {
	host.InUse
	name      string
	disk      files.Set
	patterns  []string      // These further files were looked for.
	devices   []string      // These are the interfaces and ports that ha.cf can name.
	view      *cluster.View // It is nil if heartbeat is not running.
	history   history
	setAside  bool   // drbdd.cf has an edit that this change leaves alone. disk has the version in effect.
	unguarded bool   // The mount guard of a service is missing or outdated.
	finished  string // This is the ID of the last change whose end the node has seen.
}

// survey is what was found on all nodes, the local one first.
type survey struct {
	nodes   []*node
	history history
	perNode func(name string) bool
	winners map[string]string // By file, this node's version counts in a conflict.
}

func examine(ctx context.Context, s *run.Session) (*survey, error) {
	if err := s.RequireAll(); err != nil {
		return nil, err
	}
	v := &survey{}
	for _, name := range s.Reached() {
		n := &node{name: name}
		if err := n.examine(ctx, s); err != nil {
			return nil, err
		}
		v.nodes, v.history = append(v.nodes, n), v.history.with(n.history)
	}
	if err := v.readFiles(ctx, s); err != nil {
		return nil, err
	}
	if v.history == nil && !slices.ContainsFunc(v.nodes, func(n *node) bool { return n.disk[config.HACfName] != "" || n.view != nil }) {
		return nil, fmt.Errorf(`%s belongs to no cluster, because %s is missing; create a cluster with "hb init"`, s.Local, files.Path(s.Dir, config.HACfName))
	}
	v.perNode = perNode(v.nodes[0].disk, s.Dir)
	last := v.history.last()
	last.adoptFurther(v.nodes)
	if last.unfinished() && last.Options.Prelude && !strings.HasPrefix(last.Title+" ", s.Title+" ") {
		last.Phase = restoring
	}
	return v, nil
}

// perNode returns a function that reports whether haext.cf exempts a file of DRBD from being copied.
func perNode(set files.Set, dir string) func(name string) bool {
	var own []string
	for _, words := range set.Find(config.ExtName, "per_node") {
		own = append(own, words[1:]...)
	}
	return func(name string) bool {
		return files.IsDRBD(name) && manifest.NewPatterns(own).Cover(files.Path(dir, name))
	}
}

// readFiles looks for the same files on all nodes. Otherwise a file that one node does not include would seem to be missing.
func (v *survey) readFiles(ctx context.Context, s *run.Session) error {
	known := files.Set{}
	if r := v.history.last(); r != nil {
		maps.Copy(known, r.old[r.Options.Source])
		maps.Copy(known, r.next[r.Options.Source])
	}
	for _, n := range v.nodes {
		if err := n.read(ctx, s, known); err != nil {
			return err
		}
	}
	var all []string
	for _, n := range v.nodes {
		all = append(all, n.patterns...)
	}
	for _, n := range v.nodes {
		if !slices.ContainsFunc(all, func(pattern string) bool { return !slices.Contains(n.patterns, pattern) }) {
			continue
		}
		n.patterns = all
		if err := n.read(ctx, s, nil); err != nil {
			return err
		}
	}
	return nil
}

func (n *node) examine(ctx context.Context, s *run.Session) error {
	if err := n.observe(ctx, s); err != nil {
		return err
	}
	stored, err := s.On(n.name).ReadHistory(ctx)
	n.history = parseHistory(stored)
	if n.history != nil && !n.history.last().unfinished() {
		n.finished = n.history.last().ID
	}
	return err
}

// observe leaves n.view nil only if heartbeat is certainly not running. It waits for a daemon that is reloading.
func (n *node) observe(ctx context.Context, s *run.Session) error {
	return s.Await(ctx, 15*time.Second, func() (waiting string, err error) {
		view, silent := s.View(ctx, n.name)
		if errors.Is(silent, host.ErrNoProgram) {
			return "", fmt.Errorf("%w\nNothing was changed. Install heartbeatd there, or copy the files with ha_propagate", silent)
		}
		n.InUse, err = s.On(n.name).InUse(ctx)
		if silent == nil {
			n.view = &view
		} else if n.Heartbeat {
			waiting = "heartbeat on " + n.name + " does not answer; restart it if it hangs, or use ha_propagate if it is Heartbeat 3.0.6"
		}
		return waiting, err
	})
}
