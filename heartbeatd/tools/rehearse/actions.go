package rehearse

import (
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// carryOut does what the daemon does with an action. TestEveryActionHasACase requires that each action is named here.
func (m *machine) carryOut(a cluster.Action) {
	w := m.w
	switch a := a.(type) {
	case cluster.Send:
		m.send(a)
	case cluster.Echo:
		if len(m.unplugged) == 0 && !m.isolated { // Ping nodes are assumed to be on the clients' network.
			m.report(cluster.Packet{Link: a.Node, Frame: a.Frame})
		}
	case cluster.Log:
		m.log(a)
	case cluster.Run:
		m.scripts(a)
	case cluster.Ask:
		m.check(a)
	case cluster.Probe: // Nothing is started behind the cluster's back.
		m.report(cluster.Probed{ID: a.ID})
	case cluster.PauseGroups:
		m.pause(a.Groups)
	case cluster.ResumeGroups:
		m.resume()
	case cluster.Fence:
		m.fence(a)
	case cluster.ProbeFence:
		m.probeFence(a)
	case cluster.PowerOn:
		m.callDevice(cluster.Fence(a), statusTime, func(target *machine) bool { target.powerOn(); return false })
	case cluster.AbortFence:
		m.aborts[a.Node]++
	case cluster.Suspect:
		m.hintMirrors(pingTimeout)
	case cluster.WasReset:
		m.hintMirrors(0)
	case cluster.AskWitness:
		m.asker.Word, m.asker.StateCounter = a.Word, a.StateCounter
		m.toWitness(m.asker.Ask(a.ID, a.Do))
	case cluster.Alive:
		m.feedWatchdog(a.Within)
	case cluster.DisarmWatchdog:
		m.watchdog.Cancel()
	case cluster.Emergency:
		w.tell(m, true, "resets itself: %s", a.Reason)
		m.reboots()
	case cluster.Exit:
		m.core = nil
		m.run++
		m.watchdog.Cancel()
		w.tell(m, false, "heartbeat has stopped")
	case cluster.Reexec:
		a.Saved.Confirmed = m.core.LastConfirmed()
		m.core = nil
		m.run++
		m.later(moment, func() { m.start(a.Saved) })
	case cluster.CancelPromotions:
		m.cancelledIn = m.run
	case cluster.RecallStandby: // No simulated copy is evicted.
	case cluster.WatchClients, cluster.OutdateCopy, cluster.ConnectCopy, cluster.DisconnectCopy: // There is no traffic, and the record of a stale copy is enough.
	case cluster.MayContinue: // The simulated fence-peer handler polls.
	case cluster.DropAsk, cluster.ResetLied, cluster.NoteUnwritten: // Checks answer at once, fence devices do not lie, and disks work.
	case cluster.SendTo, cluster.RememberPeerAddrs, cluster.RememberDecrypting: // There are no clones and no older peers.
	case cluster.Alert, cluster.Announce, cluster.RunRC: // These only inform the outside world.
	case cluster.CommUp, cluster.StopClients, cluster.Deliver, cluster.Answer: // There are no API clients.
	case cluster.ByHandDone, cluster.CleanupDone, cluster.LinksReset, cluster.MaintainDone: // No command waits for its result.
	default:
		m.persist(a)
	}
}

// persist carries out the actions that write to the state directory.
func (m *machine) persist(a cluster.Action) {
	switch a := a.(type) {
	case cluster.Remember:
		m.known[a.Node] = a.Generation
	case cluster.RememberPromises:
		m.promises = a.Of
	case cluster.RememberLeft:
		m.left = a.List
	case cluster.StoreCopies:
		m.copies = a.Records
		m.report(cluster.CopiesStored{OK: true})
	case cluster.StoreCounter:
		m.counter = a.Value
		m.report(cluster.CounterStored{OK: true})
	case cluster.KeepMind:
		m.mind = a.Mind
		m.report(cluster.MindKept{ID: a.ID, OK: true})
	case cluster.QuorumTaken:
		is := m.w.s.Config.Quorum
		m.lines = &is
	}
}

func (m *machine) send(a cluster.Send) {
	m.spoke = m.spoke || a.Type == "status"
	for _, medium := range m.w.s.Config.Links {
		serial := strings.HasPrefix(medium, "/dev")
		frame := a.Datagram
		if serial {
			frame = a.Line
		}
		for _, to := range m.w.nodes {
			if to != m || !serial {
				m.w.net.Send(medium, m.i, to.i, frame)
			}
		}
	}
}

// check asks a monitored service.
func (m *machine) check(a cluster.Ask) {
	mon := m.w.s.Config.Monitors[a.Monitor]
	m.later(moment, func() {
		ev := cluster.Answered{Monitor: a.Monitor, ID: a.ID}
		if m.w.broken[place{m.i, mon.Group, mon.Resource}] {
			ev.Answer, ev.Reason = monitor.Bad, "it does not work"
		}
		m.event(ev)
	})
}

func (m *machine) toWitness(r quorum.Request) {
	w := m.w
	if !w.witness || m.isolated {
		return
	}
	answer := w.baton.Handle(r, "1")
	m.later(2*travel, func() {
		if id, again := m.asker.Hear(answer); again != nil {
			m.toWitness(*again)
		} else if id != 0 {
			m.event(cluster.WitnessSaid{ID: id, Holder: answer.Holder, Waiting: answer.Waiting, StateCounter: answer.StateCounter})
		}
	})
}
