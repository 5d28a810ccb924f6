package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/wire/manifest"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
)

// Request is what the operator has asked of hb apply.
type Request struct {
	Dir, Base    string // Dir is a checkout, or "". Base is an earlier version of it, or "".
	Choices      []Choice
	Overwrite    bool // The checkout, or else the local node, wins each dispute for which there is no choice.
	KeepWarnings bool

	decided map[string]string // This has a side for each path in dispute.
}

// Edits applies what the operator has edited on any node, or in a checkout.
func Edits(ctx context.Context, s *run.Session, r Request) error {
	if r.decided == nil {
		r.decided = map[string]string{}
	}
	v, err := examine(ctx, s)
	if err != nil {
		return err
	}
	m, taken := v.mergeFor(s, r.decided)
	stops := func(sets map[string]files.Set) int { return len(sets[s.Local].Find(config.ExtName, "stopped")) }
	switch last := v.history.last(); {
	case last.unfinished() && len(m.edits) == 0 && (len(m.conflicts) == 0 || r.Overwrite || len(r.Choices) > 0):
		switch err := resume(ctx, s, v); {
		case err == nil && (last.Title != s.Title || r.Dir != ""): // The operator may have edited a file of a service.
			return Edits(ctx, s, r)
		case err != nil || last.Phase != failed:
			return err
		}
		return fmt.Errorf("the interrupted change had failed, and the previous files are in effect again; the rejected ones are in %s/new", last.dir())
	case last.unfinished() && last.Options.Prelude && stops(m.next) > stops(last.old):
		return fmt.Errorf(`%q was interrupted, and these files would stop its group; delete its "stopped" line from haext.cf, and repeat the command`, last.Title)
	}
	offered, disputes, err := r.takeCheckout(ctx, s, v, &m)
	if err != nil {
		return err
	}
	for _, c := range m.conflicts {
		disputes = append(disputes, c.dispute(s.Dir))
	}
	c := newChange(s, v, m, Options{Services: allServices, KeepWarnings: r.KeepWarnings})
	c.offered, c.taken = offered, taken
	err = c.check(ctx)
	onPeers := c.changedOnPeers()
	err = cmp.Or(err, c.compareContents(ctx, onPeers))
	if again, err := r.decide(ctx, s, slices.Concat(disputes, c.disputes, onPeers)); err != nil {
		return err
	} else if again {
		return Edits(ctx, s, r)
	}
	if err != nil {
		c.effects = nil
		c.Show()
		if r.Dir != "" {
			return fmt.Errorf("%w\nNothing was changed. Correct the cause in %s, and repeat the command", err, r.Dir)
		}
		return fmt.Errorf("%w\nNothing was changed. Correct the cause and run \"hb apply\" again, or discard the edit with \"hb undo\"%s", err, c.unrestored())
	}
	c.Show()
	steps := c.Steps()
	if len(steps) > 0 {
		return s.Do(ctx, steps)
	}
	s.Printf("The files are already in effect on %s.", List(s.Reached()))
	if s.Preview {
		return nil
	}
	return c.recordAsApplied(ctx)
}

// mergeFor is merge with the operator's decisions. It also returns the node that was chosen for each file of the services.
func (v *survey) mergeFor(s *run.Session, decided map[string]string) (m merged, taken map[string]string) {
	v.winners, taken = map[string]string{}, maps.Clone(decided)
	for _, n := range v.nodes {
		for name := range n.disk {
			v.winners[name] = decided[files.Path(s.Dir, name)]
			delete(taken, files.Path(s.Dir, name))
		}
	}
	maps.DeleteFunc(taken, func(_, side string) bool { return side == Checkout })
	return v.merge(), taken
}

// Resume finishes an interrupted change, unless the operator has edited the files since.
func Resume(ctx context.Context, s *run.Session) error {
	v, err := examine(ctx, s)
	if err != nil {
		return err
	}
	if v.history.last().unfinished() && len(v.merge().edits) == 0 {
		return resume(ctx, s, v)
	}
	s.Printf("No change is to be finished, or the files have been edited since.")
	if s.Preview {
		return run.ErrPreview
	}
	return s.Here.DisarmResume(ctx)
}

// recordAsApplied stores files that are in effect, so that the next edit can be told from them, and undone.
func (c *Change) recordAsApplied(ctx context.Context) error {
	if c.conf != nil && len(c.nodes) == len(c.s.Nodes) { // Without a record, nothing would show that a node has missed an edit.
		Remember(ctx, c.s, c.conf, c.scan)
	}
	if !slices.ContainsFunc(c.nodes, func(n *node) bool { return len(changedNames(c.history.last().result(n.name), c.next[n.name])) > 0 }) {
		return nil
	}
	c.Phase = applied
	return c.store(ctx)
}

