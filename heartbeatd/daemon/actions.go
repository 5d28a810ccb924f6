package daemon

import (
	"fmt"
	"os"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/heartbeatd/internal/status/problem"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/release"
)

// perform carries out the actions of one Step, in order. None of them waits.
func (d *Daemon) perform(actions []cluster.Action) {
	for _, a := range actions {
		switch a := a.(type) {
		case cluster.Send:
			d.send(a)
			continue
		case cluster.SendTo:
			d.sendTo(a)
			continue
		case cluster.Echo:
			if m := d.pings[a.Node]; m != nil {
				d.put(m, d.echo(a.Frame))
			}
			continue
		case cluster.Alive:
			d.feedWatchdog(a.Within)
			d.service.Alive(time.Now())
			d.noteConfirmed()
			d.noteTimeLeft(a.Within)
			continue
		case cluster.Suspect:
			d.watchdog.EndDrill()
			d.suspect(a)
			continue
		case cluster.Log:
			d.logCore(a)
		case cluster.Run:
			d.run(a)
		case cluster.CancelPromotions:
			d.runner.CancelPromotions()
		case cluster.Ask:
			d.ask(a)
			continue
		case cluster.Probe:
			d.probe(a)
		case cluster.DropAsk:
			d.dropAsk(a.ID)
		case cluster.RunRC:
			if d.runner != nil && len(d.waitingRC) < maxWaitingRC && d.runner.HasRC(a.Type) {
				d.waitingRC = append(d.waitingRC, a)
			}
		case cluster.ByHandDone:
			d.hands.tell(a.ID, public(d.secrets, a))
		case cluster.CleanupDone:
			d.cleanups.tell(a.ID, public(d.secrets, a))
		case cluster.LinksReset:
			d.linkResets.tell(a.ID, a)
		case cluster.Alert:
			d.alerts.Tell(public(d.secrets, d.names.Alert(a)))
		case cluster.Fence:
			d.fence(a.Node, a.ID)
		case cluster.ProbeFence:
			d.probeFence(a.Node, a.ID)
		case cluster.PowerOn:
			d.powerOn(a.Node, a.ID)
		case cluster.AbortFence:
			d.abortFence(a.Node)
		case cluster.StoreCopies:
			d.storeCopies(a.Records)
		case cluster.StoreCounter:
			d.storeCounter(a.Value)
		case cluster.PauseGroups:
			d.pauseGroups(a)
		case cluster.ResumeGroups:
			close(d.resume)
		case cluster.ResetLied:
			d.spawn(func() { d.fencer.Lied(a.Node) })
		case cluster.AskWitness:
			if d.witness != nil {
				d.witness.Identify(d.host, a.Standing, a.Lease)
				d.witness.SetStateCounter(a.StateCounter)
				d.witness.AskAs(a.ID, a.Do, a.Word)
			} else if d.bucket != nil {
				d.bucket.Ask(a)
			}
		case cluster.NoteUnwritten:
			d.noteUnwritten(a.State)
		case cluster.KeepMind:
			d.keepMind(a)
		case cluster.Emergency:
			if a.Overdue {
				d.dropVirtualIPs()
			}
			d.emergency.Act(a.Reason)
		case cluster.WasReset:
			d.wasFenced(a.Node)
		case cluster.MayContinue:
			d.mayContinue()
		case cluster.RecallStandby:
			go d.hint(a.Resource, control.HintRecallStandby)
		case cluster.Announce:
			d.announce(a.Groups)
		case cluster.Deliver:
			if d.apiOpen {
				d.clients.Deliver(a.Msg)
			}
			if d.dopd != nil {
				d.dopd.Deliver(a.Msg)
			}
		case cluster.Remember:
			d.remember(a)
		case cluster.RememberDecrypting:
			d.keep(d.paths.decrypting(), "the list of peers that can decrypt", a.Peers)
		case cluster.RememberPeerAddrs:
			d.keep(d.paths.peerAddrs(), "the addresses of the peers", a.List)
		case cluster.RememberLeft:
			d.keep(d.paths.left(), "the list of nodes stopped in maintenance mode", a.List)
		case cluster.RememberPromises:
			d.keep(d.paths.promises(), "the no_quorum settings of the other nodes", a.Of)
		case cluster.MaintainDone:
			d.maint.asked.tell(a.ID, a)
		case cluster.CommUp:
			d.commUp()
		case cluster.StopClients:
			d.stopClients()
		case cluster.DisarmWatchdog:
			d.watchdog.Disarm()
		case cluster.QuorumTaken:
			d.quorumTaken()
		case cluster.Exit:
			if a.Left == nil {
				d.discard(state.SmallFile(d.paths.lines())) // after a stop those of haext.cf count
			}
			if a.Left == nil && d.runner != nil {
				d.saveRunning() // heartbeat -k reads it, and it may still be that of a killed daemon
			}
			d.ending = &ending{code: a.Code, left: a.Left}
		case cluster.Reexec:
			d.ending = &ending{again: &a.Saved}
		case cluster.Answer:
			d.answers.tell(a.ID, a)
		}
		d.dirty = true
	}
}

