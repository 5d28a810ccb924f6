package change

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/service/samefiles"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
)

// Options say how a change is applied and judged.
type Options struct {
	// Expected lists the kinds of problems that the change may cause, such as node_dead. They are not waited for.
	Expected []string `json:"expected,omitempty"`
	// KeepWarnings accepts every new warning.
	KeepWarnings bool `json:"keep_warnings,omitempty"`
	// NoAdjust leaves the running DRBD resources to the caller.
	NoAdjust bool `json:"no_adjust,omitempty"`
	// Services says which files of the services are copied from the node Source. By default, these are the ones that the
	// change adds to the configuration. The caller copies them itself if it sets NoServices.
	Services Services `json:"services,omitempty"`
	Source   string   `json:"source"` // The package sets it to the local node.
	// Inverse is the advice with which hb undo refuses a change that has done more than edit files.
	Inverse string `json:"inverse,omitempty"`
	// Prelude marks a change that does only harm without the rest of its verb. If it is interrupted, other verbs take it back.
	Prelude bool `json:"prelude,omitempty"`

	withinPlan bool // The change is a step of a plan that the operator has already confirmed.
}

// Services selects files of the services.
type Services string

// These are the values of Services.
const (
	NewServices Services = ""
	NoServices  Services = "none"
	allServices Services = "all"
)

// Change is a checked change that has not been carried out yet.
type Change struct {
	s *run.Session
	*survey
	*record

	conf     *config.Config
	scan     *host.Scan                // These are the local files of the services. It is nil if they do not matter.
	services map[string]*host.Services // by peer
	saving   saving
	tests    []serviceTest
	effects  []string
	settings map[string]mirrorSettings // See settingsOf.

	offered  map[string]host.Content // These files of the services are in the checkout.
	taken    map[string]string       // By path, the operator has chosen this node's version.
	disputes []dispute               // These are between the checkout and a node.
	diffs    []fileDiff              // These are of the files of the services.

	keysByHand bool // hb has no login on the witness.
}

// Current returns the files that are in effect, for a verb to edit. It first offers to finish an interrupted change, and it
// refuses if the operator has made edits that are not applied. The result includes drbdd.cf; each node keeps the settings
// of that file in which it differs from the local node. To leave a node out, add it to the session's Without.
func Current(ctx context.Context, s *run.Session) (files.Set, error) {
	return CurrentUnless(ctx, s, never)
}

// CurrentUnless is Current, but takes an interrupted change back if the verb would only reverse it.
func CurrentUnless(ctx context.Context, s *run.Session, reverses func(old, next files.Set) bool) (files.Set, error) {
	_, m, err := finished(ctx, s, reverses)
	return m.next[s.Local], err
}

func never(_, _ files.Set) bool { return false }

// finished is settled after an interrupted change has been finished or taken back.
func finished(ctx context.Context, s *run.Session, reverses func(old, next files.Set) bool) (*survey, merged, error) {
	v, m, err := settled(ctx, s)
	if err == nil && v.history.last().unfinished() {
		if r := v.history.last(); r.Phase == pending && r.Undoes == "" && r.Options.Inverse == "" && reverses(r.old[s.Local], r.next[s.Local]) {
			r.Phase = restoring
		}
		if err := resume(ctx, s, v); err != nil {
			return nil, merged{}, err
		}
		return settled(ctx, s)
	}
	return v, m, err
}

