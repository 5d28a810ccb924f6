package verbs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/edit"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/internal/plan"
	"example.org/classicha.git/heartbeatd/quorum"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/heartbeatd/witness"
)

var witnessVerb = verb{
	Name: "witness", Operands: "HOST|BUCKET...", Summary: "add or replace the witness (tie-breaker)",
	Details: `A witness is a third host or an S3 bucket that decides which of two nodes continues if they lose contact.
Both nodes need a watchdog device. This verb adds the settings to the cluster's files, and replaces any other witness. The services keep running.

HOST needs the package heartbeatd, an ssh login from one of the nodes (as root, or write USER@HOST), and UDP port 694. This verb gives HOST the cluster's key, and starts the witness there.
"hb rekey" needs the ssh login again.

A bucket is followed by the settings endpoint and secrets, and optionally region. This verb tests the store, and copies the file with the credentials to the peer.

    hb witness s3://example-ha/shop endpoint=https://s3.example.org \
      secrets=/etc/ha.d/bucket.secrets`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.addWitness(ctx)) },
}

// withWitness returns the files with the settings that hb init writes for a witness. It keeps the operator's own values.
func withWitness(files files.Set, conf *config.Config, mirrors *drbd.Config, host string) (files.Set, error) {
	files = maps.Clone(files)
	ext := files[config.ExtName]
	if conf.Ext.Quorum.Witness != host { // A bucket always differs, because host includes its settings.
		ext = edit.Set(ext, "witness "+host)
	}
	if files[config.ExtName] = ext; conf.Ext.Quorum.Witness != "" {
		return files, nil
	}
	ext = edit.Default(edit.Remove(edit.Remove(ext, "failover_lease"), "no_quorum", "ignore"), fmt.Sprintf("no_quorum stop %ds", setup.StopSeconds(conf.HA.Deadtime)))
	files[config.HACfName] = edit.Default(files[config.HACfName], "watchdog /dev/watchdog")
	for _, r := range mirrors.Resources {
		if !slices.ContainsFunc(conf.Resources.Groups, func(g config.Group) bool {
			return slices.ContainsFunc(g.Resources, func(word config.Resource) bool { return word.Spec().Promotes(r.Name) })
		}) {
			continue
		}
		name, err := files.FileOf(r.Name)
		if err != nil {
			return nil, err
		}
		if handler, _ := mirrors.Handler(r, "fence-peer"); !strings.Contains(handler, "drbd-peer-outdater") {
			return nil, fmt.Errorf("the mirror %s would not follow the witness's vote; first set up its fence-peer handler as dopd(8) describes", r.Name)
		}
		section := "resource " + r.Name
		text := edit.SetOption(files[name], "fencing resource-and-stonith", section, "disk")
		if ext = edit.Default(ext, "track_copies yes"); len(edit.Find(ext, "track_copies", "yes")) > 0 {
			for _, option := range []string{"wfc-timeout", "degr-wfc-timeout", "outdated-wfc-timeout"} {
				text = edit.SetOption(text, option+" 3", section, "startup")
			}
			if len(edit.Find(ext, "no_quorum", "stop")) > 0 {
				ext = edit.Default(ext, "no_quorum_pause yes")
			}
		}
		files[name] = text
	}
	files[config.ExtName] = ext
	return files, nil
}

func (c *call) addWitness(ctx context.Context) error {
	login := c.Args[0]
	host := login[strings.LastIndexByte(login, '@')+1:]
	check, steps := c.checkWitness, c.witnessSteps
	err := remote.CheckHost(login)
	if strings.Contains(login, "://") {
		check, steps = c.checkBucket, c.bucketSteps
		if host, err = config.BucketWords(strings.Join(c.Args, " ")); err != nil {
			return usageError("%v", err)
		}
	} else if len(c.Args) > 1 {
		return usageError("only a bucket has settings; name one host, or s3://BUCKET/PREFIX")
	}
	switch {
	case err != nil || slices.Contains(c.Nodes, strings.ToLower(host)):
		return usageError("%q cannot be the witness; name a third host", login)
	case len(c.Nodes) != 2:
		return fmt.Errorf("a witness is for a cluster of two nodes, and this one has %d", len(c.Nodes))
	}
	if err := c.requireAllActive(ctx); err != nil {
		return err
	}
	files, conf, err := c.configuration(ctx)
	if err != nil {
		return err
	}
	mirrors, err := files.DRBD(c.Env(), c.Local)
	if err != nil {
		return err
	}
	next, err := withWitness(files, conf, mirrors, host)
	if err != nil {
		return err
	}
	nextConf, err := next.Config(c.Env())
	if err != nil {
		return err
	}
	for _, node := range c.Nodes {
		if _, err := c.Run(ctx, node, "device="+remote.Quote(nextConf.HA.Watchdog)+" host="+remote.Quote(nextConf.Ext.Quorum.WitnessHost())+`
[ -z "$device" ] || [ -e "$device" ] || { echo "$device is missing; load the watchdog's driver, or softdog, now and at boot"; exit 1; }
getent ahosts "$host" >/dev/null || { echo "$host cannot be resolved; add it to /etc/hosts, or use its address"; exit 1; }`); err != nil {
			return err
		}
	}
	if err := check(ctx, nextConf); err != nil {
		return err
	}
	change.Show(c.Session, files, next)
	if q := nextConf.Ext.Quorum; !conf.HA.FencingConfigured() && q.Policy == quorum.Stop {
		c.Printf("A failover will begin %.0f s after a node has failed. A shorter deadtime in ha.cf, or a fence device, reduces that.", quorum.Waits(conf.HA.Deadtime+q.Time).Seconds())
	}
	return c.Do(ctx, append(steps(next, nextConf), run.Step{Text: "Wait until both nodes use the witness.", Run: func(ctx context.Context) error {
		return c.awaitWitness(ctx, nextConf.Ext.Quorum.Witness)
	}}))
}

