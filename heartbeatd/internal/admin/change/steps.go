package change

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/internal/wording"
)

// concerns reports whether a node has to write or load anything.
func (c *Change) concerns(n *node) bool {
	adjust, _ := c.mirrors(n, c.old[n.name], c.next[n.name])
	return len(changedNames(c.old[n.name], c.next[n.name])) > 0 || len(changedNames(n.disk, c.next[n.name])) > 0 || len(adjust) > 0 || c.reloads(n) || n.unguarded
}

// reloads also covers a file that the daemon reports as changed, and a changed parameter file.
func (c *Change) reloads(n *node) bool {
	next := c.next[n.name]
	names := append(changedNames(c.old[n.name], next), changedNames(n.disk, next)...)
	if n.loaded != nil {
		names = append(names, changedNames(n.loaded, next)...)
	}
	return n.view != nil && (len(c.ServiceFiles) > 0 || slices.ContainsFunc(names, func(name string) bool { return !files.IsDRBD(name) }) ||
		slices.ContainsFunc(n.view.Health.Problems, func(p cluster.Problem) bool { return p.Kind == "reload_needed" && p.Node == n.name }))
}

// mirrors returns the DRBD resources that a node must adjust, and those that it must take down. It leaves the others alone,
// because drbdadm adjust would also attach a disk or connect a peer that was taken away on purpose.
func (c *Change) mirrors(n *node, from, to files.Set) (adjust, down []string) {
	old, _ := mirrorSettings(from, c.s.Env(), n.name)
	next, err := mirrorSettings(to, c.s.Env(), n.name)
	if err != nil || c.Options.NoAdjust {
		return nil, nil
	}
	for _, name := range files.Names(old, next) {
		differs := old[name] != next[name] || slices.Contains(n.unadjusted, name) && c.Options.Services == allServices ||
			slices.ContainsFunc(files.Names(c.found[n.name]), files.IsDRBD) && len(n.unadjusted) == 0
		switch {
		case next[name] == "":
			down = append(down, name)
		case differs && (slices.Contains(n.up, name) || old[name] == "" && n.view != nil):
			adjust = append(adjust, name)
		}
	}
	return adjust, down
}

// witness returns the witness if it needs new keys.
func (c *Change) witness() string {
	host := c.conf.Ext.Quorum.Witness
	if c.conf.Ext.Quorum.HasBucket() || equivalent(config.AuthkeysName, c.old[c.s.Local][config.AuthkeysName], c.next[c.s.Local][config.AuthkeysName]) || slices.Contains(c.s.Without, host) {
		return ""
	}
	return host
}

// WitnessKeys returns the path of a cluster's authkeys on its witness.
func WitnessKeys(c *config.Config) string {
	return path.Join(config.HADir, "witness", c.HA.Cluster, config.AuthkeysName)
}

// Steps returns the steps of the change, or none if it is in effect. A step that fails restores the old files.
func (c *Change) Steps() []run.Step {
	if !slices.ContainsFunc(c.nodes, c.concerns) && len(c.services)+len(c.ServiceFiles) == 0 && !c.history.last().unfinished() {
		return nil
	}
	var steps []run.Step
	for _, n := range c.nodes {
		if c.services[n.name] != nil {
			steps = append(steps, run.Step{Text: "Copy the files of the services to " + n.name + ".", Run: func(ctx context.Context) error { return c.copyServices(ctx, n) }})
		}
	}
	if c.Undoes != "" && len(c.ServiceFiles) > 0 {
		steps = append(steps, run.Step{Text: "Take back the changes of " + wording.OneLine(List(c.ServiceFiles)) + ".", Run: c.undoServices})
	}
	steps = append(steps, c.transition(c.old, c.next)...)
	for i, step := range steps {
		steps[i].Run = func(ctx context.Context) error {
			if err := step.Run(ctx); err != nil {
				return c.fail(ctx, err)
			} else if i < len(steps)-1 {
				return nil
			}
			return c.advance(ctx, applied)
		}
	}
	return slices.Concat([]run.Step{{Text: "Save the old and the new files on each node.", Run: c.store}}, steps)
}

