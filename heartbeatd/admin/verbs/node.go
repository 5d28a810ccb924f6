package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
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
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/getopt"
)

var nodeAddVerb = verb{
	Name: "node add", Operands: "[USER@]HOST", Summary: "add the second server, or replace a dead one",
	Details: `Run this verb on a running node that can log in to HOST with ssh. HOST needs the packages of the cluster and of its services,
its addresses, and an empty disk for each mirror. A replacement must have the host name of the dead node.

If HOST has other names for its interfaces, it gets heartbeat links with the names of those that are on the same networks.
With the second server, a link on which broadcasts do not arrive changes to unicast.

The verb checks that HOST has what the units need, and that its programs accept the files. It then stops and guards its services, copies the configuration, starts heartbeat there, and waits until the mirrors are synchronized.
The groups keep running. Afterwards the nodes can log in to each other. Any data that the services had on HOST stays there, marked as stale.

When you add the second server, give --fence once for each node, or run "hb witness" afterwards. --fence replaces all devices that fence that node.
On a terminal and without -y, the verb asks for a password that is missing.

    hb node add serv-b \
      --fence=serv-a=fence_ipmilan:ip=203.0.113.11,username=U,lanplus=1 \
      --fence=serv-b=fence_ipmilan:ip=203.0.113.12,username=U,lanplus=1`,
	Options: append(getopt.Table{
		{Name: "replication", Value: "ADDRESS", Help: "the address of HOST for DRBD (default: that in\ndrbd.conf, or that in the peer's network)"},
		{Name: "gateway", Value: "ADDRESS", Help: "with the second server, the router that the active\nnode must reach, or none (default: as for hb init)"},
		{Name: "fence", Value: "DEVICE", Help: "a fence device, as NODE=AGENT:NAME=VALUE,..."},
	}, newDiskOptions...),
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.addNode(ctx)) },
}

// newcomer is one run of hb node add.
type newcomer struct {
	*call
	name, peer string
	member     bool // Its heartbeat has joined the cluster, so only the last steps can remain.

	// The fence devices come last, so that nothing can be fenced while the node is half set up.
	current, joined, fenced files.Set

	conf     *config.Config // of fenced
	drbdConf *drbd.Config
	mirrors  []disks.Mirror
}

func (c *call) addNode(ctx context.Context) error {
	n := &newcomer{call: c}
	for _, stage := range []func(context.Context) error{n.contact, n.checkSoftware, n.checkCluster, n.editFiles} {
		if err := stage(ctx); err != nil {
			return err
		}
	}
	steps, err := n.steps(ctx)
	if err != nil {
		return err
	}
	change.Show(c.Session, n.current, n.fenced)
	if len(n.mirrors) > 0 && !n.conf.HA.FencingConfigured() && n.conf.Ext.Quorum.Witness == "" {
		c.Printf("%s", setup.WithoutProof(n.conf.Gap()))
	}
	return c.Do(ctx, steps)
}

// contact logs in to the host and learns its name.
func (n *newcomer) contact(ctx context.Context) error {
	login := n.Args[0]
	if err := host.CheckLogin(login); err != nil {
		return usageError("%q is not a valid host name", login)
	}
	if n.name = strings.ToLower(login); n.Unreachable(n.name) == nil {
		return nil
	}
	if err := n.Reach(ctx, login, login); err != nil {
		return fmt.Errorf("%w\nIf the server is a replacement, remove its old host key with: ssh-keygen -R %s", err, login[strings.LastIndexByte(login, '@')+1:])
	}
	name, err := n.On(login).NodeName(ctx)
	if err != nil {
		return err
	}
	switch n.name = strings.ToLower(name); {
	case n.name == n.Local:
		return fmt.Errorf("%s has the host name %s; name another server, or rename it with hostnamectl", login, n.Local)
	case len(n.Nodes) > 1 && !slices.Contains(n.Nodes, n.name):
		return fmt.Errorf("the nodes are %s, and %s has the host name %q; give a replacement the name of the dead node with hostnamectl", change.List(n.Nodes), login, n.name)
	}
	if err := cmp.Or(new(setup.Answers).AddNode(n.name+"=192.0.2.1"), n.Join(ctx, n.name, login)); err != nil { // AddNode checks the name.
		return err
	}
	return n.AwaitScripts(ctx, n.name)
}