// Baseline records the files of a new cluster, so that its first edit can be undone.
func Baseline(ctx context.Context, s *run.Session) error {
	v, m, err := settled(ctx, s)
	if err != nil || v.history.last().unfinished() {
		return err
	}
	m.next = m.old
	c := newChange(s, v, m, Options{})
	if c.parse() != nil {
		c.conf = nil
	}
	return c.recordAsApplied(ctx)
}

// Undo discards the edits that are not in effect. If there are none, it takes back the last change.
func Undo(ctx context.Context, s *run.Session) error {
	v, err := examine(ctx, s)
	if err != nil {
		return err
	}
	m := v.merge()
	if last := v.history.last(); last.unfinished() && len(m.edits) == 0 {
		if last.Phase == pending && last.Undoes == "" {
			if last.Options.Inverse != "" {
				return fmt.Errorf("%q was interrupted, and has done more than edit files; repeat it first", last.Title)
			}
			last.Phase = restoring
		}
		return resume(ctx, s, v)
	}
	paths, previous, err := newChange(s, v, merged{old: m.old, next: m.old}, Options{Services: allServices}).editedServices(ctx)
	if err != nil && len(m.edits) == 0 {
		return err
	}
	for _, name := range paths {
		m.edits = append(m.edits, manifest.Printable(name))
	}
	undoes, text, err := v.reverse(&m)
	if err != nil {
		return err
	}
	s.Printf("%s", text)
	c := newChange(s, v, m, Options{Services: NoServices, KeepWarnings: true})
	c.Undoes = undoes
	if r := v.history.find(undoes); r != nil {
		c.ServiceFiles, c.ServiceDirs = r.ServiceFiles, r.ServiceDirs
		for _, n := range c.nodes {
			for _, name := range r.savedAlone(n.name) {
				c.save(n.name, name)
			}
		}
	} else {
		c.ServiceFiles, c.saving.wanted = paths, previous
	}
	if undoes != handEdits && len(c.servicePaths()) > 0 {
		if _, err := c.archive(ctx, undoes, servicesArchive); err != nil {
			return fmt.Errorf("%w\nNothing was changed. Edit the files, and run \"hb apply\"", err)
		}
	}
	c.saveOnAll(c.servicePaths()...)
	if err := c.check(ctx); err != nil {
		return err
	}
	c.Show()
	if err := s.Do(ctx, c.Steps()); err != nil {
		return err
	}
	s.Printf("The replaced files are in %s/old.", c.dir())
	return nil
}

// reverse sets the files that an undo leads to. It returns what that takes back, as an ID and as a sentence.
func (v *survey) reverse(m *merged) (undoes, text string, err error) {
	if len(m.edits) > 0 {
		m.next = m.old
		return handEdits, "These edits are not in effect, and are discarded: " + strings.Join(m.edits, ", ") + ".", nil
	}
	r := v.history.undoable()
	if r == nil {
		return "", "", errors.New("there is no change to undo; hb has saved no earlier files")
	}
	when := fmt.Sprintf("%q of %s", r.Title, r.Time.Local().Format(time.DateTime))
	source := cmp.Or(append(r.informed(), r.Options.Source)...)
	differ := func(a, b files.Set) bool {
		return slices.ContainsFunc(files.Names(a, b), func(name string) bool {
			return r.covers(name) && !v.perNode(name) && !equivalent(name, a[name], b[name])
		})
	}
	undoes, text, target := r.ID, "This takes back "+when+".", r.old
	switch {
	case differ(m.next[v.nodes[0].name], r.next[source]):
		undoes, text, target = handEdits, "This takes back the changes that were made without hb since "+when+".", r.next
	case r.Options.Inverse != "":
		return "", "", fmt.Errorf("the last change was %s, which has done more than edit files; %s", when, r.Options.Inverse)
	case len(r.servicePaths()) == 0 && maps.EqualFunc(r.old, r.next, func(a, b files.Set) bool { return len(changedNames(a, b)) == 0 }):
		return "", "", fmt.Errorf("there is no change to undo; hb has saved no files from before %s", when)
	}
	if undoes == r.ID { // If the source had loaded its edit before the change, only a peer has the previous files.
		for _, node := range r.informed() {
			if !differ(r.old[source], r.next[source]) && r.old[node][config.HACfName] != "" {
				source = node
			}
		}
	}
	for node, next := range m.next {
		for _, name := range files.Names(next, target[source]) {
			switch own := target[node]; {
			case !r.covers(name), name == drbddCF && (undoes != r.ID || r.old[source][name] == r.next[source][name] && r.old[node][name] == r.next[node][name]):
			case own != nil && (v.perNode(name) || !slices.Contains(r.Away, node) && equivalent(name, own[name], target[source][name])):
				next[name] = own[name]
			case !v.perNode(name):
				next[name] = adapt(name, version{old: r.next[source][name], now: target[source][name]}, version{old: next[name], now: next[name]})
			}
		}
	}
	return undoes, text, nil
}
