package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/internal/wording"
)

// concerns reports whether a node has to write or load anything.
func (c *Change) concerns(n *node) bool {
	adjust, _ := c.mirrors(n, c.old[n.name], c.next[n.name])
	return len(changedNames(c.old[n.name], c.next[n.name])) > 0 || len(changedNames(n.disk, c.next[n.name])) > 0 || len(adjust) > 0 || c.reloads(n) ||
		n.unguarded || slices.Contains(c.Drbdd, n.name)
}

// reloads also covers a file that the daemon reports as changed, and a changed parameter file.
func (c *Change) reloads(n *node) bool {
	next := c.next[n.name]
	names := append(changedNames(c.old[n.name], next), changedNames(n.disk, next)...)
	if n.Loaded != nil { // It lacks the files with secrets, which the daemon reads for each use.
		names = append(names, slices.DeleteFunc(changedNames(n.Loaded, next), config.IsSecretFile)...)
	}
	return n.view != nil && (len(c.ServiceFiles) > 0 || slices.ContainsFunc(names, func(name string) bool { return !files.IsDRBD(name) }) ||
		slices.ContainsFunc(n.view.Health.Problems, func(p cluster.Problem) bool { return p.Kind == "reload_needed" && p.Node == n.name }))
}

// mirrors returns the DRBD resources that a node must adjust, and those that it must take down. It leaves the others alone,
// because drbdadm adjust would also attach a disk or connect a peer that was taken away on purpose.
func (c *Change) mirrors(n *node, from, to files.Set) (adjust, down []string) {
	found := slices.ContainsFunc(files.Names(c.found[n.name]), readByDrbdadm)
	if c.Options.NoAdjust || !found && len(n.Unadjusted) == 0 && !slices.ContainsFunc(changedNames(from, to), readByDrbdadm) {
		return nil, nil
	}
	old, _ := c.settingsOf(from, n)
	next, err := c.settingsOf(to, n)
	if err != nil {
		return nil, nil
	}
	for _, name := range files.Names(old, next) {
		differs := old[name] != next[name] || slices.Contains(n.Unadjusted, name) && c.Options.Services == allServices || found && len(n.Unadjusted) == 0
		switch {
		case next[name] == "":
			down = append(down, name)
		case differs && (slices.Contains(n.Up, name) || old[name] == "" && n.view != nil):
			adjust = append(adjust, name)
		}
	}
	return adjust, down
}

type mirrorSettings struct {
	byResource map[string]string
	err        error
}

// settingsOf parses each version of DRBD's files once.
func (c *Change) settingsOf(set files.Set, n *node) (map[string]string, error) {
	key := n.name
	for _, name := range files.Names(set) {
		if readByDrbdadm(name) {
			key += "\x00" + name + "\x00" + set[name]
		}
	}
	if c.settings == nil {
		c.settings = map[string]mirrorSettings{}
	}
	s, parsed := c.settings[key]
	if !parsed {
		s.byResource, s.err = set.MirrorSettings(c.s.Env(), n.name)
		c.settings[key] = s
	}
	return s.byResource, s.err
}

// witness returns the witness if it needs new keys.
func (c *Change) witness() string {
	witness := c.conf.Ext.Quorum.Witness
	if c.conf.Ext.Quorum.HasBucket() || equivalent(config.AuthkeysName, c.old[c.s.Local][config.AuthkeysName], c.next[c.s.Local][config.AuthkeysName]) || slices.Contains(c.s.Without, witness) {
		return ""
	}
	return witness
}

// WitnessKeys returns the path of a cluster's authkeys on its witness.
func WitnessKeys(c *config.Config) string {
	return path.Join(config.HADir, "witness", c.HA.Cluster, config.AuthkeysName)
}

