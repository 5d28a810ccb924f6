package world

import (
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/replica/simworld"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/fencing/watchdog"
)

// This file is the part of the daemon and of the hardware that the clusters of hb_init need: the witness, the watchdog
// and the state files.

// arbitration is the state of that part on one machine.
type arbitration struct {
	mind        quorum.Mind // The first six are on the disk.
	copies      model.CopyRecords
	promises    map[string]model.Promise
	counter     uint64
	left        []model.LeftRunning
	maintenance model.Saved

	unwritten *model.Unwritten // These two last until the next boot.
	confirmed time.Time

	asker      quorum.Asker
	slowStore  slowStore
	watchdog   int    // It counts the times that the watchdog was fed or disarmed.
	disarmedBy uint64 // This generation of the daemon has closed the watchdog.
	paused     []int
}

func (h *heart) recall(c *model.Config, saved *model.Saved) {
	c.Quorum.Mind, c.Quorum.Unwritten, c.Copies, c.Promises = h.mind, h.unwritten, h.copies, h.promises
	c.StateCounter, c.Left = h.counter, h.left
	saved.Confirmed = h.confirmed
	h.asker, h.watches, h.slowStore = quorum.Asker{Node: h.m.name, Run: h.gen}, watches{}, slowStore{}
	for g, group := range c.Groups {
		h.reader.Use(group.Key, name(g))
	}
	h.fencing, h.abort = false, func() {}
}

// after runs f later, unless the daemon has ended.
func (h *heart) after(d time.Duration, f func()) {
	run := h.run
	h.m.after(d, func() {
		if h.run == run && h.core != nil {
			f()
		}
	})
}

func (h *heart) soon(f func()) { h.after(h.m.w.Between(time.Millisecond, 30*time.Millisecond), f) }

// hint gives drbdd a hint for each resource.
func (h *heart) hint(give func(p *simworld.Pair, node int)) {
	for _, p := range h.m.w.pairs {
		give(p, h.m.i)
	}
}

func (h *heart) arbitrationAction(a cluster.Action) {
	switch a := a.(type) {
	case cluster.AskWitness:
		h.asker.Word, h.asker.StateCounter = a.Word, a.StateCounter
		if strings.HasSuffix(h.m.w.c.Setup, "-slow") {
			h.askSlowStore(a)
		} else {
			h.askWitness(h.asker.Ask(a.ID, a.Do))
		}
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
		if at := h.core.LastConfirmed(); !at.IsZero() {
			h.confirmed = at
		}
		h.feedWatchdog(a.Within)
	case cluster.DisarmWatchdog:
		h.disarmedBy = h.gen
		h.watchdog++
	case cluster.Emergency:
		h.m.reboot(a.Reason)
	case cluster.MayContinue:
		h.soon(func() {
			h.dopd.reconsider()
			h.hint((*simworld.Pair).RetryFencing)
		})
	case cluster.CancelPromotions:
		for _, s := range h.m.services {
			h.after(0, s.cancelPromotion)
		}
	case cluster.RecallStandby:
		for g, p := range h.m.w.pairs {
			if name(g) == a.Resource {
				h.soon(func() { p.RecallStandby(h.m.i) })
			}
		}
	case cluster.WatchClients:
		h.clients = a.Groups
	case cluster.OutdateCopy:
		for g, p := range h.m.w.pairs {
			if name(g) == a.Resource {
				h.soon(func() { p.Outdate(h.m.i, func(int) {}) })
			}
		}
	case cluster.ConnectCopy:
		for g, p := range h.m.w.pairs {
			if name(g) == a.Resource {
				h.soon(func() { p.Connect(h.m.i) })
			}
		}
	case cluster.DisconnectCopy:
		for g, p := range h.m.w.pairs {
			if name(g) == a.Resource {
				h.soon(func() { p.Disconnect(h.m.i) })
			}
		}
	case cluster.ProbeFence:
		h.askPower(a)
	case cluster.PowerOn:
		h.abort = h.callBMC(second, h.m.peer().on, func(ok bool) { h.event(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: ok}) })
	case cluster.AbortFence:
		h.after(0, h.abort)
	case cluster.PauseGroups:
		h.paused = a.Groups
		h.soon(func() { h.setPaused(true, cluster.GroupsPaused{}) })
	case cluster.ResumeGroups:
		h.soon(func() { h.setPaused(false, cluster.GroupsResumed{}) })
	case cluster.Ask:
		h.check(a)
	case cluster.Probe:
		h.probe(a)
	case cluster.Echo:
		h.ping(a)
	case cluster.MaintainDone:
		h.maintained(a)
	case cluster.RememberLeft:
		h.left = a.List
	case cluster.Alert, cluster.Announce, cluster.ByHandDone, cluster.CleanupDone, cluster.DropAsk, cluster.StopClients, cluster.ResetLied:
		// These change nothing that the world models.
	default:
		h.m.w.fail("contract", "%s: the world does not know the action %T", h.m, a)
	}
}

