package verbs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/getopt"
)

var witnessVerb = verb{
	Name: "witness", Operands: "HOST[:PORT]|BUCKET...|--remove", Summary: "add, replace or remove the witness",
	Details: `A witness is a third host or an S3 bucket that decides which of two nodes continues if they lose contact.
Both nodes need a watchdog device. This verb replaces any other witness, and gives the cluster the settings of "hb init --witness", including the shorter timings.
It keeps and names each value that you have changed. The services keep running.

HOST needs the package heartbeatd, an ssh login from one of the nodes (as root, or write USER@HOST), and UDP port 694. This verb gives HOST a key that can only vote, and starts the witness there.
"hb rekey" needs the ssh login again.

HOST:PORT needs neither a login nor root. Unless a witness already answers there, this verb writes a file with the key, prints the command to run on HOST, and waits for up to an hour.

A bucket is followed by the settings endpoint and secrets, and optionally region. This verb tests the store, and copies the file with the credentials to the peer.

    hb witness s3://example-ha/shop endpoint=https://s3.example.org \
      secrets=/etc/ha.d/bucket.secrets

With --remove, the nodes first go back to the timings that are safe without a witness, and then stop using it. The witness may be down.
Both nodes must be active, and the mirrors in sync. The watchdog line stays.`,
	Options: getopt.Table{{Name: "remove", Help: "stop using the witness"}},
	Run:     func(ctx context.Context, c *call) error { return c.conclude(ctx, c.witness(ctx)) },
}

func (c *call) witness(ctx context.Context) error {
	switch {
	case c.has("remove") == (len(c.Args) > 0):
		return usageError("name a host or a bucket, or give --remove")
	case c.has("remove"):
		return c.removeWitness(ctx)
	case strings.Contains(c.Args[0], "://"):
		words, err := config.BucketWords(strings.Join(c.Args, " "))
		if err != nil {
			return usageError("%v", err)
		}
		return c.addWitness(ctx, words)
	case len(c.Args) > 1:
		return usageError("only a bucket has settings; name one host, or s3://BUCKET/PREFIX")
	}
	login := c.Args[0]
	if ext, found := config.ParseExt(config.ExtName, []byte("witness "+login)); hasPort(login) {
		if found.Refused() || ext.Quorum.Witness == "" || strings.ContainsAny(login, "#\n") || slices.Contains(c.Nodes, strings.ToLower(ext.Quorum.Witness)) {
			return usageError("%q cannot be the witness; name a third host and a UDP port, as in 192.0.2.101:6940, and no user", login)
		}
		return c.addWitness(ctx, login)
	}
	name := login[strings.LastIndexByte(login, '@')+1:]
	if host.CheckLogin(login) != nil || slices.Contains(c.Nodes, strings.ToLower(name)) {
		return usageError("%q cannot be the witness; name a third host", login)
	}
	return c.addWitness(ctx, name)
}

// hasPort reports whether a witness is written as HOST:PORT, for which hb uses no login.
func hasPort(witness string) bool {
	_, _, err := net.SplitHostPort(witness)
	return err == nil && !config.IsBucket(witness)
}

// startByHand waits until the operator has started the witness.
func (c *call) startByHand(ctx context.Context, conf *config.Config, authkeys string) error {
	if err := c.CarryKeys(ctx, conf, "", authkeys); err != nil {
		return err
	}
	return c.NoteWitnessByHand(ctx, conf.Ext.Quorum, true)
}

// describe returns the files in effect, and what the cluster has. It needs heartbeat on all nodes.
func (c *call) describe(ctx context.Context) (set files.Set, conf *config.Config, mirrors *drbd.Config, err error) {
	if err = c.requireAllActive(ctx); err != nil {
		return nil, nil, nil, err
	}
	if set, conf, err = c.configuration(ctx); err != nil {
		return nil, nil, nil, err
	}
	mirrors, err = set.DRBD(c.Env(), c.Local)
	return set, conf, mirrors, err
}