// Steps returns the steps of the change, or none if it is in effect. A step that fails restores the old files.
func (c *Change) Steps() []run.Step {
	if !slices.ContainsFunc(c.nodes, c.concerns) && len(c.services)+len(c.servicePaths()) == 0 && !c.history.last().unfinished() {
		return nil
	}
	var steps []run.Step
	for _, n := range c.nodes {
		if c.services[n.name] != nil {
			steps = append(steps, run.Step{Text: "Copy the files of the services to " + n.name + ".", Run: func(ctx context.Context) error { return c.copyServices(ctx, n) }})
		}
	}
	if paths := c.undonePaths(); c.Undoes != "" && len(paths) > 0 {
		steps = append(steps, run.Step{Text: "Take back the changes of " + wording.OneLine(List(paths)) + ".", Run: c.undoServices})
	}
	steps = slices.Concat(steps, c.writeAndTest(), c.transition(c.old, c.next))
	if c.resumesByItself() {
		steps[0] = steps[0].After(c.armResume)
	}
	for i, step := range steps {
		steps[i].Run = func(ctx context.Context) error {
			if err := step.Run(ctx); err != nil {
				return c.fail(ctx, err)
			} else if i < len(steps)-1 {
				return nil
			}
			if c.Options.Services == allServices || c.Undoes != "" || c.scan != nil && !c.saving.pending && len(c.editedHere()) == 0 {
				Remember(ctx, c.s, c.conf, c.scan)
			}
			c.noteChanged(ctx)
			return c.end(ctx, applied)
		}
	}
	return slices.Concat([]run.Step{{Text: "Save the old and the new files on each node.", Run: c.store}}, steps)
}

// noteChanged gives the timeline the paths of the change.
func (c *Change) noteChanged(ctx context.Context) {
	var names []string
	for _, n := range c.nodes {
		names = append(names, changedNames(c.old[n.name], c.next[n.name])...)
	}
	var paths []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		paths = append(paths, files.Path(c.s.Dir, name))
	}
	c.s.NoteChanged(ctx, append(paths, c.ServiceFiles...))
}

// transition returns the steps from one set of files to another. Each step can be repeated.
func (c *Change) transition(from, to map[string]files.Set) (steps []run.Step) {
	nodes := slices.Clone(c.nodes)
	slices.SortStableFunc(nodes, func(a, b *node) int { return GroupsOn(a.view, a.name) - GroupsOn(b.view, b.name) })
	if witness := c.witness(); witness != "" && c.keysByHand {
		steps = append(steps, run.Step{Text: "If the witness " + witness + " needs new keys, wait until you have copied the file.", Run: func(ctx context.Context) error {
			return c.s.CarryKeys(ctx, c.conf, from[c.s.Local][config.AuthkeysName], to[c.s.Local][config.AuthkeysName])
		}})
	} else if witness != "" {
		steps = append(steps, run.Step{Text: "Give the witness " + witness + " its new keys.", Run: func(ctx context.Context) error {
			text, err := c.s.WitnessFile(ctx, to[c.s.Local][config.AuthkeysName])
			if err != nil {
				return err
			}
			return c.s.On(witness).WritePrivate(ctx, WitnessKeys(c.conf), text)
		}})
	}
	var restarts, adjusts, reloads, downs []run.Step
	for _, n := range nodes {
		old, next, on := from[n.name], to[n.name], c.s.On(n.name)
		add := func(list *[]run.Step, text string, step func(context.Context) error) {
			*list = append(*list, run.Step{Text: text, Run: step})
		}
		if names := changedNames(n.disk, next); len(names) > 0 {
			add(&steps, "Write "+List(shown(c.s.Dir, names))+" on "+n.name+".", func(ctx context.Context) error {
				return onNode(n.name, on.WriteConfig(ctx, n.disk, next))
			})
		}
		if c.Phase == pending && !c.Options.KeepWarnings && len(fenceLines(next)) > 0 && changesFencing(old, next) {
			add(&steps, "Test the fence devices from "+n.name+".", func(ctx context.Context) error { return c.testFenceDevices(ctx, n) })
		}
		if slices.Contains(c.Drbdd, n.name) {
			add(&restarts, "Restart drbdd on "+n.name+", during which its I/O waits.", func(ctx context.Context) error { return c.restartDrbdd(ctx, n, next) })
		}
		adjust, down := c.mirrors(n, old, next)
		for _, r := range adjust {
			add(&adjusts, "Adjust the mirror "+r+" on "+n.name+".", func(ctx context.Context) error {
				if err := c.checkDRBD(ctx, n, next, []string{r}); err != nil {
					return err
				}
				return on.AdjustMirror(ctx, host.Mirror{Name: r})
			})
		}
		for _, r := range down { // A resource that something still uses stays up.
			add(&downs, "Take the mirror "+r+" down on "+n.name+".", func(ctx context.Context) error { return on.TakeDownMirror(ctx, r) })
		}
		if n.unguarded || old[config.HaresourcesName] != next[config.HaresourcesName] && next[next.DRBDMain()] != "" {
			add(&steps, "Keep the services on "+n.name+" from starting without their mirrors.", func(ctx context.Context) error { return on.Guard(ctx, c.guards(next)) })
		}
		if c.reloads(n) {
			add(&reloads, "Reload heartbeat on "+n.name+".", on.Reload)
		}
	}
	if len(downs) > 0 { // The status reports a mirror that is up but no longer in the files.
		c.Options.Expected = append(c.Options.Expected, kindAdjustNeeded)
	}
	verify := run.Step{Text: "Wait until the status shows no new problem.", Run: c.verify}
	return slices.Concat(steps, restarts, adjusts, c.withRebinds(reloads, verify, from, to), downs)
}

