package verbs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/redact"
)

// This file has the steps of hb remove for groups that the cluster no longer runs.

// errNotRunning ends a removal that has done all its work, although a service does not start.
var errNotRunning = errors.New("fix the cause, and repeat the command")

// lostContact reports whether an error says nothing about the request that has failed.
func lostContact(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, host.ErrCut)
}

// dissolveSteps takes the keeper's disks out of the mirror last, so that the peer's copy is never the only one that
// DRBD would accept.
func (c *call) dissolveSteps(r *removal) (steps []run.Step) {
	for _, node := range append(c.leavers(r), r.Keeper) {
		var volumes []storage.MirroredVolume
		var names []string
		for _, g := range r.Groups {
			for _, v := range g.Volumes {
				if v.Disks[node] != "" {
					volumes, names = append(volumes, v), append(names, v.Disks[node])
				}
			}
		}
		if len(volumes) == 0 {
			continue
		}
		steps = append(steps, run.Step{Text: "Take " + change.List(names) + " on " + node + " out of DRBD. The data stays.", Run: func(ctx context.Context) error {
			h := c.On(node)
			for _, v := range volumes {
				if err := h.TakeDownMirror(ctx, v.Resource); err != nil {
					return err
				}
				if err := c.forgetMirror(ctx, node, v.Minor, v.Disks[node]); err != nil {
					return err
				}
				if err := provision.RemoveSettings(ctx, c.Session, node, v.Resource); err != nil {
					return err
				}
			}
			return nil
		}})
	}
	return steps
}

// startSteps goes on with the other groups if one does not start. The last step reports all failures.
func (c *call) startSteps(r *removal) (steps []run.Step) {
	var failures []error
	for i, g := range r.Groups {
		steps = append(steps, run.Step{Text: "On " + r.Keeper + ", now and at each boot: " + g.Summary() + ".", Run: func(ctx context.Context) error {
			err := c.startAlone(ctx, c.On(r.Keeper), g)
			if err != nil && lostContact(ctx, err) {
				return err
			}
			if err != nil {
				failures = append(failures, fmt.Errorf("%s does not run: %w", g.Name, err))
			} else {
				c.Printf("%s runs on %s without the cluster.", g.Name, r.Keeper)
			}
			if i < len(r.Groups)-1 {
				return nil
			}
			return c.endRemoval(ctx, r, errors.Join(failures...))
		}})
	}
	return steps
}

// endRemoval follows the last start. The cluster is free for other work even if a service does not run.
func (c *call) endRemoval(ctx context.Context, r *removal, failure error) error {
	end := c.endOutage
	if failure != nil { // The note stays, so that the daemons report the outage.
		end = c.disarmResume
	}
	if err := end(ctx); err != nil {
		return errors.Join(failure, err)
	}
	stage := removalDone
	if r.All && failure != nil { // The record is deleted with the cluster's files.
		stage = removalVerified
	} else if r.All {
		stage = removalStarted
	}
	r.NotRunning = failure != nil
	if err := c.advanceRemoval(ctx, r, stage); err != nil || failure == nil {
		return errors.Join(failure, err)
	}
	err := fmt.Errorf("%w\n%s has the current data; %w", failure, r.Keeper, errNotRunning)
	if r.All {
		return err
	}
	return fmt.Errorf("%w\nIf the service is no longer needed, run \"hb remove %s --leave-stopped\"", err, r.Groups[0].Name)
}

// startAlone starts a group, now and at each boot.
func (c *call) startAlone(ctx context.Context, h host.Host, g *storage.Standalone) error {
	site, err := c.prepareSite(ctx, h, g)
	if err != nil {
		return err
	}
	units, err := installUnits(ctx, h, g, site)
	if err != nil {
		return err
	}
	sockets, err := startUnits(ctx, h, g, units)
	if err == nil && len(sockets) > 0 {
		g.AddTriggers(sockets)
		_, err = installUnits(ctx, h, g, site)
	}
	if err != nil {
		return err
	}
	for _, p := range g.Parts {
		if !p.HasStatus {
			continue
		}
		if runs, err := ensureScriptRuns(ctx, h, site.Locate(p.Word)); err != nil {
			return err
		} else if !runs {
			return fmt.Errorf("the script of %s reports that it is stopped; see journalctl -u 'standalone-*'", redact.Word(p.Word))
		}
	}
	return nil
}