// witnessDifference returns the files with any further link, and the changes for a witness with this value. It compares with a
// cluster that has no witness even if this one has, so that a repetition finishes an interrupted run.
func (c *call) witnessDifference(ctx context.Context, set files.Set, conf *config.Config, mirrors *drbd.Config, value string) (files.Set, design.Difference, error) {
	before := design.Of(conf, mirrors, "").Reset("fencing", "failover_lease")
	if conf.Ext.Quorum.Policy == quorum.Ignore {
		before = before.Reset("no_quorum")
	}
	if mirror := before.WithoutDopd(); mirror != "" {
		return nil, design.Difference{}, fmt.Errorf(`the mirror %s would not follow the witness's vote; first run "hb tune", or set up its fence-peer handler as dopd(8) describes`, mirror)
	}
	ext, _ := config.ParseExt(config.ExtName, []byte("witness "+value))
	set, err := c.withManagementLinks(ctx, set, conf.HA, []string{ext.Quorum.WitnessHost()})
	if err != nil {
		return nil, design.Difference{}, err
	}
	after, err := design.Read(set, c.Env())
	before.Witness, after.Witness = "", value
	if err == nil {
		after.Pausable, err = c.pausableOn(ctx, conf, c.Nodes)
	}
	return set, design.Diff(before, after), err
}

// addWitness takes the value of the witness line.
func (c *call) addWitness(ctx context.Context, value string) error {
	if len(c.Nodes) != 2 {
		return fmt.Errorf("a witness is for a cluster of two nodes, and this one has %d", len(c.Nodes))
	}
	current, conf, mirrors, err := c.describe(ctx)
	if err != nil {
		return err
	}
	linked, d, err := c.witnessDifference(ctx, current, conf, mirrors, value)
	if err != nil {
		return err
	}
	stages, err := c.stages(linked, d)
	if err != nil {
		return err
	}
	final := stages[design.Rely]
	if conf, err = final.Config(c.Env()); err != nil {
		return err
	}
	if err := cmp.Or(c.refuseNodeAsWitness(ctx, conf), c.checkNodesForWitness(ctx, conf)); err != nil {
		return err
	}
	if maps.Equal(current, final) && c.allUseWitness(ctx, conf.Ext.Quorum) && c.knowsLogin(ctx, conf.Ext.Quorum) && !c.IsRepetition(ctx) {
		c.Printf("Both nodes already use this witness.")
		return nil
	}
	steps, err := c.prepareWitness(ctx, conf, final[config.AuthkeysName])
	if err != nil {
		return err
	}
	if _, err := change.Prepare(ctx, c.Session, final, change.Options{}); err != nil {
		return err
	}
	change.Show(c.Session, current, final)
	c.nameKept(d)
	q := conf.Ext.Quorum
	if !conf.HA.FencingConfigured() && q.Policy == quorum.Stop {
		c.Printf("A failover will begin %.0f s after a node has failed. A fence device reduces that.", quorum.Waits(conf.HA.Deadtime+q.Time).Seconds())
	}
	if q.HasBucket() { // The credentials are among the files that must be the same on both nodes, and may be all that differs.
		steps = c.applyStep("Copy the credentials to the peer, and apply the new files.", nil, stages[design.Protect])
	} else {
		steps = append(steps, c.applyStep("Apply the new files.", current, stages[design.Protect])...)
	}
	steps = append(steps, c.awaitOnAll("Wait until both nodes use the witness.", func(v cluster.View) string { return lacksWitness(v, q.Witness) }))
	err = c.Do(ctx, append(steps, c.applyStep("Apply the timings that the witness makes safe.", stages[design.Protect], final)...))
	if err == nil && q.Policy == quorum.Stop {
		c.Printf("A failover now relies on the watchdogs. To test the standby's, run on the active node: hb drill --watchdog")
	}
	return err
}

// refuseNodeAsWitness compares addresses, because a node has many spellings.
func (c *call) refuseNodeAsWitness(ctx context.Context, conf *config.Config) error {
	if conf.Ext.Quorum.HasBucket() {
		return nil
	}
	var nodes []netip.Addr
	for _, node := range c.Nodes {
		s, err := c.server(ctx, node, conf.HA)
		if err != nil {
			return err
		}
		for _, p := range slices.Concat(slices.Collect(maps.Values(s.addresses))...) {
			nodes = append(nodes, p.Addr())
		}
	}
	if why := conf.WitnessOnNode(c.Env().Heartbeat, nodes...); why != "" {
		return usageError("%s; name a third host", why)
	}
	return nil
}

func (c *call) checkNodesForWitness(ctx context.Context, conf *config.Config) error {
	device, name := conf.HA.Watchdog, conf.Ext.Quorum.WitnessHost()
	for _, node := range c.Nodes {
		watchdog, err := c.On(node).Watchdog(ctx, device)
		if problem, remedy := watchdog.Obstacle(device); err != nil || device != "" && problem != "" {
			return cmp.Or(err, fmt.Errorf("%s: %s; %s", node, problem, remedy))
		}
		if name == "" {
			continue
		}
		if found, err := c.On(node).Resolves(ctx, name); !found {
			return cmp.Or(err, fmt.Errorf("%s: %s cannot be resolved; add it to /etc/hosts, or use its address", node, name))
		}
	}
	return nil
}

