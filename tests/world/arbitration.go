package world

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/quorum"
)

// This file is the part of the daemon and of the hardware that the clusters of hb_init need: the witness, the watchdog,
// the state files, and the reports about mirrors and carrier.

// arbitration is the state of that part on one machine.
type arbitration struct {
	mind     quorum.Mind // The first four are on the disk.
	copies   cluster.CopyRecords
	promises map[string]cluster.Promise
	counter  uint64

	unwritten *cluster.Unwritten // These two last until the next boot.
	confirmed time.Time

	asker    quorum.Asker
	mirrors  []cluster.MirrorView
	watchdog int // It counts the times that the watchdog was fed or disarmed.
	paused   []int
	sickDisk int // Writes of state files fail while it is above zero.
}

// arbitrate adds the settings of hb_init.
func (w *World) arbitrate() {
	b, ext := &w.base, withWitness().ext
	b.TrackCopies = ext.TrackCopies
	if w.c.Stonith {
		b.FenceDelay, b.FenceInSteps = ext.StonithDelay, ext.FenceInSteps
	}
	if w.c.Witness {
		b.Quorum, b.PauseWithoutQuorum = cluster.Quorum{Policy: ext.Quorum.Policy, Time: ext.Quorum.Time, Witness: ext.Quorum.Witness}, ext.PauseWithoutQuorum
	} else {
		b.FailoverLease = withoutWitness().ext.FailoverLease
	}
}

func (h *heart) recall(c *cluster.Config, saved *cluster.Saved) {
	c.Quorum.Mind, c.Quorum.Unwritten, c.Copies, c.Promises = h.mind, h.unwritten, h.copies, h.promises
	c.StateCounter = h.counter
	saved.Confirmed = h.confirmed
	h.asker, h.mirrors = quorum.Asker{Node: h.m.name, Run: h.gen}, nil
}

// watchHost reports the mirrors and the carrier at intervals, as the daemon does.
func (h *heart) watchHost(run int) {
	w := h.m.w
	if h.run != run || !w.c.Arbitrated {
		return
	}
	h.readMirrors()
	var carriers cluster.Carriers
	for g := range w.pairs {
		if w.cables.ethIn[h.m.i] > 0 && w.cables.ethOut[h.m.i] > 0 {
			carriers.Lost = append(carriers.Lost, cluster.LostCarrier{Group: g, Resource: 2, Interface: eth})
		}
	}
	h.event(carriers)
	h.m.after(second/2, func() { h.watchHost(run) })
}

func (h *heart) readMirrors() {
	var list []cluster.MirrorView
	for g, p := range h.m.w.pairs {
		s := p.State(h.m.i)
		v := cluster.MirrorView{Group: h.m.w.base.Groups[g].Key, Name: name(g), Problem: "drbdd does not answer"}
		if s.Running && !s.Asleep {
			v.Connection, v.Disk, v.PeerDisk, v.Primary, v.Problem = s.Conn.String(), s.Disk.String(), s.Pdsk.String(), s.Serving, ""
			if s.Suspended {
				v.Suspended = cluster.SuspendedFencing
			}
		}
		list = append(list, v)
	}
	if h.m.w.c.Arbitrated && !slices.Equal(list, h.mirrors) {
		h.mirrors = list
		h.event(cluster.Mirrors{List: list})
	}
}

// soon runs f a moment later, unless the daemon has ended.
func (h *heart) soon(f func()) {
	run := h.run
	h.m.after(h.m.w.Between(time.Millisecond, 30*time.Millisecond), func() {
		if h.run == run {
			f()
		}
	})
}

// store writes a state file. A write that fails may reach the disk all the same.
func (h *heart) store(write func(), result func(ok bool) cluster.Event) {
	h.soon(func() {
		ok := h.sickDisk == 0 || h.m.w.calm
		if ok || h.m.w.Chance(0.01) {
			write()
		}
		h.event(result(ok))
	})
}

func (h *heart) arbitrationAction(a cluster.Action) {
	switch a := a.(type) {
	case cluster.AskWitness:
		h.asker.Word, h.asker.StateCounter = a.Word, a.StateCounter
		h.askWitness(h.asker.Ask(a.ID, a.Do))
	case cluster.KeepMind:
		h.store(func() { h.mind = a.Mind }, func(ok bool) cluster.Event { return cluster.MindKept{ID: a.ID, OK: ok} })
	case cluster.StoreCopies:
		h.store(func() { h.copies = a.Records }, func(ok bool) cluster.Event { return cluster.CopiesStored{OK: ok} })
	case cluster.StoreCounter:
		h.store(func() { h.counter = a.Value }, func(ok bool) cluster.Event { return cluster.CounterStored{OK: ok} })
	case cluster.NoteUnwritten:
		h.unwritten = a.State
	case cluster.RememberPromises:
		h.promises = a.Of
	case cluster.Alive:
		h.feedWatchdog(a.Within)
	case cluster.DisarmWatchdog:
		h.watchdog++
	case cluster.Emergency:
		h.m.reboot(a.Reason)
	case cluster.MayContinue:
		h.soon(func() { h.dopd.reconsider() })
	case cluster.ProbeFence:
		h.callBMC(cluster.Fence(a), func() {})
	case cluster.AbortFence:
		h.agents++
	case cluster.PauseGroups:
		h.paused = a.Groups
		h.soon(func() { h.setPaused(true, cluster.GroupsPaused{}) })
	case cluster.ResumeGroups:
		h.soon(func() { h.setPaused(false, cluster.GroupsResumed{}) })
	}
}

// setPaused treats a resumed group as a started one, so that H1 applies to it.
func (h *heart) setPaused(paused bool, done cluster.Event) {
	for _, g := range h.paused {
		s := h.m.services[g]
		if s.vip, s.active = !paused, false; !paused {
			h.m.w.activate(s)
		}
	}
	h.event(done)
}

func (h *heart) feedWatchdog(within time.Duration) {
	w, boot := h.m.w, h.m.boot
	if !w.c.Witness {
		return
	}
	h.confirmed = h.core.LastConfirmed()
	h.watchdog++
	fed, timeout := h.watchdog, w.c.Deadtime+second
	if within > 0 {
		timeout = min(timeout, within)
	}
	w.After(timeout, func() {
		if h.watchdog == fed && h.m.boot == boot {
			h.m.reboot("the watchdog has expired")
		}
	})
}

func (h *heart) askWitness(r quorum.Request) {
	w := h.m.w
	reachable := func() bool {
		return w.cables.management[h.m.i] == 0 && w.cables.witness == 0 && (w.calm || !w.Chance(w.c.Loss))
	}
	if !reachable() {
		return
	}
	answer := w.vote.Handle(r, "1")
	h.soon(func() {
		if !reachable() {
			return
		}
		if id, again := h.asker.Hear(answer); again != nil {
			h.askWitness(*again)
		} else if id != 0 {
			h.event(cluster.WitnessSaid{ID: id, Holder: answer.Holder, Waiting: answer.Waiting, StateCounter: answer.StateCounter})
		}
	})
}

func (s *service) paused() bool { return !s.active && s.app.alive && s.pair.State(s.m.i).Suspended }