// settled fails if there are edits that the operator has not applied. An edit of comments is carried along.
func settled(ctx context.Context, s *run.Session) (*survey, merged, error) {
	v, err := examine(ctx, s)
	if err != nil {
		return nil, merged{}, err
	}
	m := v.merge()
	if len(m.conflicts) > 0 {
		return nil, m, refuseDisputes([]dispute{m.conflicts[0].dispute(s.Dir)})
	}
	for _, n := range v.nodes {
		for name, old := range m.old[n.name] {
			if text, edited := v.wanted(n, name); edited && name != drbddCF && len(samefiles.Changes(name, old, text)) > 0 {
				return nil, m, notInEffect(name, n)
			}
		}
	}
	if v.editsDrbdd() && !v.history.last().changes(drbddCF) { // No reload applies that edit, so it can wait for hb apply.
		for _, n := range v.nodes {
			text := m.old[n.name][drbddCF]
			if n.Drbdd == nil { // It may well be in effect.
				text = n.disk[drbddCF]
			}
			n.setAside = n.disk[drbddCF] != text
			n.disk[drbddCF], m.old[n.name][drbddCF], m.next[n.name][drbddCF] = text, text, text
		}
	}
	return v, m, nil
}

func notInEffect(name string, n *node) error {
	return fmt.Errorf(`%s on %s has an edit that is not in effect; first apply it with "hb apply", or discard it with "hb undo"`, name, n.name)
}

// Prepare checks new files on all nodes and changes nothing. set is an edited result of Current.
func Prepare(ctx context.Context, s *run.Session, set files.Set, o Options) (*Change, error) {
	v, m, err := settled(ctx, s)
	if err != nil {
		return nil, err
	}
	return prepare(ctx, s, v, m, set, o)
}

func prepare(ctx context.Context, s *run.Session, v *survey, m merged, set files.Set, o Options) (*Change, error) {
	if err := v.edit(&m, s.Local, set); err != nil {
		return nil, err
	}
	c := newChange(s, v, m, o)
	return c, c.check(ctx)
}

// edit gives the local node the files of set, and makes the same edit on the peers.
func (v *survey) edit(m *merged, local string, set files.Set) error {
	current := maps.Clone(m.next[local])
	for _, name := range changedNames(current, set) {
		if _, has := set[name]; name == drbddCF && !has {
			continue
		}
		if v.perNode(name) && name != drbddCF {
			return fmt.Errorf("haext.cf lists %s under per_node, so hb cannot edit it; edit it on each node, and run \"hb apply\"", name)
		}
		for _, n := range v.nodes {
			if name == drbddCF && n.setAside {
				return notInEffect(name, n)
			}
			own := m.next[n.name][name]
			m.next[n.name][name] = adapt(name, version{current[name], set[name], v.nodes[0].devices}, version{own, own, n.devices})
		}
		m.next[local][name] = set[name]
	}
	return nil
}

// Propose shows, confirms and carries out an edit of the result of Current, as hb apply would.
func Propose(ctx context.Context, s *run.Session, set files.Set) error {
	c, err := Prepare(ctx, s, set, Options{Services: allServices})
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if disputes := c.changedOnPeers(); len(disputes) > 0 {
		return refuseDisputes(disputes)
	}
	c.Show()
	return s.Do(ctx, c.Steps())
}

// Apply prepares and carries out a change within a step of a longer plan. It does nothing if the files are in effect.
func Apply(ctx context.Context, s *run.Session, files files.Set, o Options) error {
	o.withinPlan = true
	c, err := Prepare(ctx, s, files, o)
	if err != nil {
		return err
	}
	return c.perform(ctx)
}

// Edit is Current, edit and Apply. It examines the nodes only once, so it suits a step during an outage.
func Edit(ctx context.Context, s *run.Session, edit func(current files.Set) (files.Set, error), o Options) error {
	v, m, err := finished(ctx, s, never)
	if err != nil {
		return err
	}
	next, err := edit(maps.Clone(m.next[s.Local]))
	if err != nil {
		return err
	}
	o.withinPlan = true
	c, err := prepare(ctx, s, v, m, next, o)
	if err != nil {
		return err
	}
	return c.perform(ctx)
}

func (c *Change) perform(ctx context.Context) error {
	for _, step := range c.Steps() {
		c.s.Printf("    - %s", step.Text)
		if err := step.Run(ctx); err != nil {
			return err
		}
	}
	return nil
}