// awaitOnAll returns a step that waits until no node's status gives a reason to wait.
func (c *call) awaitOnAll(text string, reason func(cluster.View) string) run.Step {
	return run.Step{Text: text, Run: func(ctx context.Context) error {
		for _, node := range c.Nodes {
			if err := c.AwaitView(ctx, node, time.Minute, func(v cluster.View) (string, error) { return reason(v), nil }); err != nil {
				return err
			}
		}
		return nil
	}}
}

// allUseWitness also fails while the nodes have different files, which may be the credentials of a bucket.
func (c *call) allUseWitness(ctx context.Context, q config.QuorumLines) bool {
	return !slices.ContainsFunc(c.Nodes, func(node string) bool {
		v, err := c.View(ctx, node)
		return err != nil || lacksWitness(v, q.Witness) != "" || len(v.Drift) > 0
	})
}

// knowsLogin reports whether later verbs would reach the witness as the operand says.
func (c *call) knowsLogin(ctx context.Context, q config.QuorumLines) bool {
	var known string
	if _, err := c.Recall(ctx, run.WitnessLogin, &known); err != nil {
		return false
	}
	login := c.Args[0]
	return q.HasBucket() || c.NotedByHand(ctx, q) == hasPort(login) && (!strings.Contains(login, "@") || known == login)
}

func lacksWitness(v cluster.View, name string) string {
	for _, t := range v.Troubles {
		if t.Kind == "witness_unreachable" || t.Kind == "witness_cannot_vote" {
			return v.Node + ": " + t.Text
		}
	}
	if q := v.Quorum; q == nil || q.Witness == nil || q.Witness.Status != "up" || q.Witness.Host != name {
		return v.Node + " does not reach the witness"
	}
	return ""
}

func usesWitness(v cluster.View) string {
	if v.Quorum != nil {
		return v.Node + " still uses the witness"
	}
	return ""
}

func (c *call) checkBucket(ctx context.Context, conf *config.Config) error {
	if err := c.Here.CheckBucket(ctx, conf); err != nil {
		return fmt.Errorf("nothing was changed, because %s cannot be used: %w", conf.Ext.Quorum.Witness, err)
	}
	return nil
}

// prepareWitness checks the witness, and returns the steps that start it. A bucket needs none.
func (c *call) prepareWitness(ctx context.Context, conf *config.Config, authkeys string) ([]run.Step, error) {
	if conf.Ext.Quorum.HasBucket() {
		return nil, c.checkBucket(ctx, conf)
	}
	login, name := c.Args[0], conf.Ext.Quorum.Witness
	if hasPort(login) {
		return []run.Step{{Text: "Wait until a witness answers at " + login + ".", Run: func(ctx context.Context) error { return c.startByHand(ctx, conf, authkeys) }}}, nil
	}
	if err := c.ReachWitness(ctx, login); err != nil {
		return nil, fmt.Errorf("%w\nFor a witness without ssh, name a UDP port too, as in: hb witness %s", err, net.JoinHostPort(name, "6940"))
	}
	if err := c.checkWitnessHost(ctx, name, conf); err != nil {
		return nil, err
	}
	keys, err := c.keysFor(ctx, name, conf, authkeys)
	if err != nil {
		return nil, err
	}
	start := func(ctx context.Context) error {
		if err := c.NoteWitnessByHand(ctx, conf.Ext.Quorum, false); err != nil {
			return err
		}
		if strings.Contains(login, "@") {
			if err := c.Remember(ctx, run.WitnessLogin, login); err != nil {
				return err
			}
		}
		if err := c.On(name).WritePrivate(ctx, change.WitnessKeys(conf), keys); err != nil {
			return err
		}
		return c.On(name).StartWitness(ctx)
	}
	check := func(ctx context.Context) error {
		return c.Await(ctx, 20*time.Second, func() (string, error) {
			if answers, err := c.Here.WitnessAnswers(ctx, conf); answers || err != nil {
				return "", err
			}
			return fmt.Sprintf("the witness does not answer; open UDP port %d on %s", conf.Ext.Quorum.Port, name), nil
		})
	}
	return []run.Step{{Text: "Give " + name + " its key, and start the witness there.", Run: start}, {Text: "Check that the witness answers.", Run: check}}, nil
}

