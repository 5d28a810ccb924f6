package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/outage"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/filetext/typed"
)

// fenceDrill is one run of hb drill --fence.
type fenceDrill struct {
	peerDrill
	devices []fencer.DrillDevice
	ask     func(context.Context) error // It is nil without --url and --tcp.
	wait    time.Duration

	outage   string
	unserved error // The groups did not fail over.
}

func runFenceDrill(ctx context.Context, c *call) error {
	d := &fenceDrill{peerDrill: peerDrill{call: c}}
	if err := d.checkOptions(); err != nil {
		return err
	}
	if err := d.prepare(ctx); err != nil {
		return fmt.Errorf("%w\nNothing was switched", err)
	}
	steps := d.steps()
	if err := d.Propose(ctx, steps); err != nil {
		return err
	}
	err := d.Perform(ctx, steps)
	err = errors.Join(d.unserved, err)
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf(`%w; heartbeat completes a fence operation that has begun, and "hb status" shows the present state`, errDrillInterrupted)
	case err != nil:
		return d.failure(err)
	case d.has("active"):
		d.Printf("Passed: %s can fence %s. The outage was %s.", d.Local, d.peer, d.outage)
	default:
		d.Printf("Passed: %s can fence %s. A failover needs the other direction. To prove it, run on %[2]s: hb drill --fence --active", d.Local, d.peer)
	}
	return nil
}

func (d *fenceDrill) checkOptions() error {
	d.wait, _ = typed.Time(cmp.Or(d.value("wait"), "1m"))
	switch {
	case !d.has("fence"):
		return usageError("--active needs --fence")
	case slices.ContainsFunc([]string{"back", "standby", "forget", "confirm", "json", "socket", "without"}, d.has):
		return usageError("--fence can only be combined with --active, --url, --tcp and --wait")
	case !d.has("active") && (len(d.Args) > 0 || slices.ContainsFunc([]string{"url", "tcp", "wait"}, d.has)):
		return usageError("GROUP, --url, --tcp and --wait are for measuring an outage, so they need --active")
	case len(d.options["url"])+len(d.options["tcp"]) > 1:
		return usageError("only one --url or --tcp option is allowed")
	case d.wait <= 0:
		return usageError("--wait: %q is not a valid duration; use a value such as 30s or 5m", d.value("wait"))
	}
	return nil
}

func (d *fenceDrill) prepare(ctx context.Context) (err error) {
	if err := d.findPeer(ctx); err != nil {
		return err
	}
	switch {
	case len(d.groups) > 0 && !d.has("active"):
		return fmt.Errorf("the drill fences the peer, and %s runs %s. Add --active to interrupt that, or run the drill on %[1]s to fence %[3]s", d.peer, labelsOf(d.groups), d.Local)
	case len(d.groups) == 0 && d.has("active"):
		return fmt.Errorf("the drill fences the peer, and %s runs no group. Leave out --active, or run this command on %[1]s to fence %s", d.peer, d.Local)
	}
	if err := d.chooseProbe(ctx); err != nil {
		return err
	}
	if d.devices, err = d.Here.DrillDevices(ctx, d.peer); err != nil {
		return fmt.Errorf("heartbeat cannot list its fence devices; restart it if it has been upgraded: %w", err)
	}
	if len(d.devices) == 0 {
		return fmt.Errorf("%s has no fence device that can cut the power of %s", d.Local, d.peer)
	}
	return d.compareIDs(ctx)
}

func (d *fenceDrill) chooseProbe(ctx context.Context) (err error) {
	option, to, group := "tcp", d.value("tcp"), 0
	if len(d.Args) > 0 {
		if group, err = overview.FindGroup(d.groups, d.Args[0]); err != nil {
			return fmt.Errorf("on %s: %w", d.peer, err)
		}
	}
	switch {
	case d.has("url"):
		option, to = "url", d.value("url")
	case !d.has("tcp"):
		return nil
	case outage.IsPort(to):
		address, ok := outage.AddressOf(d.groups[group], d.Dir)
		if !ok {
			return usageError("%s has no virtual IP; use --tcp=HOST:%s", d.groups[group].Label(), to)
		}
		to = net.JoinHostPort(address.String(), to)
	}
	if d.ask, err = outage.Asker(option, to); err != nil {
		return usageError("--%s: %v", option, err)
	}
	if err := d.ask(ctx); err != nil {
		return fmt.Errorf("the service does not answer even before the drill: %w", err)
	}
	return nil
}