func (c *call) awaitWitness(ctx context.Context, name string) error {
	uses := func(v cluster.View) (string, error) {
		if i := slices.IndexFunc(v.Troubles, func(t cluster.Trouble) bool {
			return t.Kind == "witness_unreachable" || t.Kind == "witness_cannot_vote"
		}); i >= 0 {
			return v.Node + ": " + v.Troubles[i].Text, nil
		}
		if q := v.Quorum; q == nil || q.Witness == nil || q.Witness.Status != "up" || q.Witness.Host != name {
			return v.Node + " does not reach the witness", nil
		}
		return "", nil
	}
	return cmp.Or(c.AwaitView(ctx, c.Nodes[0], time.Minute, uses), c.AwaitView(ctx, c.Nodes[1], time.Minute, uses))
}

func (c *call) checkBucket(ctx context.Context, conf *config.Config) error {
	if err := bucket.Check(ctx, conf); err != nil {
		return fmt.Errorf("nothing was changed, because %s cannot be used: %w", conf.Ext.Quorum.Witness, err)
	}
	return nil
}

// bucketSteps need not copy the credentials, because they are among the files that must be the same on both nodes.
func (c *call) bucketSteps(next files.Set, _ *config.Config) []run.Step {
	return []run.Step{{Text: "Copy the credentials to the peer, and apply the new files.", Run: func(ctx context.Context) error {
		return change.Apply(ctx, c.Session, next, change.Options{})
	}}}
}

func (c *call) checkWitness(ctx context.Context, conf *config.Config) error {
	host := conf.Ext.Quorum.Witness
	if err := c.ReachWitness(ctx, c.Args[0]); err != nil {
		return err
	}
	if err := c.AwaitScripts(ctx, host); err != nil {
		return err
	}
	text, err := c.Run(ctx, host, `systemctl cat heartbeat-witness >/dev/null 2>&1 || { echo "the unit heartbeat-witness is missing; install the package heartbeatd there"; exit 1; }
! systemctl -q is-active heartbeat || { echo "heartbeat runs there and uses the witness's port; choose a host that is not a node"; exit 1; }
cat `+remote.Quote(change.WitnessKeys(conf))+" 2>/dev/null || :")
	if err != nil || text == "" {
		return err
	}
	theirs, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(text), 0o600)
	if slices.ContainsFunc(plan.Fingerprints(theirs), func(key string) bool { return slices.Contains(plan.Fingerprints(conf.Keys), key) }) {
		return nil
	}
	return fmt.Errorf(`%s has other keys for a cluster with the name %s; set another name with "cluster NAME" in ha.cf, or remove %s there if no cluster uses it`,
		host, conf.HA.Cluster, change.WitnessKeys(conf))
}

func (c *call) witnessSteps(next files.Set, conf *config.Config) []run.Step {
	host := conf.Ext.Quorum.Witness
	return []run.Step{
		c.Script("Copy authkeys to "+host+", and start the witness there.", host,
			run.WriteFile(change.WitnessKeys(conf), next[config.AuthkeysName])+"systemctl enable --now heartbeat-witness\nsync -f /etc"),
		{Text: "Check that the witness answers.", Run: func(ctx context.Context) error {
			return c.Await(ctx, 20*time.Second, func() (string, error) {
				if witness.Reached(conf) {
					return "", nil
				}
				return fmt.Sprintf("the witness does not answer; open UDP port %d on %s", conf.Ext.Quorum.Port, host), nil
			})
		}},
		{Text: "Apply the new files.", Run: func(ctx context.Context) error {
			if strings.Contains(c.Args[0], "@") {
				_ = c.Remember(ctx, run.WitnessLogin, c.Args[0]) // Apply reports a disk that cannot be written.
			}
			return change.Apply(ctx, c.Session, next, change.Options{})
		}},
	}
}
