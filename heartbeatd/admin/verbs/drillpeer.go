package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// exitDrillFailed is the exit code of hb_drill for a drill that was attempted.
const exitDrillFailed exitCode = 3

var errDrillInterrupted = errors.New("interrupted")

// peerDrill is the common part of the drills that reset a node. That is always the peer, because the verb must survive to
// see the result. It keeps no progress: the cluster recovers without it, and a repetition is a new drill.
type peerDrill struct {
	*call
	peer   string
	groups []cluster.GroupView // These run on the peer.
	boot   string              // This is the peer's boot ID. It is set when the peer is about to be reset.
}

func runPeerDrill(ctx context.Context, c *call) error {
	if c.has("watchdog") {
		return runWatchdogDrill(ctx, c)
	}
	return runFenceDrill(ctx, c)
}

func (d *peerDrill) findPeer(ctx context.Context) (err error) {
	if len(d.Nodes) != 2 {
		return errors.New("the drill needs a cluster of two nodes")
	}
	d.peer = d.Nodes[1-slices.Index(d.Nodes, d.Local)]
	d.groups, err = d.ready(ctx)
	return err
}

// failure says whether err has ended the drill before or after it began.
func (d *peerDrill) failure(err error) error {
	if d.boot == "" {
		return fmt.Errorf("%w\nNothing was switched", err)
	}
	return fmt.Errorf("the drill has failed: %w%w", err, exitDrillFailed)
}

// ready fails unless the cluster can lose the peer. It returns the groups that run there.
func (d *peerDrill) ready(ctx context.Context) ([]cluster.GroupView, error) {
	if err := d.Unreachable(d.peer); err != nil {
		return nil, err
	}
	if err := d.AwaitOK(ctx, 5*time.Second); err != nil {
		return nil, err
	}
	v, err := d.View(ctx, d.Local)
	if text := outOfSync(v); text != "" {
		return nil, errors.New(text)
	}
	for _, g := range v.Groups { // AwaitOK accepts advisory problems.
		if why := proof.OtherVersion(&v, g, d.Local); why != "" {
			return nil, errors.New(why)
		}
		for _, p := range g.Proofs {
			if p.Name == proof.Failover && !proof.Holds(p) {
				return nil, fmt.Errorf("group %s runs, but %s", g.Label(), p.Text)
			}
		}
	}
	return slices.DeleteFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner != d.peer || g.Disabled }), err
}

// outOfSync also covers the mirrors that belong to no group.
func outOfSync(v cluster.View) string {
	for _, disk := range v.Disks {
		if disk.Disk != "UpToDate" || disk.PeerDisk != "UpToDate" {
			return "the mirror " + disk.Resource + " is not in sync"
		}
	}
	return ""
}

func labelsOf(groups []cluster.GroupView) string {
	var labels []string
	for _, g := range groups {
		labels = append(labels, g.Label())
	}
	return strings.Join(labels, ", ")
}

// checkAgain repeats the checks, because the operator may have taken long to answer. It returns the peer's boot ID.
func (d *peerDrill) checkAgain(ctx context.Context) (string, error) {
	groups, err := d.ready(ctx)
	if err != nil {
		return "", err
	}
	if labelsOf(groups) != labelsOf(d.groups) {
		return "", errors.New("a group has moved since the plan was shown")
	}
	boot, err := d.On(d.peer).BootID(ctx)
	if err != nil || boot == "" {
		return "", cmp.Or(err, errors.New(d.peer+" has no boot ID"))
	}
	return boot, nil
}

func (d *peerDrill) awaitBoot(ctx context.Context, otherwise string) error {
	return d.Await(ctx, bootTime, func() (string, error) {
		boot, err := d.On(d.peer).BootID(ctx)
		switch {
		case err != nil:
			return d.peer + " does not answer yet", nil
		case boot == d.boot:
			return "", fmt.Errorf("%s has the same boot ID as before, so %s", d.peer, otherwise)
		}
		return "", nil
	})
}

func (d *peerDrill) awaitRecovery(ctx context.Context) error {
	if err := d.AwaitOK(ctx, recoveryTime); err != nil {
		return err
	}
	return d.AwaitView(ctx, d.Local, bootTime, func(v cluster.View) (string, error) { return outOfSync(v), nil })
}
