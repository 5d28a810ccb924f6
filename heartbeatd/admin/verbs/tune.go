package verbs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var tuneVerb = verb{
	Name: "tune", Summary: "apply the settings that a new cluster gets",
	Details: `This verb compares the cluster with one that "hb init" would create today from the same nodes, fence devices, witness and mirrors.
It shows each difference in ha.cf, haext.cf, drbd.conf and drbdd.cf with its cost, and applies the settings in a safe order.
Run it after an upgrade, after a migration from Heartbeat, or after you have added a fence device by hand.

The services keep running. For new lines in drbdd.cf, drbdd is restarted on one node after the other, during which I/O waits briefly.
The verb also adds heartbeats on the network of the fence devices and the witness (bcast), and adjusts a mirror that runs with older settings.
It encrypts the heartbeats, and gives each mirror "tls yes", for which the mirror reconnects and may get a new secret.
A running PostgreSQL gets recovery_init_sync_method = syncfs with ALTER SYSTEM, which "hb undo" does not take back.
All nodes must be active, and the mirrors in sync.

A value that "hb init" has never written is yours. It is kept and named, and the settings that depend on it follow it.
keepalive, warntime and deadtime count as one setting, and so do DRBD's timeout, ping-int and connect-int.
"failover per-group" is not added if several groups prefer one node, because they may depend on each other.

--timings chooses other timings, also in place of your own. "fast" is for physical servers, and needs two heartbeat links, and fence devices or a witness.
Before you choose it, look at the longest silence of the peer in "hb status -v" on both nodes: it should be below 0.3 s plus the present keepalive.

    hb tune -n
    hb tune --timings=fast
    hb tune --reset=deadtime --keep=monitor`,
	Options: getopt.Table{
		{Name: "keep", Value: "SETTING", Help: "leave this setting as it is"},
		{Name: "reset", Value: "SETTING", Help: "replace your own value of this setting"},
		timingsOption,
	},
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.tune(ctx)) },
}

var timingsOption = getopt.Row{Name: "timings", Value: "fast|normal|slow", Help: "fast is for physical servers, and slow\ntolerates pauses of a virtual machine"}

// linksSetting is the name under which --keep knows the links on the management network.
const linksSetting = "bcast"

func (c *call) tune(ctx context.Context) error {
	known := append(design.Names(), linksSetting, syncMethod, encryptSetting, drbd.OptionTLS)
	for _, name := range slices.Concat(c.options["keep"], c.options["reset"]) {
		if !slices.Contains(known, name) {
			return usageError("%q is not one of the settings, which are %s", name, change.List(known))
		}
	}
	if _, err := design.ParseTimings(c.value("timings")); err != nil && c.has("timings") {
		return usageError("--timings: %v", err)
	}
	current, conf, mirrors, err := c.describe(ctx)
	if err != nil {
		return err
	}
	linked := current
	if !slices.Contains(c.options["keep"], linksSetting) {
		if linked, err = c.withManagementLinks(ctx, current, conf.HA, design.ManagementHosts(conf.HA, conf.Ext)); err != nil {
			return err
		}
		if conf, err = linked.Config(c.Env()); err != nil {
			return err
		}
	}
	cluster, err := c.withFreeze(ctx, c.withChoices(design.Of(conf, mirrors, linked[design.DrbddCF])))
	if err != nil {
		return err
	}
	if err := c.checkTimings(cluster); err != nil {
		return err
	}
	if cluster, err = c.withoutUnknownToDrbdd(ctx, cluster); err != nil {
		return err
	}
	if older, err := hasOlderNode(ctx, c.Session); err != nil {
		return err
	} else if older {
		cluster.SyncDirs = nil
	}
	cluster.NewChecks = c.usableChecks(cluster.NewChecks)
	if cluster.Witness != "" {
		if cluster.Pausable, err = c.pausableOn(ctx, conf, c.Nodes); err != nil {
			return err
		}
	}
	d := cluster.Tune()
	stages, err := c.stages(linked, d)
	if err != nil {
		return err
	}
	adjusts, err := c.adjustSteps(ctx, cluster.Mirrors)
	if err != nil {
		return err
	}
	recoveries, err := c.tuneRecovery(ctx)
	if err != nil {
		return err
	}
	for _, t := range design.Topics(d.Changes) {
		c.Printf("%s", redact.Text("Now:  "+t.Present()+"\nCost: "+t.Cost()+"\nNew:  "+t.Wanted()+"\n"))
	}
	c.nameKept(d)
	if err := c.mentionPeersDrbdd(ctx, conf, mirrors, d); err != nil {
		return err
	}
	tuned, err := stages[design.Drbdd].Config(c.Env())
	if err != nil {
		return err
	}
	encryption, final, err := c.encryptHeartbeats(stages[design.Drbdd], tuned)
	if err != nil {
		return err
	}
	tls, final, err := c.requireTLS(ctx, final, cluster)
	if err != nil {
		return err
	}
	steps := slices.Concat(
		c.applyStep("Apply what the other settings need.", current, stages[design.Prepare]),
		c.applyStep("Add the protections.", stages[design.Prepare], stages[design.Protect]),
		c.applyStep("Apply the timings.", stages[design.Protect], stages[design.Rely]),
		adjusts, recoveries,
		c.applyStep("Apply drbdd.cf.", stages[design.Rely], stages[design.Drbdd]),
		encryption, tls)
	if len(steps) == 0 {
		c.Printf("There is nothing to change.")
		return nil
	}
	if !maps.Equal(current, final) {
		if err := c.checkTuned(ctx, conf, cluster.Mirrors, stages[design.Drbdd]); err != nil {
			return err
		}
	}
	if err = c.Do(ctx, steps); err == nil && !c.Preview {
		firstDrills(ctx, c.Session)
	}
	return err
}

