package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/daemon/respawn"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// listenControl opens our own socket, for hb_mon and people.
func (d *Daemon) listenControl(ids state.IDs) error {
	s, err := ctl.Listen(ctl.Options{Path: d.paths.control(), GID: ids.GID, View: d.freshView, Handle: d.handle})
	if err != nil {
		return fmt.Errorf("control socket: %w", err)
	}
	d.control = s
	d.onExit(exitEndpoints, "control socket", func() { _ = s.Close() })
	return nil
}

// MediumStatus is a medium as the request "media" shows it.
type MediumStatus struct {
	Kind, Link string
	media.Stats
}

// handle answers what the control socket does not answer itself:
//
//	media             counts of every medium
//	clients           the respawn clients
//	debug [LEVEL]     the debug level, or a new one
//	standby CLASS     as hb_standby
//	takeover CLASS    as hb_takeover
//	move here|away GROUP   as hb_takeover GROUP and hb_standby GROUP
//	reload            as SIGHUP, but a refusal is the reply
//	refresh           the state of the mirrors is read again
//	obstacles         why this standby could not start a group now, by its key
//	certificates      what the TLS ports of the groups on this node present now
//	yield-drill       an automatic standby drill ends, unless the caller is that drill
//	read-drills       the results of the standby drills are read
//	plan [DIR]        what a reload would do, with the files in DIR if that is given
//	files             the files in use, by name
//	takegroup, givegroup KEY MARK CALLER   as ResourceManager, see byhand.go
//	fences            what hb_check --fence has noted of the STONITH devices is read
//	fence-drill ACTION NODE   for hb drill --fence, see package fencing
//	watchdog-drill ACTION     for hb drill --watchdog, see package guard
//	off NODE [force]  as hb_takeover --off
//	bucket            the record of an unsafe store is read, which hb_check has written
//	cleanup [RESOURCE]   as hb_cleanup, see cleanup.go
//	maintain on [REASON...]|off   as hb_maint, see maintain.go
//	link reset [LINK]    as hb_link, see links.go
//	backup GROUP ACTION  as hb backup, see package backups
func (d *Daemon) handle(ctx context.Context, p ctl.Peer, verb string, args []string) (any, error) {
	switch verb {
	case "media":
		out := []MediumStatus{}
		for _, m := range d.links.Media() { // fixed before the socket opens
			out = append(out, MediumStatus{m.Kind(), m.Link(), m.Stats()})
		}
		return public(d.secrets, out), nil
	case "clients":
		return public(d.secrets, append([]respawn.State{}, d.clients.Supervisor().States()...)), nil
	}
	if p.UID != 0 {
		return nil, errors.New("only root may run this command")
	}
	switch verb {
	case "takegroup", "givegroup":
		return d.byHand(ctx, p, verb, args)
	case "fences":
		d.fencing.Devices().Reread()
		d.fencing.Devices().Relist()
		d.fencing.Report()
		return nil, nil
	case "fence-drill":
		return d.fencing.HandleDrill(ctx, args)
	case "watchdog-drill":
		return d.watchdog.HandleDrill(ctx, args)
	case "bucket":
		return nil, d.tiebreaker.RereadBucket(ctx)
	case "backup":
		v, err := d.freshView(ctx)
		if err != nil {
			return nil, err
		}
		return d.backups.Handle(ctx, v, args)
	case "cleanup":
		return d.cleanup(ctx, args)
	case "maintain":
		return d.maintain(ctx, args)
	case "link":
		return d.resetLinks(ctx, args)
	case "debug":
		if len(args) > 0 {
			n, err := strconv.Atoi(args[0])
			if err != nil || len(args) > 1 {
				return nil, errors.New("usage: debug [LEVEL]")
			}
			d.log.Infof("debug now set to %d [pid %d]", d.log.SetDebug(n), p.PID)
		}
		return map[string]int{"debug": d.log.DebugLevel()}, nil
	case "standby", "takeover":
		class := "all"
		if len(args) > 0 {
			class = args[0]
		}
		c, ok := model.ParseClass(class)
		if !ok || c == model.HoldNone || len(args) > 1 {
			return nil, fmt.Errorf("usage: %s [all|foreign|local|failback]", verb)
		}
		if verb == "standby" {
			d.loop.Post(cluster.Standby{Class: c})
		} else {
			m := message.New("t", "hb_takeover", "rsc_hold", class)
			d.loop.Post(cluster.FromScript{Frame: m.AppendText(nil, nil, false)})
		}
		return nil, nil
	case "move":
		return nil, d.moveGroup(ctx, args)
	case "off":
		force := len(args) == 2 && args[1] == "force"
		if len(args) != 1 && !force || !slices.Contains(d.conf.HA.Nodes, args[0]) || args[0] == d.conf.HA.Node {
			return nil, fmt.Errorf("usage: off NODE [force], where NODE is another node in ha.cf")
		}
		return nil, d.declareOff(ctx, args[0], force)
	case "refresh":
		d.mirrors.Refresh(ctx)
		return nil, d.loop.Do(ctx, func() error { return nil }) // The loop takes the new state before the next request.
	case "obstacles":
		return public(d.secrets, d.monitors.Obstacles(ctx)), nil
	case "certificates":
		v, err := d.freshView(ctx)
		if err != nil {
			return nil, err
		}
		return d.proofs.Certificates(ctx, v), nil
	case "yield-drill":
		d.drills.Schedule().Yield(ctx, p.PID)
		return nil, nil
	case "read-drills":
		d.drills.Schedule().Refresh(ctx)
		return nil, d.loop.Do(ctx, func() error { return nil })
	case "plan":
		return d.previewReload(args)
	case "files":
		return d.inUse.source.Load().texts(), nil
	case "reload":
		err := d.reloadNow()
		return reloadReply{OK: true, Restarts: d.inUse.reloadAccepted()}, err
	}
	return nil, fmt.Errorf("unknown request %q", verb)
}
