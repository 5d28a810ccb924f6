package daemon

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// unheardWait lets a script reload one node right after another.
const unheardWait = 5 * time.Second

// approve logs the steps of a reload, or why it is refused.
func (d *Daemon) approve(next *config.Config, source *configSource) error {
	steps, err := d.planChange(next, source, d.paths.Conf)
	if err != nil {
		d.log.Errorf("The reload is refused, and heartbeat keeps its current configuration: %v", err)
	} else if len(steps) > 0 {
		d.log.Infof("The reload will %s.", strings.Join(steps, ", "))
	}
	return err
}

// previewReload answers the request "plan" with what a reload would do now. It changes nothing.
func (d *Daemon) previewReload(args []string) (any, error) {
	defer d.noteUnread() // The watcher skips that while the lock is held.
	d.inUse.reloading.Lock()
	defer d.inUse.reloading.Unlock()
	from := cmp.Or(strings.Join(args, " "), d.paths.Conf)
	env := sysenv.Env(d.paths.Conf)
	env.Late = config.LateDevice
	next, found := loadFrom(d.paths.Conf, proposedIn(from, env.Hostname), env)
	if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
		return plan.Preview{Refusal: found[i].Sentence()}, nil
	}
	steps, err := d.planChange(next.Config, next.source, from)
	if err = cmp.Or(err, d.checkRequire(next.Ext), d.links.Try(next.HA.Media)); err != nil {
		return plan.Preview{Refusal: err.Error()}, nil //nolint:nilerr // The refusal is the answer.
	}
	return plan.Preview{Steps: steps}, nil
}

// planChange collects the facts for plan.Change, with the drbd.conf that belongs to the directory from. It runs outside of the loop.
func (d *Daemon) planChange(next *config.Config, source *configSource, from string) (steps []string, err error) {
	dir := d.paths.Conf
	env := sysenv.CheckEnv(dir)
	env.Mirrors = func() config.Mirrors { return sysenv.Mirrors(from) }
	env.Locate = func(r config.Resource) error {
		_, err := d.resources.Runner.Locate(resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args})
		return err
	}
	host := audit.System(d.conf.HA.Node, dir, env.Mirrors)
	host.Mounts = nil // What counts is what the files mount.
	found, complete := reload.Machine{Env: env, LoadedMirrors: d.inUse.mirrors(), Host: host}.Check(d.inUse.source.Load().files(dir), source.files(dir))
	if !complete {
		d.log.Warnf("The devices, mount points and interfaces of the changed configuration were not checked, because something on this node hangs.")
	}
	old, model := reload.Model(d.conf, found[0]), reload.Model(next, found[1])
	old.Keys = d.inUse.keys.Load()
	if d.losesWitness(next) {
		remedy := "check its address, and give it the new key first"
		if next.Ext.Quorum.HasBucket() {
			remedy = "hb check shows the cause"
		}
		model.Faults = append(model.Faults, plan.Fault{ID: "witness", Text: "the witness " + next.Ext.Quorum.Witness +
			" does not answer with the new files, so there would be no failover; " + remedy})
	}
	var p plan.Plan
	for end := time.Now().Add(unheardWait); ; {
		var now plan.State
		if err := d.loop.Do(d.loop.Context(), func() error { now = d.node.EditState(); return nil }); err != nil {
			return nil, err
		}
		if p, err = plan.Change(old, model, now); !errors.Is(err, plan.ErrUnheard) || time.Now().After(end) {
			break
		}
		time.Sleep(unheardWait / 50)
	}
	for _, step := range p.Describe(model.Lines) {
		steps = append(steps, next.Secrets().Text(d.secrets.Text(step)))
	}
	return steps, err
}

// losesWitness reports whether the witness answers with the present configuration, but not with the next one.
func (d *Daemon) losesWitness(next *config.Config) bool {
	old := *d.conf
	old.Keys = d.inUse.keys.Load()
	was, is := extOf(&old).Quorum, extOf(next).Quorum
	same := was.Witness == is.Witness && was.Bucket == is.Bucket && old.HA.Cluster == next.HA.Cluster && (is.HasBucket() || reflect.DeepEqual(old.Keys, next.Keys))
	return !same && was.Witness != "" && is.Witness != "" && !witness.Reached(next) && witness.Reached(&old)
}
