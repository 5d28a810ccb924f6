package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/state"
)

func (p Paths) maintenance() string { return filepath.Join(p.State, "hb_maintenance") }

// maintain answers the request of hb_maint: on [REASON...], off. What it answers is on the disk.
func (d *Daemon) maintain(ctx context.Context, args []string) (any, error) {
	if len(args) == 0 || args[0] != "on" && args[0] != "off" || args[0] == "off" && len(args) > 1 {
		return nil, errors.New("usage: maintain on [REASON...]|off")
	}
	d.requests.maintaining.Lock()
	defer d.requests.maintaining.Unlock()
	ev := cluster.Maintain{ID: d.requests.ids.Add(1), On: args[0] == "on", Reason: strings.Join(args[1:], " ")}
	a, err := d.requests.maintenance.Request(ctx, d.loop, ev.ID, func() { d.step(ev) })
	if err != nil || !a.Changed {
		return a, err
	}
	if err := d.keepMaintenance(a.Now, a.Holds); err != nil {
		return nil, fmt.Errorf("maintenance mode is %s, but this could not be saved for the next start of heartbeat: %w", args[0], err)
	}
	return a, nil
}

// maintained is what an earlier run knew in maintenance. One that executed itself again has told it.
func (d *Daemon) maintained() (model.Maintenance, *state.Held) {
	m, err := state.ReadMaintenance(d.paths.maintenance())
	if err != nil {
		d.log.Errorf("%v", err)
	}
	if d.opt.restart {
		m.Left = nil
	}
	return model.Maintenance{Since: m.Since, Reason: m.Reason}, m.Left
}

// keepMaintenance writes the file: whatever ends this run, the next one knows what the node holds.
func (d *Daemon) keepMaintenance(m model.Maintenance, s model.Saved) error {
	h := d.resources.Held(s)
	return state.WriteMaintenance(d.paths.maintenance(), state.Maintenance{Since: m.Since, Reason: m.Reason, Left: &h})
}