// checkCluster makes sure that the cluster has the host as a member, or has finished with its predecessor.
func (n *newcomer) checkCluster(ctx context.Context) error {
	peers := slices.DeleteFunc(n.Reached(), func(node string) bool { return node == n.name })
	if _, down := n.View(ctx, n.Local); len(peers) == 0 || n.name == n.Local && down != nil {
		return fmt.Errorf("%s cannot add itself; run the command on a running node of the cluster, and name the new server", n.Local)
	}
	n.peer = peers[0]
	if err := n.AwaitView(ctx, n.peer, 15*time.Second, func(v cluster.View) (obstacle string, _ error) { // A reload or a failover may be in progress.
		own, _ := n.View(ctx, n.name)
		n.member, obstacle = membership(v, own, n.name)
		return obstacle, nil
	}); err != nil {
		return err
	}
	if !n.member {
		n.Without = append(n.Without, n.name)
	}
	return nil
}

// membership judges a node by the cluster's view and by its own, which is empty if heartbeat is not running there.
func membership(v, own cluster.View, name string) (member bool, obstacle string) {
	hears := func(v cluster.View, name string) bool { // After a reload, a silent node has the status init.
		return slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == name && (n.Status == "up" || n.Status == "active") })
	}
	switch {
	case hears(v, name) && hears(own, v.Node):
		return true, ""
	case own.Node != "":
		return false, fmt.Sprintf(`heartbeat is running on %s, but not in one cluster with %s; see "hb status" on both`, name, v.Node)
	case slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool { return p.Kind == health.KindFencePending && p.Subject == name }):
		return false, fmt.Sprintf(`the old %s has not been fenced; "hb status" shows how to confirm that it is off, and whether that loses data`, name)
	case hears(v, name) || change.GroupsOn(&v, name) > 0:
		return false, fmt.Sprintf(`%s has not yet declared the old %s dead and taken over; see "hb status", and repeat the command`, v.Node, name)
	}
	return false, ""
}

func (n *newcomer) editFiles(ctx context.Context) (err error) {
	var replication netip.Addr
	if n.has("replication") {
		if replication, err = netip.ParseAddr(strings.TrimPrefix(n.value("replication"), n.name+"=")); err != nil || replication.Zone() != "" {
			return usageError("--replication needs the IP address of %s, without a prefix length", n.name)
		}
	}
	if n.current, err = change.Current(ctx, n.Session); err != nil {
		return err
	}
	conf, err := n.current.Config(n.Env())
	if err != nil {
		return err
	}
	peer, err := n.server(ctx, n.peer, conf.HA)
	own, ownErr := n.server(ctx, n.name, conf.HA)
	if err := cmp.Or(err, ownErr); err != nil {
		return err
	}
	if n.joined, err = withNode(n.current, n.Env(), peer, own, replication); err != nil {
		return err
	}
	if err := n.chooseMedia(ctx, conf.HA); err != nil {
		return err
	}
	if err := n.addGateway(conf.HA, own); err != nil {
		return err
	}
	if err := n.chooseDisks(ctx); err != nil {
		return err
	}
	if len(conf.HA.Nodes) == 1 { // The new node must not take the mirrors over on silence.
		if n.joined, _, err = n.withGroupSettings(ctx, n.current, n.joined); err != nil {
			return err
		}
	}
	if n.drbdConf, err = n.joined.DRBD(n.Env(), n.Local); err != nil {
		return err
	}
	if n.fenced, err = n.withFencing(ctx, n.joined); err != nil {
		return err
	}
	n.conf, err = n.fenced.Config(n.Env())
	return err
}

