package daemon

import (
	"context"
	"errors"

	"example.org/classicha.git/heartbeatd/cluster"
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
	return d.command(ctx, func() error {
		defer d.step(ev)
		if err := d.node.CheckMove(ev); err != nil {
			return errors.New(d.secrets.Text(err.Error()))
		}
		return nil
	})
}

// command runs an operator's request in the main loop, and returns its refusal.
func (d *Daemon) command(ctx context.Context, request func() error) error {
	refusal := make(chan error, 1)
	d.call(func() { refusal <- request() })
	select {
	case err := <-refusal:
		return err
	case <-d.done:
		return errors.New("heartbeat is stopping")
	case <-ctx.Done():
		return ctx.Err()
	}
}