func newChange(s *run.Session, v *survey, m merged, o Options) *Change {
	o.Source = s.Local
	r := &record{Version: 1, ID: v.history.nextID(), Title: s.Title, Time: time.Now().Round(time.Second), Phase: pending, Options: o, Further: true,
		old: m.old, next: m.next, found: map[string]files.Set{}}
	for _, n := range v.nodes {
		r.found[n.name] = files.Set{}
		for _, name := range changedNames(n.disk, m.next[n.name]) {
			if n.disk[name] != m.old[n.name][name] {
				r.found[n.name][name] = n.disk[name]
			}
		}
		r.Known = append(r.Known, problemKeys(n.view)...)
		if v.behind(n) {
			r.Away = append(r.Away, n.name)
		}
	}
	if last := v.history.last(); last.unfinished() {
		if len(v.nodes) >= len(last.next) { // Otherwise the loss of a node has caused the present problems.
			r.Known = nil
		}
		r.Known, r.Rebinds, r.Bound = append(r.Known, last.Known...), last.Rebinds, last.Bound
	}
	return &Change{s: s, survey: v, record: r}
}

// resume finishes the last change.
func resume(ctx context.Context, s *run.Session, v *survey) error {
	c := &Change{s: s, survey: v, record: v.history.last()}
	outcome := "finished first"
	if c.Phase == restoring {
		outcome = "taken back"
	}
	s.Printf("%q was interrupted, and is %s. It began on %s at %s.", c.Title, outcome, c.Options.Source, c.Time.Local().Format(time.DateTime))
	c.nodes = slices.DeleteFunc(c.nodes, func(n *node) bool { return c.next[n.name] == nil })
	if c.next[s.Local] == nil {
		return fmt.Errorf("%s did not take part in that change; run the command on %s", s.Local, c.Options.Source)
	}
	if err := c.refuseMaintenance(); err != nil {
		return err
	}
	if c.Phase == restoring {
		return s.Do(ctx, []run.Step{{Text: "Restore the previous files.", Run: c.restore}})
	}
	if err := c.load(ctx); err != nil {
		return err
	}
	c.Show()
	return s.Do(ctx, c.Steps())
}

// Show prints the differences and their effect.
func (c *Change) Show() {
	type difference struct{ name, lines string }
	var order []difference
	nodes := map[difference][]string{}
	add := func(d difference, node string) {
		if nodes[d] = append(nodes[d], node); len(nodes[d]) == 1 {
			order = append(order, d)
		}
	}
	for _, n := range c.nodes {
		old, next := maps.Clone(c.old[n.name]), c.next[n.name]
		if len(c.found[n.name]) > 0 && old != nil {
			maps.Copy(old, c.found[n.name])
		}
		for _, name := range changedNames(old, next) {
			add(difference{shown(c.s.Dir, []string{name})[0], describe(name, old[name], next[name])}, n.name)
		}
	}
	for _, d := range c.diffs {
		add(difference{d.file, d.lines}, d.node)
	}
	for _, d := range order {
		showDiff(c.s, d.name, nodes[d], d.lines)
	}
	for _, text := range c.effects {
		c.s.Printf("%s", text)
	}
}

// Show prints how a verb is going to edit the files, if they cannot be checked before its first steps have run.
func Show(s *run.Session, old, next files.Set) {
	for _, name := range changedNames(old, next) {
		showDiff(s, name, nil, describe(name, old[name], next[name]))
	}
}

func showDiff(s *run.Session, file string, nodes []string, lines string) {
	d, title := run.FileDiff{File: file, Nodes: nodes}, file
	for line := range strings.Lines(lines) {
		d.Lines = append(d.Lines, strings.TrimSpace(line))
	}
	if len(nodes) > 0 {
		title += " on " + List(nodes)
	}
	s.Record.NoteDiff(d)
	s.Printf("%s:\n%s", title, strings.TrimRight(lines, "\n"))
}

// List returns names as they stand in a sentence.
func List(names []string) string {
	if names = slices.Sorted(slices.Values(names)); len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