// setPaused treats a resumed group as a started one, so that H1 applies to it.
func (h *heart) setPaused(paused bool, done cluster.Event) {
	for _, g := range h.paused {
		s := h.m.services[g]
		if s.vip, s.active, s.frozen = !paused, false, paused; !paused {
			h.m.w.activate(s)
		}
	}
	h.event(done)
}

// feedWatchdog follows heartbeatd/fencing/watchdog with devices that count whole seconds. Even seeds have softdog, and
// odd seeds a hardware watchdog, which is not fed below its shortest timeout.
func (h *heart) feedWatchdog(within time.Duration) {
	w, boot := h.m.w, h.m.boot
	shortest, longest := second, time.Duration(watchdog.KillSafe(within, w.base.Keepalive))*second
	if w.c.Seed%2 == 1 {
		shortest, longest = watchdog.Shortest, within
	}
	if w.init == nil || w.init.watchdog == 0 || h.disarmedBy == h.gen || within > 0 && within < shortest {
		return
	}
	timeout := w.init.watchdog
	if within > 0 {
		timeout = min(timeout, within.Truncate(second), longest)
	}
	h.watchdog++
	fed := h.watchdog
	h.m.afterOwnTime(timeout, func() {
		if h.watchdog == fed && h.m.boot == boot {
			h.m.reboot("the watchdog has expired")
		}
	})
}

func (h *heart) reachesWitness() bool {
	w := h.m.w
	return w.cables.management[h.m.i] == 0 && w.cables.witness == 0 && (w.calm || !w.Chance(w.c.Loss))
}

func (h *heart) askWitness(r quorum.Request) {
	w := h.m.w
	if !h.reachesWitness() {
		return
	}
	if wait := w.witnessResumes - w.Now(); wait > 0 {
		h.after(wait, func() { h.askWitness(r) })
		return
	}
	answer, took := w.vote.Handle(r, strconv.Itoa(w.witnessBoots)), w.Between(time.Millisecond, 30*time.Millisecond)
	if w.base.Quorum.Poll > 0 {
		took *= 10 // A bucket needs up to three HTTP requests.
	}
	h.after(took, func() {
		if !h.reachesWitness() {
			return
		}
		if id, again := h.asker.Hear(answer); again != nil {
			h.askWitness(*again)
		} else if id != 0 {
			h.event(cluster.WitnessSaid{ID: id, Holder: answer.Holder, Waiting: answer.Waiting, StateCounter: answer.StateCounter})
		}
	})
}

// paused reports whether the group is frozen on a Primary that can complete no write, or was taken from a paused machine.
func (s *service) paused() bool {
	x := s.pair.State(s.m.i)
	return s.m.clockPause.overtaken || !s.active && s.fs.mounted && (x.Suspended || !x.Met && x.Disk < wire.UpToDate)
}
