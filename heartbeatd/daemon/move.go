package daemon

import (
	"context"
	"errors"
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// moveGroup handles the request "move here|away GROUP". It returns when the switchover has begun.
func (d *Daemon) moveGroup(ctx context.Context, args []string) error {
	if len(args) != 2 || args[0] != "here" && args[0] != "away" {
		return errors.New("usage: move here|away GROUP")
	}
	if d.conf.Resources == nil {
		return errors.New("heartbeat manages no groups")
	}
	group, err := d.conf.FindGroup(d.secrets.Resolve(args[1]))
	if err != nil {
		return errors.New(d.secrets.Text(err.Error()))
	}
	ev := cluster.MoveGroup{Group: group, Here: args[0] == "here"}
	return d.loop.Do(ctx, func() error {
		defer d.step(ev)
		if err := d.node.CheckMove(ev); err != nil {
			return errors.New(d.secrets.Text(err.Error()))
		}
		return nil
	})
}

// declareOff answers hb_takeover --off. It returns the reason for a refusal.
func (d *Daemon) declareOff(ctx context.Context, node string, force bool) error {
	return d.loop.Do(ctx, func() error {
		err := d.node.CheckOff(node)
		if loss := cluster.WorstLoss(d.node.View().Groups); err == nil && loss.Answer == arbiter.CertainLoss && !force {
			return fmt.Errorf("refused: %s; start %s, or give them up with --force", loss.Text, node)
		}
		d.step(cluster.IsOff{Node: node})
		return err
	})
}