func (c *call) withChoices(cluster design.Cluster) design.Cluster {
	cluster = cluster.Reset(c.options["reset"]...)
	if timings, err := design.ParseTimings(c.value("timings")); err == nil {
		cluster = cluster.WithTimings(timings)
	}
	for _, name := range c.options["keep"] {
		cluster = cluster.Keep(name)
	}
	return cluster
}

// checkTimings refuses a request for the fast timings that the cluster cannot meet.
func (c *call) checkTimings(cluster design.Cluster) error {
	if !c.has("timings") || cluster.Timings != design.Fast {
		return nil
	}
	if err := cluster.CheckTimings(); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	return nil
}

// withoutUnknownToDrbdd leaves drbdd.cf alone if a node has the kernel's DRBD.
func (c *call) withoutUnknownToDrbdd(ctx context.Context, cluster design.Cluster) (design.Cluster, error) {
	if len(cluster.Mirrors) == 0 {
		return cluster, nil
	}
	for _, node := range c.Nodes {
		drbdd, err := c.On(node).Drbdd(ctx)
		if err != nil {
			return cluster, err
		}
		if !drbdd.Eviction || !drbdd.Scrub {
			c.Printf("Note: drbdd.cf is left alone, because %s has no drbdd that knows evict-after and scrub.", node)
			cluster.NoDrbdd = true
		}
	}
	return cluster, nil
}

// usableChecks returns the new checks with the path at which hb_service is installed.
func (c *call) usableChecks(checks []design.NewCheck) (usable []design.NewCheck) {
	for _, n := range checks {
		if _, command, ok := strings.Cut(c.Here.Layout(n.Resource).Monitor, " /"); ok {
			n.Command = "/" + command
			usable = append(usable, n)
		}
	}
	return usable
}

// checkTuned refuses before the first stage what a later one would refuse.
func (c *call) checkTuned(ctx context.Context, before *config.Config, mirrors []string, final files.Set) error {
	if err := c.requireInSync(ctx, mirrors); err != nil {
		return err
	}
	conf, err := final.Config(c.Env())
	if err != nil {
		return err
	}
	if q := conf.Ext.Quorum; q.Policy != before.Ext.Quorum.Policy || conf.HA.Watchdog != before.HA.Watchdog {
		if err := c.checkNodesForWitness(ctx, conf); err != nil {
			return err
		}
	}
	prepared, err := change.Prepare(ctx, c.Session, final, change.Options{})
	if err == nil {
		prepared.AnnounceRemovals()
	}
	return err
}

// adjustSteps are for mirrors that run with other settings than their files have, as after an upgrade of drbdd.
func (c *call) adjustSteps(ctx context.Context, mirrors []string) (steps []run.Step, err error) {
	for _, node := range c.Nodes {
		used, err := c.On(node).InUse(ctx)
		if err != nil {
			return nil, err
		}
		for _, name := range used.Unadjusted {
			if !slices.Contains(mirrors, name) {
				continue
			}
			c.Printf("Now:  %s runs on %s with other settings than drbd.conf has\nCost: the settings in drbd.conf take effect only at the next start\n", name, node)
			steps = append(steps, run.Step{Text: "Adjust the mirror " + name + " on " + node + ".", Run: func(ctx context.Context) error {
				return c.On(node).AdjustMirror(ctx, host.Mirror{Name: name})
			}})
		}
	}
	if len(steps) > 0 { // Adjusting would also attach a disk or connect a peer that was taken away on purpose.
		err = c.requireInSync(ctx, mirrors)
	}
	return steps, err
}

// mentionPeersDrbdd names what only a peer lacks. A change copies only the lines of drbdd.cf that it edits on this node.
func (c *call) mentionPeersDrbdd(ctx context.Context, conf *config.Config, mirrors *drbd.Config, d design.Difference) error {
	if !slices.ContainsFunc(d.Settings, func(s design.Setting) bool { return s.File == design.DrbddCF }) {
		return nil
	}
	for _, peer := range c.Reached()[1:] {
		text, err := c.On(peer).ReadText(ctx, storage.DrbddSettingsFile)
		if err != nil {
			return err
		}
		var lacks []string
		for _, theirs := range c.withChoices(design.Of(conf, mirrors, text)).Tune().Stage(design.Drbdd) {
			if !slices.ContainsFunc(d.Changes, func(own design.Change) bool { return own.Key == theirs.Key }) {
				lacks = append(lacks, fmt.Sprintf("%q", theirs.Statement(theirs.Value)))
			}
		}
		if len(lacks) > 0 {
			c.Printf(`Note: only %s lacks %s in drbdd.cf; run "hb tune" there too.`, peer, strings.Join(lacks, " and "))
		}
	}
	return nil
}
