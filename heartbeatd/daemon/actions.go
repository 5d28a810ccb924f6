package daemon

import (
	"fmt"
	"os"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/daemon/dopd"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/release"
)

// perform carries out the actions of one Step, in order. None of them waits.
func (d *Daemon) perform(actions []cluster.Action) {
	for _, a := range actions {
		switch a := a.(type) {
		case cluster.Send:
			d.links.Send(a)
			continue
		case cluster.SendTo:
			d.links.SendTo(a)
			continue
		case cluster.Echo:
			d.links.Ping(a)
			continue
		case cluster.Alive:
			d.watchdog.Feed(a.Within)
			d.service.Alive(time.Now())
			d.tiebreaker.SaveConfirmed(d.node.LastConfirmed)
			d.restarts.SetTimeLeft(a.Within, d.tiebreaker.Settings().Time)
			continue
		case cluster.Suspect:
			d.watchdog.Device().EndDrill()
			d.mirrors.Suspect(a)
			continue
		case cluster.Log:
			d.logCore(a)
		case cluster.Run:
			d.resources.Run(a, d.node)
		case cluster.CancelPromotions:
			d.resources.Runner.CancelPromotions()
		case cluster.Ask:
			d.monitors.Check(a)
			continue
		case cluster.Probe:
			d.monitors.Probe(a)
		case cluster.DropAsk:
			d.monitors.Cancel(a.ID)
		case cluster.RunRC:
			d.resources.QueueRC(a)
		case cluster.ByHandDone:
			d.requests.hands.Reply(a.ID, public(d.secrets, a))
		case cluster.CleanupDone:
			d.requests.cleanups.Reply(a.ID, public(d.secrets, a))
		case cluster.LinksReset:
			d.requests.linkResets.Reply(a.ID, a)
		case cluster.Alert:
			d.alerts.Tell(public(d.secrets, a.Named(d.names)))
		case cluster.Fence:
			d.fencing.Fence(a.Node, a.ID)
		case cluster.ProbeFence:
			d.fencing.Probe(a.Node, a.ID)
		case cluster.PowerOn:
			d.fencing.PowerOn(a.Node, a.ID)
		case cluster.AbortFence:
			d.fencing.Abort(a.Node)
		case cluster.StoreCopies:
			d.files.SaveCopies(d.paths.copies(), a.Records)
		case cluster.StoreCounter:
			d.files.SaveCounter(d.paths.counter(), a.Value)
		case cluster.PauseGroups:
			d.resources.Pause(a)
		case cluster.ResumeGroups:
			d.resources.Resume()
		case cluster.ResetLied:
			d.loop.Go(func() { d.fencing.Devices().Lied(a.Node) })
		case cluster.AskWitness:
			d.tiebreaker.Request(a)
		case cluster.NoteUnwritten:
			d.tiebreaker.SaveUnwritten(a.State)
		case cluster.KeepMind:
			d.tiebreaker.SaveVote(a)
		case cluster.Emergency:
			if a.Overdue {
				d.resources.DropVirtualIPs()
			}
			d.emergency.Act(a.Reason)
		case cluster.WasReset:
			d.clients.Fenced(a.Node)
			d.mirrors.Fenced(a.Node)
		case cluster.MayContinue:
			d.clients.QuorumChanged()
			d.mirrors.QuorumChanged()
		case cluster.WatchClients:
			d.resources.Addresses.WatchClients(a.Groups)
		case cluster.OutdateCopy:
			d.loop.Go(func() { d.drbdadm("outdate", a.Resource, "a promotion by hand would use old data") })
		case cluster.ConnectCopy:
			d.loop.Go(func() { d.drbdadm("connect", a.Resource, "the boot of the peer may wait for this node") })
		case cluster.DisconnectCopy:
			d.loop.Go(func() { d.drbdadm("disconnect", a.Resource, "a resync may delay the failover") })
		case cluster.RecallStandby:
			d.mirrors.RecallStandby(a.Resource)
		case cluster.Announce:
			d.resources.Announce(a.Groups)
		case cluster.Deliver:
			d.clients.Deliver(a.Msg)
		case cluster.Remember:
			d.self.SavePeer(a.Node, a.Generation)
		case cluster.RememberDecrypting:
			d.files.SaveJSON(d.paths.decrypting(), "the list of peers that can decrypt", a.Peers)
		case cluster.RememberPeerAddrs:
			d.files.SaveJSON(d.paths.peerAddrs(), "the addresses of the peers", a.List)
		case cluster.RememberLeft:
			d.files.SaveJSON(d.paths.left(), "the list of nodes stopped in maintenance mode", a.List)
		case cluster.RememberPromises:
			d.files.SaveJSON(d.paths.promises(), "the no_quorum settings of the other nodes", a.Of)
		case cluster.MaintainDone:
			d.requests.maintenance.Reply(a.ID, a)
		case cluster.CommUp:
			d.clients.Start()
		case cluster.StopClients:
			d.clients.Stop()
		case cluster.DisarmWatchdog:
			d.releaseWatchdog(actions)
		case cluster.QuorumTaken:
			d.tiebreaker.Adopt()
			d.watchdog.LogExtraWait()
		case cluster.Exit:
			if a.Left == nil {
				d.tiebreaker.ForgetSettings()
				d.resources.SaveLedger() // heartbeat -k reads it, and it may still be that of a killed daemon
			}
			d.ending = &ending{code: a.Code, left: a.Left}
		case cluster.Reexec:
			d.ending = &ending{again: &a.Saved}
		case cluster.Answer:
			d.requests.answers.Reply(a.ID, a)
		}
		d.status.Invalidate()
	}
}