// transition returns the steps from one set of files to another. Each step can be repeated.
func (c *Change) transition(from, to map[string]files.Set) (steps []run.Step) {
	nodes := slices.Clone(c.nodes)
	slices.SortStableFunc(nodes, func(a, b *node) int { return GroupsOn(a.view, a.name) - GroupsOn(b.view, b.name) })
	if host := c.witness(); host != "" {
		steps = append(steps, c.s.Script("Copy authkeys to the witness "+host+".", host, run.WriteFile(WitnessKeys(c.conf), to[c.s.Local][config.AuthkeysName])))
	}
	var adjusts, reloads, downs []run.Step
	for _, n := range nodes {
		old, next := from[n.name], to[n.name]
		if names := changedNames(n.disk, next); len(names) > 0 {
			steps = append(steps, run.Step{Text: "Write " + List(names) + " on " + n.name + ".", Run: func(ctx context.Context) error { return c.write(ctx, n, next) }})
		}
		if fences := next.Find(config.HACfName, "stonith_host"); c.Phase == pending && !c.Options.KeepWarnings && len(fences) > 0 &&
			!reflect.DeepEqual(fences, old.Find(config.HACfName, "stonith_host")) {
			test := "if HA_RUNNING_NODES=" + remote.Quote(strings.Join(c.s.Reached(), " ")) + " hb_check --fence | grep '^FAIL.*fence'; then exit 1; fi"
			steps = append(steps, c.s.Script("Test the fence devices from "+n.name+".", n.name, test))
		}
		adjust, down := c.mirrors(n, old, next)
		for _, r := range adjust {
			adjusts = append(adjusts, c.s.Script("Adjust the mirror "+r+" on "+n.name+".", n.name, "conf= r="+remote.Quote(r)+"\n"+keepsDisk+`timeout 300 drbdadm adjust "$r"`))
		}
		for _, r := range down { // A resource that something still uses stays up.
			downs = append(downs, c.s.Script("Take the mirror "+r+" down on "+n.name+".", n.name, "r="+remote.Quote(r)+`
! drbdsetup status "$r" >/dev/null 2>&1 || timeout 300 drbdsetup down "$r"`))
		}
		if n.unguarded || old[config.HaresourcesName] != next[config.HaresourcesName] && next[next.DRBDMain()] != "" {
			steps = append(steps, run.Step{Text: "Keep the services on " + n.name + " from starting without their mirrors.", Run: func(ctx context.Context) error {
				return c.s.On(n.name).Guard(ctx, c.guards(next))
			}})
		}
		if c.reloads(n) {
			reloads = append(reloads, c.s.Script("Reload heartbeat on "+n.name+".", n.name, reloadScript))
		}
	}
	if len(downs) > 0 { // The status reports a mirror that is up but no longer in the files.
		c.Options.Expected = append(c.Options.Expected, kindAdjustNeeded)
	}
	return slices.Concat(steps, adjusts, reloads, []run.Step{{Text: "Wait until the status shows no new problem.", Run: c.verify}}, downs)
}

const reloadScript = `said=$(timeout 300 heartbeatd heartbeat -r 2>&1) || { printf '%s\n' "${said:-heartbeat does not answer}" | grep -v 'info: '; exit 1; }`

// GroupsOn returns the number of groups that a node runs. v may be nil.
func GroupsOn(v *cluster.View, node string) (count int) {
	for _, g := range cmp.Or(v, &cluster.View{}).Groups {
		if g.Owner == node && g.State != "stopped" {
			count++
		}
	}
	return count
}

func (c *Change) guards(files files.Set) []storage.Guard {
	conf, err := files.Config(c.s.Env())
	mirrors, drbdErr := files.DRBD(c.s.Env(), c.s.Local)
	if err != nil || drbdErr != nil {
		return nil
	}
	return storage.Guards(conf, mirrors, c.s.Here.Locate)
}

// writeFunctions keep the owner and mode of a file, and follow a link to it.
const writeFunctions = `umask 077
locate() { file=$(readlink -m "$1"); new=${file%/*}/.hb-new-${file##*/}; }
unchanged() { # PATH SUM
	[ "$(cat "$1" 2>/dev/null | sha256sum)" = "$2  -" ] || { echo "$1 was edited while hb was running"; exit 1; }
}
prepare() { # PATH MODE MASK
	locate "$1"
	mkdir -p -m 755 "${file%/*}"
	rm -f "$new"
	if [ -e "$file" ]; then cp -a --attributes-only "$file" "$new"; else install -m "$2" /dev/null "$new"; fi
	chmod "$3" "$new"
	cat >"$new" 2>/dev/null && sync "$new" || { rm -f "$new"; echo "$file cannot be written; is the file system full?"; exit 1; }
}
`