func (d *Daemon) logCore(a cluster.Log) {
	if a.Level == cluster.Debug && d.log.DebugLevel() == 0 {
		return
	}
	if a.Level != cluster.Debug {
		d.record.Said(d.secrets.Text(a.Text))
	}
	log := d.log
	if a.Source != "" {
		log = log.As(a.Source, 0)
	}
	log.Log(coreLevel(a.Level), a.Text)
}

// commUp: the cluster's communication is up. Clients may come, ours are started.
func (d *Daemon) commUp() {
	if err := d.clients.Listen(); err != nil {
		d.log.Errorf("%v", err)
	} else {
		d.apiOpen = true
	}
	d.respawn.Start()
	d.startDopd()
}

// stopClients ends the respawn clients behind the loop's back: each may take seconds.
func (d *Daemon) stopClients() {
	d.stopClient.Do(func() {
		d.spawn(d.respawn.Stop)
		if d.dopd != nil {
			d.spawn(d.dopd.Close)
		}
	})
}

// publish copies the View for the status outputs if it changed, but not too often.
func (d *Daemon) publish() {
	now := time.Now()
	if now.Before(d.nextPublish()) {
		return
	}
	v := d.snapshot()
	d.view.Store(&v)
	defer d.reportProofs(now)
	if changed := d.reportVerdict(now, &v); !changed && !d.dirty {
		return
	}
	d.dirty, d.publishAt = false, now.Add(publishEvery)
	d.record.See(&v)
	d.notePoweredOn(&v)
	if d.control != nil {
		d.control.Changed()
	}
	d.service.Status(statusLine(&v))
}

func (d *Daemon) nextPublish() time.Time {
	if d.dirty {
		return d.publishAt
	}
	return d.verdicts.next
}

// snapshot is the core's View with what only the daemon knows.
func (d *Daemon) snapshot() cluster.View {
	v := d.node.View()
	v.Version, v.Program = version, release.Version
	d.node.MarkFenced(&v)
	if d.fencer != nil {
		v.ShowFencing(d.fencer.View())
		v.FenceDrills = d.fencer.Drills()
	}
	var unread []string
	unread, v.Changed = d.files.Status()
	v.Disks = d.mirrors.Disks()
	d.history.See(&v)
	d.viewDrills(&v)
	d.viewWatchdogDrills(&v)
	d.viewBackups(&v)
	d.viewProofs(&v)
	d.viewAnnouncements(&v)
	if v.Quorum != nil && v.Quorum.Witness != nil {
		v.Quorum.Witness.Host = d.quorum.Witness
	}
	if len(unread) > 0 && !d.reloadAccepted.Load() {
		t := problem.Trouble{Node: v.Node, Kind: "reload_needed", Subject: v.Node, Text: "changed since heartbeat loaded the configuration"}.
			Quote(": ", strings.Join(unread, ", ")).Advise(problem.AfterSemicolon, `run "systemctl reload heartbeat" (or "heartbeat -r") on `+v.Node)
		v.Warnings, v.Causes = append(v.Warnings, t.Text), append(v.Causes, cluster.Trouble(t))
	}
	for _, m := range d.media {
		if s := m.Stats(); !s.Open {
			v.Warn("link_not_open", m.Link(), fmt.Sprintf("%s %s is not open: %s", m.Kind(), m.Link(), s.LastError))
		}
	}
	v = public(d.secrets, v) // before the verdict, which quotes and shortens its texts
	d.verdicts.judge(&v)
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
