package tools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// takeoverFromOff is hb_takeover --off NODE, the operator's confirmation that a lost node is powered off.
func (s switchover) takeoverFromOff(args []string, stderr io.Writer) int {
	if len(args) != 1 {
		_, _ = fmt.Fprintln(stderr, "usage: hb takeover --off NODE [--force]: declares that the unreachable NODE is powered off, so that this node takes over")
		return 1
	}
	node, request := args[0], args
	v, err := s.view()
	if err != nil {
		return fail(stderr, s.verb(), err)
	}
	loss := cluster.WorstLoss(v.Groups)
	if !slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node && n.Status == "dead" }) {
		loss = model.DataLoss{} // The daemon refuses, and says why.
	}
	if err := s.acceptLoss(loss, "start "+node+" or reconnect it", stderr); err != nil {
		return fail(stderr, s.verb(), err)
	}
	if s.force && loss.Text != "" {
		request = []string{node, "force"}
	}
	if err := ctl.Do(context.Background(), s.socket, nil, "off", request...); err != nil {
		return fail(stderr, s.verb(), err)
	}
	_, _ = fmt.Fprintf(stderr, "hb takeover: this node is taking over from %s. Reconnect that node before you power it on\n", node)
	if v.Quorum != nil && v.Quorum.Witness != nil && v.Quorum.Witness.Baton != v.Node {
		_, _ = fmt.Fprintf(stderr, "hb takeover: %s must stay off until this node has the vote of the witness; \"hb status\" warns until then\n", node)
	}
	if slices.ContainsFunc(v.Mirrors, func(m model.MirrorView) bool { return m.Disk != "UpToDate" }) {
		_, _ = fmt.Fprintln(stderr, `hb takeover: a disk that is not UpToDate may need one more command, which "hb status" shows unless the group is stopped on purpose`)
	}
	return 0
}

// view returns the daemon's View with a new reading of the mirrors.
func (s switchover) view() (cluster.View, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = ctl.Do(ctx, s.socket, nil, "refresh") // A resync may just have ended.
	ctx, cancel = context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return ctl.View(ctx, s.socket)
}

// acceptLoss returns nil if the takeover may go ahead despite what it could lose.
func (s switchover) acceptLoss(loss model.DataLoss, safeWay string, stderr io.Writer) error {
	switch {
	case !loss.Answer.Exceeds(arbiter.NoLoss):
		return nil
	case !s.force && (loss.Answer == arbiter.CertainLoss || s.ask == nil):
		return fmt.Errorf("refused: %s. To keep them, %s; to give them up, repeat the command with --force", loss.Text, safeWay)
	}
	_, _ = fmt.Fprintf(stderr, "%s: warning: %s. The safe way is to %s.\n", s.verb(), loss.Text, safeWay)
	if !s.force && !s.ask("Take over and accept that loss?") {
		return errors.New("nothing was changed")
	}
	return nil
}
