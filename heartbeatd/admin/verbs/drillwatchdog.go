package verbs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// watchdogDrill is one run of hb drill --watchdog. The peer's daemon keeps sending heartbeats while it leaves its watchdog
// unfed, so the last heartbeat shows the time of the reset.
type watchdogDrill struct {
	peerDrill
	result cluster.WatchdogDrill
}

// watchdogSlack is how long after its timeout a punctual device can let the node send a heartbeat.
const watchdogSlack = 400 * time.Millisecond

func runWatchdogDrill(ctx context.Context, c *call) error {
	if len(c.Args) > 0 || slices.ContainsFunc([]string{"fence", "active", "url", "tcp", "wait", "back", "standby", "forget", "confirm", "json", "socket", "without"}, c.has) {
		return usageError("--watchdog takes no group, and can only be combined with -n and -y")
	}
	d := &watchdogDrill{peerDrill: peerDrill{call: c}}
	if err := d.prepare(ctx); err != nil {
		return fmt.Errorf("%w\nNothing was switched", err)
	}
	steps := []run.Step{
		{Text: "Stop feeding the watchdog of " + d.peer + ", which RESETS that node, and measure the delay. Writes to a mirror pause until the cluster has noticed that.", Run: d.expire},
		{Text: "Wait until " + d.peer + " has booted again. IT MAY NOT COME BACK, because some watchdogs halt a machine or power it off. Make sure that you can reach its console.", Run: d.awaitReturn},
		{Text: "Wait until the mirrors are in sync and the status is OK, and record the result.", Run: d.finish},
	}
	if err := d.Propose(ctx, steps); err != nil {
		return err
	}
	err := d.Perform(ctx, steps)
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf(`%w; if the drill has begun, the watchdog still resets %s, and "hb status" shows the present state`, errDrillInterrupted, d.peer)
	case err != nil:
		return d.failure(err)
	}
	d.Printf("Passed: %s.", d.result.Finding())
	d.Printf("If the watchdog of %s is still untested, switch its groups over with \"hb move\", and run this drill on %s.", d.Local, d.peer)
	return nil
}

func (d *watchdogDrill) prepare(ctx context.Context) (err error) {
	if err := d.findPeer(ctx); err != nil {
		return err
	}
	if len(d.groups) > 0 {
		return fmt.Errorf(`the drill resets the peer, and %s runs %s. Switch that over with "hb move", or run the drill on %[1]s to test %[3]s`, d.peer, labelsOf(d.groups), d.Local)
	}
	if d.result, err = d.On(d.peer).WatchdogState(ctx); err != nil {
		return err
	}
	device := d.result.Device
	if d.result.Driver != "" {
		device += " (" + d.result.Driver + ")"
	}
	d.Printf("The watchdog of %s is %s; %s.", d.peer, device, d.result.Expected())
	return nil
}

func (d *watchdogDrill) expire(ctx context.Context) error {
	boot, err := d.checkAgain(ctx)
	if err != nil {
		return err
	}
	d.result.Result = cluster.WatchdogUnfed
	if err := d.record(ctx); err != nil { // The peer may never return.
		return err
	}
	d.boot = boot
	if d.result, err = d.On(d.peer).StarveWatchdog(ctx); err != nil {
		return err
	}
	fed := time.Now()
	if err := d.AwaitView(ctx, d.Local, bootTime, d.measure(fed)); err != nil {
		return err
	}
	if d.result.Result != cluster.WatchdogNoReset {
		d.Printf("    The heartbeats of %s have ended within %.1f s.", d.peer, float64(d.result.DelayMS)/1000)
		return nil
	}
	state, err := d.On(d.peer).WatchdogState(ctx)
	switch {
	case err != nil:
		return err
	case state.Result != cluster.WatchdogNoReset:
		return errors.New(d.peer + " has cancelled the drill, because it was needed or heartbeat was restarted; repeat the drill")
	}
	return d.record(ctx)
}

// measure returns the check that follows the heartbeats of the peer's present incarnation, and sets the result. A status
// that is delayed makes a heartbeat seem later, so the earliest of the times for the same heartbeat counts.
func (d *watchdogDrill) measure(fed time.Time) func(cluster.View) (waiting string, err error) {
	var alive time.Duration      // This is the time of the last heartbeat, or later.
	var arrived [2]time.Duration // These are the times of the last two statuses. The last one was requested after arrived[0].
	var generation uint64
	return func(v cluster.View) (string, error) {
		i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == d.peer })
		if i < 0 {
			return "", errors.New(d.peer + " has left the cluster")
		}
		peer, keepalive := v.Nodes[i], time.Duration(v.KeepaliveMS)*time.Millisecond
		if generation == 0 {
			generation = peer.Generation
		}
		if peer.Generation == generation && peer.LastMS >= 0 {
			now := time.Since(fed)
			if last := now - time.Duration(peer.LastMS)*time.Millisecond; last < alive || last >= arrived[0] {
				alive = max(last, 0)
			}
			arrived = [2]time.Duration{arrived[1], now}
		}
		switch {
		case peer.Generation != generation, peer.Status == model.StatusDead.String():
			d.result.DelayMS = (alive + keepalive).Milliseconds()
			d.result.Result = judgeReset(d.result, alive)
		case alive > d.result.Limit()+keepalive:
			d.result.Result = cluster.WatchdogNoReset
		default:
			return d.peer + " still counts as alive", nil
		}
		return "", nil
	}
}

// judgeReset takes the time of the last heartbeat. A node that is cut off feeds its watchdog until one timeout before its
// deadline, so the device must keep that timeout, unless the backstop does.
func judgeReset(r cluster.WatchdogDrill, alive time.Duration) cluster.WatchdogResult {
	punctual := (alive - watchdogSlack).Milliseconds() <= r.TimeoutMS
	if punctual || r.Backstop && r.DelayMS <= r.TakeoverMS {
		return cluster.WatchdogPassed
	}
	return cluster.WatchdogLate
}

func (d *watchdogDrill) awaitReturn(ctx context.Context) error {
	return d.awaitBoot(ctx, "its heartbeats have ended without a reset; repeat the drill")
}

func (d *watchdogDrill) finish(ctx context.Context) error {
	if err := d.awaitRecovery(ctx); err != nil {
		return err
	}
	return d.record(ctx)
}

// record stores the result on both nodes, and returns it as an error if the device has failed.
func (d *watchdogDrill) record(ctx context.Context) error {
	for _, node := range d.Nodes {
		if err := d.On(node).NoteWatchdogDrill(ctx, d.result); err != nil {
			return err
		}
	}
	if !d.result.Failed() {
		return nil
	}
	return fmt.Errorf("%s\nEnable the reset in the firmware or the hypervisor, or name another watchdog in ha.cf; see hb-drill(8)", d.result.Finding())
}
