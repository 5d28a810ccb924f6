package daemon

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/internal/proc"
)

// This file brings "ResourceManager takegroup" and "givegroup" to the core, with what only
// the daemon can know: whether the caller is a script that the running job waits for.

// byHand answers the requests takegroup and givegroup: KEY MARK CALLER, see tools.
func (d *Daemon) byHand(ctx context.Context, p ctl.Peer, verb string, args []string) (any, error) {
	if len(args) != 3 {
		return nil, fmt.Errorf("usage: %s KEY MARK CALLER", verb)
	}
	ev := cluster.ByHand{ID: d.requests.ids.Add(1), Kind: model.Acquire}
	if verb == "givegroup" {
		ev.Kind = model.Release
	}
	ev.Groups = d.conf.Resources.GroupsWith(d.secrets.Resolve(args[0]))
	if len(ev.Groups) == 0 {
		return ctl.GroupReply{Verdict: cluster.HandRefused.String(),
			Text: "heartbeat does not know group " + d.secrets.Text(args[0]) + " yet: run \"systemctl reload heartbeat\" (or \"heartbeat -r\") to read haresources again"}, nil
	}
	a, err := d.requests.hands.Request(ctx, d.loop, ev.ID, func() {
		switch {
		case args[2] == "rc":
			ev.From = cluster.FromRC
		case d.resources.RunsJob(args[1]),
			d.resources.Busy() && args[1] == "-" && descends(p.PID, os.Getpid()):
			ev.From = cluster.FromJob
		case p.PID != d.requests.lastByHand: // The command repeats its request while the cluster is busy.
			d.requests.lastByHand = p.PID
			text := d.secrets.Text("ResourceManager " + verb + " " + args[0] + " was run by hand")
			d.log.Infof("%s", text)
			d.record.Said(text)
		}
		d.step(ev)
	})
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return ctl.GroupReply{Verdict: a.Verdict.String(), Text: a.Text, Exit: a.Exit}, nil
}

// descends follows the parents of a process up to another.
func descends(pid, from int) bool {
	for range 64 {
		if pid == from {
			return true
		}
		if pid <= 1 {
			return false
		}
		_, pid = proc.Stat(pid)
	}
	return false
}
