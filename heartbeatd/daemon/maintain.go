package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
)

func (p Paths) maintenance() string { return filepath.Join(p.State, "hb_maintenance") }

// maintenance is what the daemon needs for hb_maint.
type maintenance struct {
	asked askers[uint64, cluster.MaintainDone] // the loop's
	mu    sync.Mutex                           // one command at a time, and its file
}

// maintain answers the request of hb_maint: on [REASON...], off. What it answers is on the disk.
func (d *Daemon) maintain(ctx context.Context, args []string) (any, error) {
	if len(args) == 0 || args[0] != "on" && args[0] != "off" || args[0] == "off" && len(args) > 1 {
		return nil, errors.New("usage: maintain on [REASON...]|off")
	}
	d.maint.mu.Lock()
	defer d.maint.mu.Unlock()
	ev := cluster.Maintain{ID: d.questions.Add(1), On: args[0] == "on", Reason: strings.Join(args[1:], " ")}
	a, err := d.maint.asked.ask(ctx, d, ev.ID, func() { d.step(ev) })
	if err != nil || !a.Changed {
		return a, err
	}
	if err := d.keepMaintenance(a.Now, a.Holds); err != nil {
		return nil, fmt.Errorf("maintenance mode is %s, but this could not be saved for the next start of heartbeat: %w", args[0], err)
	}
	return a, nil
}

// maintained is what an earlier run knew in maintenance. One that executed itself again has told it.
func (d *Daemon) maintained() (cluster.Maintenance, *state.Held) {
	m, err := state.ReadMaintenance(d.paths.maintenance())
	if err != nil {
		d.log.Errorf("%v", err)
	}
	if d.opt.restart {
		m.Left = nil
	}
	return cluster.Maintenance{Since: m.Since, Reason: m.Reason}, m.Left
}

// keepMaintenance writes the file: whatever ends this run, the next one knows what the node holds.
func (d *Daemon) keepMaintenance(m cluster.Maintenance, s cluster.Saved) error {
	h := d.heldBy(s)
	return state.WriteMaintenance(d.paths.maintenance(), state.Maintenance{Since: m.Since, Reason: m.Reason, Left: &h})
}