// ensureScriptRuns starts a script that its unit has left stopped. That unit stays active when the service dies, so
// systemd does not start it when the verb is repeated.
func ensureScriptRuns(ctx context.Context, h host.Host, script storage.Target) (bool, error) {
	runs := func() (bool, error) {
		found, err := h.Services(ctx, []storage.Target{script})
		return err == nil && len(found[0].Running) > 0, err
	}
	if ok, err := runs(); ok || err != nil {
		return ok, err
	}
	if err := h.RunResource(ctx, script, "start"); err != nil {
		return false, err
	}
	pace.Sleep(ctx, 2*time.Second) // A service that cannot work often ends at once.
	return runs()
}

// prepareSite lets the resource scripts add the addresses, because they choose the interface and announce the address.
func (c *call) prepareSite(ctx context.Context, h host.Host, g *storage.Standalone) (storage.Site, error) {
	site := storage.Site{Devices: map[string]string{}, Locate: c.Here.Locate}
	fstab, err := h.ReadText(ctx, host.Fstab)
	if next := g.Fstab(fstab); err == nil && next != fstab {
		err = h.WriteFstab(ctx, next)
	}
	for _, p := range g.Parts {
		switch device := catalog.DevicePath(p.Mount.Device); {
		case err != nil:
		case p.Address.IsValid():
			err = h.RunResource(ctx, site.Locate(p.Word), "start")
		case strings.HasPrefix(device, "/dev/"):
			site.Devices[device], err = h.StableName(ctx, device)
		}
	}
	if err == nil {
		site.Links, err = h.Addresses(ctx)
	}
	return site, err
}

func installUnits(ctx context.Context, h host.Host, g *storage.Standalone, site storage.Site) ([]string, error) {
	files, units, err := g.Units(site)
	if err != nil {
		return nil, err
	}
	return units, h.InstallUnits(ctx, files, units)
}

// startUnits returns the sockets that run although they are not in the group. Version 0.2.0 disabled a service's socket
// without a record. Some packages have a socket that is meant to stay disabled, so it is tried only after a failure.
func startUnits(ctx context.Context, h host.Host, g *storage.Standalone, units []string) (running []string, err error) {
	sockets, running, err := loadedUnits(ctx, h, g.Siblings(".socket"))
	if err != nil {
		return nil, err
	}
	failure := h.Systemctl(ctx, host.StartAndWatch, units...)
	if failure == nil || len(sockets) == len(running) || lostContact(ctx, failure) {
		return running, failure
	}
	var services []string
	for _, socket := range sockets {
		services = append(services, strings.TrimSuffix(socket, ".socket")+".service")
	}
	if err := h.Systemctl(ctx, host.Stop, services...); err != nil { // A socket does not start while its service restarts.
		return nil, err
	}
	var order []string
	for _, unit := range units {
		if i := slices.Index(services, unit); i >= 0 {
			order = append(order, sockets[i])
		}
		order = append(order, unit)
	}
	err = h.Systemctl(ctx, host.StartAndWatch, order...)
	if err == nil || lostContact(ctx, err) {
		return sockets, err
	}
	return nil, errors.Join(failure, h.Systemctl(ctx, host.Stop, sockets...))
}

// loadedUnits returns those of the units that a host has, and those that run.
func loadedUnits(ctx context.Context, h host.Host, units []string) (loaded, running []string, err error) {
	if len(units) == 0 {
		return nil, nil, nil
	}
	var targets []storage.Target
	for _, unit := range units {
		targets = append(targets, storage.Target{Unit: unit})
	}
	found, err := h.Services(ctx, targets)
	for i, f := range found {
		if f.Kind != "" {
			loaded = append(loaded, units[i])
		}
		if slices.Contains(f.Running, units[i]) {
			running = append(running, units[i])
		}
	}
	return loaded, running, err
}

// forgetMirror does not let a failed disk prevent the removal.
func (c *call) forgetMirror(ctx context.Context, node string, minor int, disk string) error {
	h := c.On(node)
	own, err := h.InspectCopy(ctx, disks.Copy{Node: node, Volume: drbd.Volume{Minor: minor, Disk: disk, MetaDisk: drbd.MetaInternal}})
	if err != nil {
		return err
	}
	if own.ReadError != "" {
		c.Printf("    Warning: %s on %s keeps its DRBD metadata, because it cannot be read (%s).", disk, node, own.ReadError)
		disk = ""
	}
	return h.ForgetMirror(ctx, minor, disk)
}