// compareIDs judges all devices, because the daemon uses the next one if one fails.
func (d *fenceDrill) compareIDs(ctx context.Context) error {
	ids := map[string]fencer.SystemID{}
	for _, node := range d.Nodes {
		text, err := d.On(node).ReadText(ctx, fencer.DMIFile)
		if err != nil {
			return err
		}
		ids[node], _ = fencer.ParseSystemID(text)
	}
	own, peer := ids[d.Local], ids[d.peer]
	for _, device := range d.devices {
		id, known := fencer.ParseSystemID(device.SystemID)
		doubt := device.Unknown
		switch {
		case !known:
		case id.Matches(own) && id.Matches(peer):
			doubt = "both nodes have the same DMI UUID"
		case id.Matches(own):
			return fmt.Errorf("%s for %s is the BMC of %s itself; correct the addresses in ha.cf, which may be swapped", device.Type, d.peer, d.Local)
		case peer == fencer.SystemID{}:
			doubt = d.peer + " has no DMI UUID, or a placeholder"
		case id.Matches(peer):
			d.Printf("%s reports the system ID of %s (%s).", device.Type, d.peer, peer)
			continue
		default:
			return fmt.Errorf("%s reports the system ID %s, but %s has %s, so it may switch another server; check its address in ha.cf", device.Type, id, d.peer, peer)
		}
		d.Printf("WARNING: hb cannot verify that %s belongs to %s, because %s. A wrong address or plug in ha.cf would switch off another machine.", device.Type, d.peer, doubt)
	}
	return nil
}

func (d *fenceDrill) steps() []run.Step {
	fence := "CUT THE POWER of " + d.peer + ". Writes to a mirror pause until the cluster has noticed that."
	if d.has("active") {
		fence = "CUT THE POWER of " + d.peer + ", which INTERRUPTS " + labelsOf(d.groups) + ", and measure the outage."
	}
	boot := "Wait until " + d.peer + " has booted again."
	if slices.ContainsFunc(d.devices, func(device fencer.DrillDevice) bool { return device.StaysOff }) {
		boot += " POWER IT ON BY HAND, because its fence device leaves it off."
	}
	return []run.Step{
		{Text: fence, Run: d.fence},
		{Text: boot, Run: func(ctx context.Context) error { return d.awaitBoot(ctx, "the fence device has not cut its power") }},
		{Text: "Wait until the mirrors are in sync and the status is OK, and record the result.", Run: d.finish},
	}
}

func (d *fenceDrill) fence(ctx context.Context) error {
	boot, err := d.checkAgain(ctx)
	if err != nil {
		return err
	}
	if err := d.record(ctx, false); err != nil { // After a failure, the peer may be unreachable.
		return err
	}
	var prober *outage.Prober
	if d.ask != nil {
		prober = outage.NewProber(ctx, d.ask)
		defer prober.Stop()
	}
	d.boot = boot
	began := time.Now()
	used, err := d.Here.Fence(ctx, d.peer)
	if err != nil {
		return err
	}
	d.Printf("    %s was fenced with %s.", d.peer, strings.Join(used, " and "))
	if len(used) < len(d.devices) {
		d.Printf("    This does not prove its other fence devices.")
	}
	d.unserved = d.AwaitView(ctx, d.Local, bootTime, d.failingOver)
	d.outage = fmt.Sprintf("at most %.1f s", time.Since(began).Seconds())
	if d.unserved == nil && prober != nil {
		d.outage, d.unserved = prober.Result(ctx, d.wait, "failover")
	}
	return nil
}

// failingOver accepts a group on the peer once that is back, because the group may be allowed only there.
func (d *fenceDrill) failingOver(v cluster.View) (waiting string, err error) {
	back := v.Stable && slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == d.peer && n.Status == "active" })
	for _, g := range v.Groups {
		switch {
		case !slices.ContainsFunc(d.groups, func(old cluster.GroupView) bool { return old.Home == g.Home && old.Key == g.Key }):
		case g.State == "failed":
			return "", fmt.Errorf("%s did not start: %s", g.Label(), g.Reason)
		case g.State != "running", g.Owner != d.Local && !back:
			waiting = g.Label() + " is not running yet"
		}
	}
	return waiting, nil
}

func (d *fenceDrill) finish(ctx context.Context) error {
	if err := d.awaitRecovery(ctx); err != nil {
		return err
	}
	return d.record(ctx, d.unserved == nil)
}

func (d *fenceDrill) record(ctx context.Context, passed bool) error {
	for _, node := range d.Reached() {
		if err := d.On(node).NoteFenceDrill(ctx, d.peer, passed); err != nil {
			return err
		}
	}
	return nil
}