// addGateway gives a cluster that gets its second node the ping node that hb init would have chosen.
func (n *newcomer) addGateway(ha *config.HA, own server) (err error) {
	var a setup.Answers
	if n.has("gateway") {
		if err := a.SetGateway(n.value("gateway")); err != nil {
			return usageError("--gateway: %v", err)
		}
	}
	pings := slices.DeleteFunc(slices.Clone(ha.Media), func(m config.MediaSpec) bool { return !strings.HasPrefix(m.Kind, "ping") })
	switch given := a.Gateway.IsValid(); {
	case a.NoGateway, slices.ContainsFunc(pings, func(m config.MediaSpec) bool { return !given || m.Addr == a.Gateway }), !given && len(ha.Nodes) > 1:
		return nil
	case len(ha.Nodes) > 1:
		return usageError(`--gateway is for the second server; to change the ping node, edit ha.cf and run "hb apply"`)
	case given && !n.Here.AnswersPing(a.Gateway):
		return fmt.Errorf("the gateway %s does not answer ping; correct --gateway, or use --gateway=none", a.Gateway)
	case !given:
		gateways := n.Here.Surroundings().Gateways
		i := slices.IndexFunc(gateways, own.sharesLinkWith)
		if i < 0 || !n.Here.AnswersPing(gateways[i]) {
			return nil
		}
		a.Gateway = gateways[i]
		n.Printf(defaultGatewayNote, a.Gateway)
	}
	e := n.joined.Edit(n.Env())
	e.Add(config.HACfName, design.PingLine(a.Gateway))
	if !slices.ContainsFunc(ha.Respawn, func(r config.RespawnSpec) bool { return r.Builtin == "ipfail" }) {
		e.Add(config.HACfName, design.IPFailLine)
	}
	n.joined, err = e.Done()
	return err
}

func (n *newcomer) chooseDisks(ctx context.Context) (err error) {
	has := func(r *drbd.Resource) bool { return storage.HostOf(r, n.name) != nil }
	if n.mirrors, err = n.observeMirrors(ctx, n.joined, has); err != nil {
		return err
	}
	before := n.joined
	if n.joined, err = n.withChosenDisks(ctx, before, n.mirrors, n.name); err != nil || maps.Equal(before, n.joined) {
		return err
	}
	n.mirrors, err = n.observeMirrors(ctx, n.joined, has)
	return err
}

// steps starts heartbeat as soon as the mirrors are connected. dopd then protects them, and the node completes its
// synchronization even if hb is interrupted.
func (n *newcomer) steps(ctx context.Context) (steps []run.Step, err error) {
	if !n.member {
		steps, err = n.prepareSteps(ctx)
	} else if !maps.Equal(n.current, n.joined) {
		err = fmt.Errorf(`%s is already a member; change its addresses with "hb apply", and its disk with "hb disk replace"`, n.name)
	}
	if err != nil {
		return nil, err
	}
	attach, connect, err := n.rebuildSteps(ctx, n.mirrors, n.name)
	if err != nil {
		return nil, err
	}
	steps = slices.Concat([]run.Step{{Text: "Set up ssh to and from " + n.name + ".", Run: func(ctx context.Context) error { return n.exchangeKeys(ctx, n.name) }}}, steps, attach)
	if !maps.Equal(n.current, n.joined) {
		steps = append(steps, run.Step{Text: "Add " + n.name + " to the files of the running cluster.", Run: func(ctx context.Context) error {
			return change.Apply(ctx, n.Session, n.joined, change.Options{Services: change.NoServices, KeepWarnings: true, Inverse: `go back to one server with "hb remove --all"`,
				Expected: []string{model.KindNodeDead, "node_never_heard", "link_dead", "mirror_replication_lost", "mirror_resync"}})
		}})
	}
	if steps = append(steps, connect...); !n.member {
		steps = append(steps, run.Step{Text: "Start heartbeat on " + n.name + ".", Run: n.start})
	}
	if len(n.mirrors) > 0 {
		steps = append(steps, n.syncStep(n.mirrors))
	}
	if !maps.Equal(n.joined, n.fenced) {
		steps = append(steps, run.Step{Text: "Test the fence devices and bring them into effect.", Run: func(ctx context.Context) error {
			return change.Apply(ctx, n.Session, n.fenced, change.Options{Services: change.NoServices})
		}})
	}
	return append(steps, run.Step{Text: "Make sure that " + n.name + " joins at boot and is ready to take over.", Run: n.finish}), nil
}