func (c *call) checkWitnessHost(ctx context.Context, name string, conf *config.Config) error {
	if err := c.AwaitScripts(ctx, name); err != nil {
		return err
	}
	switch state, err := c.On(name).WitnessState(ctx); {
	case err != nil:
		return err
	case !state.Installed:
		return fmt.Errorf("%s: the unit heartbeat-witness is missing; install the package heartbeatd there", name)
	case state.IsNode:
		return fmt.Errorf("%s: heartbeat runs there and uses the witness's port; choose a host that is not a node", name)
	}
	firewall, err := c.On(name).Firewall(ctx)
	if problem, remedy := firewall.Obstacle(storage.Port{Number: conf.Ext.Quorum.Port, Protocol: "udp"}); err != nil || problem != "" {
		return cmp.Or(err, fmt.Errorf("%s: %s; %s", name, problem, remedy))
	}
	return nil
}

// keysFor returns the file for the witness on the host name. One that has the cluster's own key keeps it: it has seen
// that key, and hb check must go on advising hb rekey.
func (c *call) keysFor(ctx context.Context, name string, conf *config.Config, authkeys string) (string, error) {
	text, err := c.On(name).ReadText(ctx, change.WitnessKeys(conf))
	if err != nil {
		return "", err
	}
	theirs, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(text), 0o600)
	shares := func(keys *message.Keys) bool {
		return slices.ContainsFunc(plan.Fingerprints(theirs), func(key string) bool { return slices.Contains(plan.Fingerprints(keys), key) })
	}
	switch {
	case shares(conf.Keys):
		return authkeys, nil
	case text == "", shares(witness.Keys(conf.Keys)):
		return c.WitnessFile(ctx, authkeys)
	}
	return "", fmt.Errorf(`%s has other keys for a cluster with the name %s; set another name with "cluster NAME" in ha.cf, or remove %s there if no cluster uses it`,
		name, conf.HA.Cluster, change.WitnessKeys(conf))
}

// keysOnWitness names what the operator should delete on a former witness.
func (c *call) keysOnWitness(ctx context.Context, conf *config.Config) string {
	if c.NotedByHand(ctx, conf.Ext.Quorum) {
		return conf.HA.Cluster + "." + config.AuthkeysName
	}
	return path.Dir(change.WitnessKeys(conf))
}

// removeWitness also replaces those of the operator's values that are only safe with a witness.
func (c *call) removeWitness(ctx context.Context) error {
	current, conf, mirrors, err := c.describe(ctx)
	if err != nil {
		return err
	}
	q := conf.Ext.Quorum
	if q.Witness == "" {
		c.Printf("The cluster has no witness.")
		return nil
	}
	before := design.Of(conf, mirrors, "").Reset(append([]string{"no_quorum", "no_quorum_pause"}, design.BootWaits...)...)
	after := before
	after.Witness = ""
	if after, err = c.withFreeze(ctx, after); err != nil {
		return err
	}
	d := design.Diff(before, after)
	stages, err := c.stages(current, d)
	if err != nil {
		return err
	}
	if err := c.requireInSync(ctx, before.Mirrors); err != nil {
		return err
	}
	change.Show(c.Session, current, stages[design.Rely])
	c.nameKept(d)
	if left, err := stages[design.Rely].Config(c.Env()); err == nil && !conf.HA.FencingConfigured() {
		c.Printf("%s", setup.WithoutProof(left.Gap()))
	}
	err = c.Do(ctx, slices.Concat(
		c.applyStep("Apply the timings that are safe without a witness.", current, stages[design.Prepare]),
		c.applyStep("Let both nodes do without the witness's vote.", stages[design.Prepare], stages[design.Protect]),
		[]run.Step{c.awaitOnAll("Wait until neither node uses the witness.", usesWitness)},
		c.applyStep("Remove the witness from the files.", stages[design.Protect], stages[design.Rely])))
	if err == nil && q.HasBucket() {
		c.Printf("You can now delete %s on both nodes, and the cluster's object in %s.", q.Bucket.Secrets, q.Witness)
	} else if err == nil {
		c.Printf("If the host %s still exists, delete %s there. If it got that key before release 0.7.0, also run \"hb rekey\".", q.Witness, c.keysOnWitness(ctx, conf))
	}
	return err
}