// drbdadm runs outside of the loop. The core does not depend on its result.
func (d *Daemon) drbdadm(command, resource, consequence string) {
	if err := dopd.Drbdadm(d.loop.Context(), childEnv(d.conf, d.paths), d.launcher.Script, command, resource); err != nil {
		d.log.Warnf("drbdadm %s %s has failed, so %s: %v", command, resource, consequence, err)
	}
}

func (d *Daemon) logCore(a cluster.Log) {
	if a.Level == model.Debug && d.log.DebugLevel() == 0 {
		return
	}
	if a.Level != model.Debug {
		d.record.Said(d.secrets.Text(a.Text))
	}
	log := d.log
	if a.Source != "" {
		log = log.As(a.Source, 0)
	}
	log.Log(coreLevel(a.Level), a.Text)
}

// publish copies the View for the status outputs if it changed, but not too often.
func (d *Daemon) publish() {
	now := time.Now()
	if now.Before(d.status.Next()) {
		return
	}
	v := d.snapshot()
	defer d.proofs.Report(now)
	if !d.status.Publish(now, &v) {
		return
	}
	d.record.See(&v)
	d.fencing.NoteReturned(&v)
	if d.control != nil {
		d.control.Changed()
	}
	d.service.Status(statusLine(&v))
}

// snapshot is the core's View with what only the daemon knows.
func (d *Daemon) snapshot() cluster.View {
	v := d.node.View()
	v.Version, v.Program = version, release.Version
	d.node.MarkFenced(&v)
	d.fencing.Show(&v)
	var unread []string
	unread, v.Changed = d.inUse.files.Status()
	v.Disks = d.mirrors.Disks()
	d.status.Count(&v)
	d.proofs.ShowDrills(&v, d.drills.Schedule())
	d.watchdog.Show(&v)
	d.backups.Show(&v)
	d.proofs.Show(&v, d.node)
	d.announcements.Show(&v)
	d.links.Loss.Show(&v)
	if v.Quorum != nil && v.Quorum.Witness != nil {
		v.Quorum.Witness.Host = d.tiebreaker.Settings().Witness
	}
	if len(unread) > 0 && !d.inUse.reloadAccepted() {
		t := problem.Trouble{Node: v.Node, Kind: "reload_needed", Subject: v.Node, Text: "changed since heartbeat loaded the configuration"}.
			Quote(": ", strings.Join(unread, ", ")).Advise(problem.AfterSemicolon, `run "systemctl reload heartbeat" (or "heartbeat -r") on `+v.Node)
		v.Warnings, v.Causes = append(v.Warnings, t.Text), append(v.Causes, t)
	}
	for _, m := range d.links.Media() {
		if s := m.Stats(); !s.Open {
			v.Warn("link_not_open", m.Link(), fmt.Sprintf("%s %s is not open: %s", m.Kind(), m.Link(), s.LastError))
		}
	}
	v = public(d.secrets, v) // before the verdict, which quotes and shortens its texts
	d.status.Judge(&v)
	return v
}

// statusLine is for systemctl status.
func statusLine(v *cluster.View) string {
	s := fmt.Sprintf("%s is %s, holds %s resources", v.Node, v.Status, v.Holds)
	if !v.Stable {
		s += " (in transition)"
	}
	if list := health.NeedOperator(*v); len(list) > 0 {
		s += fmt.Sprintf("; %s: %s", list[0].Severity, list[0].Text)
		if n := len(list); n > 1 {
			s += fmt.Sprintf(" and %d more", n-1)
		}
	}
	return s
}

// setDebug changes the debug level by a signal (USR1, USR2).
func (d *Daemon) setDebug(delta int) {
	d.log.Log(hlog.Info, fmt.Sprintf("debug now set to %d [pid %d]", d.log.AdjustDebug(delta), os.Getpid()))
}
