package world

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

const (
	// scriptLimit is what haext.cf grants a script here, unless outages are measured.
	scriptLimit = 12 * time.Second
	// stopTries is how often a stop is tried; 10 in life, but a world has no time for that.
	stopTries = 3
)

// job works through the groups of a Run, one after the other, as heartbeatd/daemon does. It
// ends with the daemon, at the next border between two scripts.
func (h *heart) job(a cluster.Run) {
	w := h.m.w
	w.note("%s: %s %v", h.m, a.Kind, a.Groups)
	for _, g := range a.Groups {
		h.m.services[g].unfinished = true
	}
	if a.Kind == model.Acquire {
		for _, g := range a.Groups {
			if key := w.base.Groups[g].Key; !slices.Contains(h.mayRun, key) {
				h.mayRun = append(h.mayRun, key)
			}
		}
		if a.Taking {
			w.stats.Takeovers++
		}
	}
	run := h.run
	done := cluster.JobDone{Job: a.Job}
	var next func(k int)
	next = func(k int) {
		if h.run != run {
			return
		}
		if k == len(a.Groups) {
			h.jobEnds(a, done)
			return
		}
		g := a.Groups[k]
		end := func(ok bool, state model.GroupState) {
			if h.run != run {
				return
			}
			if !ok {
				done.Failed, done.Reason = append(done.Failed, g), "a script failed"
			}
			if a.Kind != model.Restart {
				h.event(cluster.GroupChanged{Group: g, State: state})
			}
			next(k + 1)
		}
		s := h.m.services[g]
		s.app.killAfter = 0
		for _, limit := range a.KillAfter {
			s.app.killAfter = max(s.app.killAfter, limit)
		}
		switch a.Kind {
		case model.Acquire:
			h.take(s, slices.Contains(a.Keep, g), func(started int) {
				if started == 0 {
					end(false, model.GroupFailed)
					return
				}
				if started < len(s.chain) {
					done.Parts, done.Reason = append(done.Parts, cluster.Part{Group: g, From: started}), "a script failed"
				}
				end(true, model.GroupRunning)
			})
		case model.Release:
			h.stopFrom(s, 0, func() {
				s.active = false
				end(true, model.GroupStopped)
			})
		case model.Restart:
			h.stopFrom(s, a.From, func() {
				h.startFrom(s, a.From, func(started int) { end(started == len(s.chain), model.GroupRunning) })
			})
		default:
			w.fail("contract", "%s: the world does not know the job %s", h.m, a.Kind)
		}
	}
	next(0)
}

// jobEnds forgets the groups that surely do not run.
func (h *heart) jobEnds(a cluster.Run, done cluster.JobDone) {
	for _, g := range a.Groups {
		h.m.services[g].unfinished = false
		if a.Kind != model.Restart && slices.Contains(done.Failed, g) == (a.Kind == model.Acquire) {
			h.mayRun = slices.DeleteFunc(h.mayRun, func(k string) bool { return k == h.m.w.base.Groups[g].Key })
		}
	}
	if a.Kind == model.Release && !h.m.w.pairs[0].State(h.m.i).Asleep {
		h.readMirrors()
	}
	h.event(done)
	if a.Kind == model.Acquire {
		h.lookClosely()
	}
}

// take starts a group, and reports how many of its resources run. A group that cannot be started is stopped again, unless
// the core wants to keep its first resources.
func (h *heart) take(s *service, keep bool, done func(started int)) {
	w := h.m.w
	w.activate(s)
	h.startFrom(s, 0, func(started int) {
		if started == len(s.chain) {
			w.note("%s: group %d runs", h.m, s.g)
			done(started)
			return
		}
		w.note("%s: group %d: %s does not start: %s", h.m, s.g, s.chain[started].name(), w.status())
		w.stats.GivenUp++
		w.commands = true
		if !keep {
			started = 0
		}
		h.stopFrom(s, started, func() {
			s.active = started > 0
			done(started)
		})
	})
}

// startFrom starts the resources from k on that do not run, up to the first failure.
func (h *heart) startFrom(s *service, k int, done func(started int)) {
	for k < len(s.chain) && s.chain[k].status() {
		k++
	}
	if k == len(s.chain) {
		done(k)
		return
	}
	run := h.run
	h.script(s, s.chain[k], "start", func(ok bool) {
		switch {
		case h.run != run:
		case ok:
			h.startFrom(s, k+1, done)
		default:
			done(k)
		}
	})
}

// stopFrom stops the resources from right to left, down to first. A resource that does not stop makes the machine reboot.
func (h *heart) stopFrom(s *service, first int, done func()) {
	w := h.m.w
	run := h.run
	var next func(k, tries int)
	next = func(k, tries int) {
		if h.run != run {
			return
		}
		if k < first {
			w.note("%s: group %d is stopped from resource %d on", h.m, s.g, first)
			done()
			return
		}
		began := w.Now()
		h.script(s, s.chain[k], "stop", func(ok bool) {
			switch {
			case h.run != run:
			case ok, tries == 1 && w.Now()-began < w.scriptLimit() && !s.chain[k].status(): // No status excuses a killed stop.
				next(k-1, stopTries)
			case tries > 1:
				h.m.after(second, func() { next(k, tries-1) })
			default:
				w.stats.Stuck++
				h.m.reboot("resource " + s.chain[k].name() + " cannot be stopped")
			}
		})
	}
	next(len(s.chain)-1, stopTries)
}

func (w *World) scriptLimit() time.Duration {
	if w.c.Timed {
		return max(w.init.ext.StartTimeout, w.init.ext.StopTimeout)
	}
	return scriptLimit
}

// script runs a script: it takes its time, and its time is limited.
func (h *heart) script(s *service, r resource, op string, done func(ok bool)) {
	w := h.m.w
	over := false
	s.busy++
	boot := h.m.boot
	end := func(ok bool) {
		if !over && h.m.boot == boot {
			over = true
			s.busy--
			done(ok)
		}
	}
	kill := func() {
		if !over && h.m.boot == boot {
			w.note("%s: %s %s is killed", h.m, r.name(), op)
			r.killed()
			end(false)
		}
	}
	h.m.after(w.scriptLimit(), kill)
	if r == s.chain[0] && op == "start" {
		s.cancelPromotion = kill
	}
	d := w.Between(5*time.Millisecond, 60*time.Millisecond)
	switch {
	case w.calm:
	case w.Chance(w.c.Hang):
		return
	case op == "start" && w.Chance(w.c.Fail):
		h.m.after(d, func() { end(false) })
		return
	case w.Chance(w.c.Slow):
		d = w.Between(100*time.Millisecond, 3*time.Second)
	}
	h.m.after(d, func() {
		if over {
			return
		}
		w.note("%s: %s %s", h.m, r.name(), op)
		if op == "start" {
			r.start(end)
		} else {
			r.stop(end)
		}
	})
}