func changesFencing(old, next files.Set) bool {
	return !samefiles.SameSlot(config.HACfName, old[config.HACfName], next[config.HACfName], samefiles.Stonith) ||
		slices.ContainsFunc(changedNames(old, next), func(name string) bool { return config.IsSecretFile(name) && !files.IsDRBD(name) })
}

// shown returns the names of files for the operator.
func shown(dir string, names []string) (list []string) {
	for _, name := range names {
		if file := files.Path(dir, name); !strings.HasSuffix(file, name) {
			name = file
		}
		list = append(list, name)
	}
	return list
}

// onNode adds the node to a refusal, which does not name it.
func onNode(node string, err error) error {
	if err == nil || strings.HasPrefix(err.Error(), node+": ") {
		return err
	}
	return fmt.Errorf("%s: %w", node, err)
}

// fenceLines returns the numbers of the stonith_host lines.
func fenceLines(set files.Set) (numbers []int) {
	for i, line := range strings.Split(set[config.HACfName], "\n") {
		if len(samefiles.SlotLines(config.HACfName, line, samefiles.Stonith)) > 0 {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}

// testFenceDevices fails for the findings that are about a device's line, or about all of ha.cf.
func (c *Change) testFenceDevices(ctx context.Context, n *node) error {
	found, err := c.s.On(n.name).Check(ctx, c.s.Reached())
	for _, f := range found.Failures() {
		file, position, _ := strings.Cut(path.Base(f.Place), ":")
		line, _ := strconv.Atoi(strings.Split(position, ":")[0])
		if file == config.HACfName && (line == 0 || slices.Contains(fenceLines(c.next[n.name]), line)) {
			err = errors.Join(err, fmt.Errorf("%s: %s", n.name, f))
		}
	}
	return err
}

// GroupsOn returns the number of groups that a node runs. v may be nil.
func GroupsOn(v *cluster.View, node string) (count int) {
	for _, g := range cmp.Or(v, &cluster.View{}).Groups {
		if g.Owner == node && g.State != "stopped" {
			count++
		}
	}
	return count
}

func (c *Change) guards(set files.Set) []storage.Guard {
	conf, err := set.Config(c.s.Env())
	mirrors, drbdErr := set.DRBD(c.s.Env(), c.s.Local)
	if err != nil || drbdErr != nil {
		return nil
	}
	return storage.Guards(conf, mirrors, c.s.Here.Locate)
}

// onAll continues after a failure, and returns the first one.
func (c *Change) onAll(request func(host.Host) error) (first error) {
	for _, n := range c.nodes {
		first = cmp.Or(first, request(c.s.On(n.name)))
	}
	return first
}

func (c *Change) store(ctx context.Context) error {
	texts, err := c.saveServices(ctx)
	if err != nil {
		return err
	}
	maps.Copy(texts, c.texts())
	err = c.onAll(func(h host.Host) error { return h.StoreChange(ctx, c.ID, texts, historySize) })
	if err != nil && c.history.find(c.ID) == nil {
		_ = c.onAll(func(h host.Host) error { return h.DropChange(ctx, c.ID) })
		return fmt.Errorf("nothing was changed, because the files cannot be saved in %s: %w", host.HistoryDir, err)
	}
	return err
}

func (c *Change) advance(ctx context.Context, p phase) error {
	c.Phase = p
	return c.onAll(func(h host.Host) error { return h.AdvanceChange(ctx, c.ID, phaseFile(p)) })
}

// resumesByItself reports whether a failover could fail while the change is half done. The files of a service are then not
// yet verified, or they name a virtual IP that the cluster does not have yet.
func (r *record) resumesByItself() bool {
	return r.Rebinds || r.Options.Services == allServices && len(r.servicePaths()) > 0
}

func (c *Change) armResume(ctx context.Context) error {
	return c.onAll(func(h host.Host) error { return h.ArmResume(ctx, []string{"apply", "--resume", "-y"}) })
}

// end records the last phase.
func (c *Change) end(ctx context.Context, p phase) error {
	if c.resumesByItself() {
		if err := c.onAll(func(h host.Host) error { return h.DisarmResume(ctx) }); err != nil {
			return err
		}
	}
	return c.advance(ctx, p)
}

func (c *Change) fail(ctx context.Context, cause error) error {
	if ctx.Err() != nil {
		return cause
	}
	for _, n := range c.nodes[1:] {
		if c.s.On(n.name).Ping(ctx) != nil { // That says nothing about the files.
			return run.HalfDone(fmt.Errorf("%w\nThe change is half done, because %s was lost. %s", cause, n.name, c.adviceWithout(n.name)))
		}
	}
	c.s.Printf("The change has failed, so the previous files are restored.")
	if err := c.restore(ctx); err != nil {
		return run.HalfDone(fmt.Errorf("%w\nThe previous state is not fully restored: %w\nSee \"hb status\". When the cause is fixed, repeat the command", cause, err))
	}
	return fmt.Errorf("%w%s\nThe previous files are in effect again. The rejected ones are in %s%s", cause, c.moves(ctx), c.rejected(), c.unrestored())
}

// adviceWithout names only what works while a node is down. A verb that does more than edit files may need all nodes.
func (c *Change) adviceWithout(node string) string {
	switch {
	case c.Options.Inverse != "":
		return "Repeat the command to finish it"
	case c.Options.Prelude:
		return `Repeat the command when that node is back, or give it up with "hb undo --without=` + node + `"`
	}
	return `Repeat the command to finish it, or run "hb undo"; add --without=` + node + " while that node is down"
}

// moves has a line for each group that has failed over during the change. A rollback does not stop it again to move it back.
func (c *Change) moves(ctx context.Context) (lines string) {
	n := c.nodes[0]
	now, _ := c.s.View(ctx, n.name)
	for _, was := range cmp.Or(n.view, &cluster.View{}).Groups {
		for _, g := range now.Groups {
			if g.Label() == was.Label() && g.State == "running" && was.State == "running" && g.Owner != was.Owner {
				lines += fmt.Sprintf("\nGroup %s has failed over to %s; \"hb move %[1]s %[3]s\" moves it back.", g.Label(), g.Owner, was.Owner)
			}
		}
	}
	return lines
}

// rejected names the directories of the record that have the local node's rejected files.
func (c *Change) rejected() string {
	dir := c.dir() + "/new/" + c.s.Local
	dirs := []string{dir}
	if slices.ContainsFunc(changedNames(c.old[c.s.Local], c.next[c.s.Local]), files.IsFurther) {
		dirs = append(dirs, dir+moreSuffix)
	}
	if len(c.Saved[c.s.Local]) > 0 {
		dirs = append(dirs, dir+servicesSuffix)
	}
	return List(dirs)
}

// restore does as much as it can. A node that it cannot reach is restored by the next verb.
func (c *Change) restore(ctx context.Context) (first error) {
	_ = c.advance(ctx, restoring)
	c.nodes = slices.DeleteFunc(c.nodes, func(n *node) bool {
		err := c.reread(ctx, n)
		first = cmp.Or(first, err)
		return err != nil
	})
	if len(c.nodes) == 0 {
		return first
	}
	if c.conf == nil {
		c.Options.Services = NoServices
		if err := c.load(ctx); err != nil {
			return err
		}
	}
	var unhealthy error
	for _, step := range append(c.restoreServices(), c.transition(c.next, c.old)...) {
		c.s.Printf("    - %s", step.Text)
		if err := step.Run(ctx); errors.Is(err, errNewProblem) {
			unhealthy = err
		} else {
			first = cmp.Or(first, err)
		}
	}
	if first != nil {
		return first
	}
	return cmp.Or(c.end(ctx, failed), unhealthy)
}

// reread updates n.disk before a rollback, and saves what the operator has edited meanwhile.
func (c *Change) reread(ctx context.Context, n *node) error {
	before, old, next := n.disk, c.old[n.name], c.next[n.name]
	if err := n.read(ctx, c.s, next); err != nil {
		return err
	}
	if old[drbddCF] == next[drbddCF] {
		n.disk[drbddCF] = old[drbddCF]
	}
	for _, name := range changedNames(n.disk, before) {
		if n.disk[name] == next[name] {
			continue
		}
		file := storedName(c.dir()+"/old/"+n.name+foundSuffix, name)
		if err := c.s.On(n.name).WritePrivate(ctx, file, n.disk[name]); err != nil {
			return err
		}
		c.s.Printf("    The latest edit of %s is in %s on %s.", name, strings.TrimSuffix(file, "/"+name), n.name)
	}
	return nil
}