// write replaces the files of a node only when all new ones are on its disk.
func (c *Change) write(ctx context.Context, n *node, next files.Set) error {
	var check, prepare, replace string
	for _, name := range changedNames(n.disk, next) {
		file, modes := remote.Quote(files.Path(c.s.Dir, name)), "644 u+r"
		if name == config.AuthkeysName {
			modes = "600 go="
		} else if config.HasSecrets(name, next[name]) {
			modes = "600 o="
		}
		check += fmt.Sprintf("unchanged %s %x\n", file, sha256.Sum256([]byte(n.disk[name])))
		if next[name] == "" && name != config.HaresourcesName {
			replace += "rm -f " + file + "\n"
			continue
		}
		prepare += fmt.Sprintf("{\n%s\n} | prepare %s %s\n", remote.Print([]byte(next[name])), file, modes)
		replace += "locate " + file + `; mv -f "$new" "$file"` + "\n"
	}
	_, err := c.s.Change(ctx, n.name, writeFunctions+prepare+check+replace+run.Command("sync", "-f", c.s.Dir))
	return err
}

// onAll continues after a failure, and returns the first one.
func (c *Change) onAll(ctx context.Context, script string) (first error) {
	for _, n := range c.nodes {
		_, err := c.s.Change(ctx, n.name, script)
		first = cmp.Or(first, err)
	}
	return first
}

func (c *Change) store(ctx context.Context) error {
	more, err := c.saveServices(ctx)
	if err != nil {
		return err
	}
	if err = c.onAll(ctx, c.storeScript(more)); err != nil && c.history.find(c.ID) == nil {
		_ = c.onAll(ctx, run.Command("rm", "-rf", c.dir(), historyDir+"/.new"))
		return fmt.Errorf("nothing was changed, because the files cannot be saved in %s: %w", historyDir, err)
	}
	return err
}

func (c *Change) advance(ctx context.Context, p phase) error {
	c.Phase = p
	return c.onAll(ctx, c.phaseScript())
}

func (c *Change) fail(ctx context.Context, cause error) error {
	if ctx.Err() != nil {
		return cause
	}
	for _, n := range c.nodes[1:] {
		if _, lost := c.s.Run(ctx, n.name, ":"); lost != nil { // That says nothing about the files.
			return run.HalfDone(fmt.Errorf("%w\nThe change is half done, because %s was lost. Repeat the command to finish it, or run \"hb undo\"; add --without=%[2]s while that node is down", cause, n.name))
		}
	}
	c.s.Printf("The change has failed, so the previous files are restored.")
	if err := c.restore(ctx); err != nil {
		return run.HalfDone(fmt.Errorf("%w\nThe previous state is not fully restored: %w\nSee \"hb status\". When the cause is fixed, repeat the command", cause, err))
	}
	return fmt.Errorf("%w\nThe previous files are in effect again. The rejected ones are in %s/new/%s", cause, c.dir(), c.s.Local)
}

// restore does as much as it can. A node that it cannot reach is restored by the next verb.
func (c *Change) restore(ctx context.Context) (first error) {
	_ = c.advance(ctx, restoring)
	c.nodes = slices.DeleteFunc(c.nodes, func(n *node) bool {
		disk, err := readFiles(ctx, c.s, n.name)
		for _, name := range changedNames(disk, n.disk) {
			if err == nil && disk[name] != c.next[n.name][name] { // The operator has edited it meanwhile.
				_, err = c.s.Change(ctx, n.name, run.WriteFile(c.dir()+"/old/"+n.name+foundSuffix+"/"+name, disk[name]))
				c.s.Printf("    The latest edit of %s is in %s/old/%s%s on %[3]s.", name, c.dir(), n.name, foundSuffix)
			}
		}
		n.disk, first = disk, cmp.Or(first, err)
		return err != nil
	})
	if c.conf == nil {
		c.Options.Services = NoServices
		if err := c.load(ctx); err != nil {
			return err
		}
	}
	var unhealthy error
	for _, step := range c.transition(c.next, c.old) {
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
	return cmp.Or(c.advance(ctx, failed), unhealthy)
}