// exchangeKeys lets a new node and the others log in to each other.
func (c *call) exchangeKeys(ctx context.Context, name string) error {
	for _, node := range c.Reached() {
		if node == name {
			continue
		}
		if err := cmp.Or(c.Trust(ctx, node, name), c.Trust(ctx, name, node)); err != nil {
			return err
		}
		if err := c.TestLogin(ctx, name, node); err != nil {
			c.Printf("    Warning: ssh to %s still fails on %v", node, err)
		}
	}
	return nil
}

func (n *newcomer) start(ctx context.Context) error {
	if err := n.awaitMirrors(ctx, n.mirrors, func(m disks.Mirror) bool { return m[0].Connected() }); err != nil {
		return err
	}
	h := n.On(n.name)
	for _, action := range []host.UnitAction{host.Enable, host.BeginStart} {
		if err := h.Systemctl(ctx, action, n.mirrorUnits()...); err != nil {
			return err
		}
	}
	if err := h.JoinCluster(ctx, n.peer, min(n.conf.HA.Initdead/2, 30*time.Second), n.conf.HA.UDPPort); err != nil {
		return err
	}
	n.Without = slices.DeleteFunc(n.Without, func(node string) bool { return node == n.name })
	return nil
}

func (n *newcomer) mirrorUnits() []string {
	if len(n.mirrors) == 0 {
		return nil
	}
	return []string{"drbd.service"}
}

// finish does not wait for OK, because the cluster may have problems that have nothing to do with the new node.
func (n *newcomer) finish(ctx context.Context) error {
	if err := n.On(n.name).Systemctl(ctx, host.Enable, append(n.mirrorUnits(), "heartbeat.service")...); err != nil { // It may have been started by hand.
		return err
	}
	compared := time.Now().Add(30 * time.Second) // A difference that outlasts this is in a file that cannot be copied.
	for _, node := range n.Reached() {
		if err := n.AwaitView(ctx, node, 2*time.Minute, func(v cluster.View) (string, error) {
			if !slices.ContainsFunc(v.Nodes, func(o cluster.NodeView) bool { return o.Name == n.name && o.Status == "active" }) ||
				slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool {
					return p.Severity == health.Busy || p.Kind == model.KindDrift && time.Now().Before(compared)
				}) {
				return v.Health.Summary, nil
			}
			return "", nil
		}); err != nil {
			return err
		}
	}
	found, err := n.On(n.name).Check(ctx, nil)
	for _, f := range found.Failures() {
		err = errors.Join(err, fmt.Errorf("%s: %s\n    -> %s", f.Place, f.Text, f.Remedy))
	}
	if err != nil {
		return fmt.Errorf("%s has joined, but \"hb check\" fails there:\n%w", n.name, err)
	}
	if err := change.Baseline(ctx, n.Session); err != nil {
		return err
	}
	return n.drill(ctx)
}

// drill finds what no check of the files can, such as a missing locale, before the operator relies on the new node.
func (n *newcomer) drill(ctx context.Context) error {
	drills, err := n.Drills(ctx, n.name, func(_ cluster.GroupView, last cluster.DrillView) bool {
		return last.Result != string(drillstate.Passed)
	})
	if i := slices.IndexFunc(drills, func(d run.Drill) bool { return d.Outcome == drillstate.Failed }); i >= 0 {
		return fmt.Errorf("%s has joined, but the %s\nProvide what is missing there, and repeat the command", n.name, drills[i])
	}
	return err
}
