package world

import (
	"bytes"
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/demo/seed"
)

// This file has the cluster of the classic files. They ask for a takeover on silence, so both nodes can serve in a
// partition. The rules here bound what may follow.

const (
	// settleLimit is how long the nodes may need to agree and to stop a group, once they hear each other.
	settleLimit = 25 * second
	// noticeTime is how long heartbeatd may need to learn that its mirror writes alone.
	noticeTime = 2 * second
)

// Classic returns the cluster of the classic files, without faults.
func Classic(number uint64) Config {
	file := func(name, text string) config.File { return config.File{Name: name, Data: []byte(text), Mode: 0o600} }
	conf, findings := config.Load(config.Files{HA: file(config.HACfName, seed.HaCf), Authkeys: file(config.AuthkeysName, seed.Authkeys),
		Haresources: file(config.HaresourcesName, "serv-a drbddisk::user\n")}, config.Env{Hostname: "serv-a"})
	core := daemon.CoreConfig(conf)
	if findings.Refused() || !core.FollowUses {
		panic(fmt.Sprint("the classic files have no record of stale copies: ", findings))
	}
	c := defaults()
	c.Seed, c.Classic, c.Shared, c.Failback = number, true, true, core.AutoFailback
	c.Keepalive, c.Deadtime, c.Initdead, c.WFC, c.DegrWFC = core.Keepalive, core.Deadtime, core.Initdead, 240*second, 240*second
	return c
}

// DrawClassic returns that cluster with several faults. Some have a second network card, or no serial line.
func DrawClassic(seed uint64) Config {
	r := sim.NewWorld(seed)
	c := Classic(seed)
	c.Shared, c.Serial, c.Think = r.Chance(0.4), r.Chance(0.6), second/2
	c.drawLongFaults(r, []string{
		"break", "power off", "power off", "pause", "pause vm", "kill drbdd", "kill heartbeatd", "stop heartbeatd", "stop heartbeatd", "standby", "takeover",
		"cut replication", "cut replication", "cut replication", "cut eth", "cut eth out", "cut data", "cut heartbeat", "cut everything", "cut everything", "isolate", "partition",
	})
	return c
}

// loneWrites is what the world knows about the writes of a group that only one machine has. Zero times mean never.
type loneWrites struct {
	first time.Duration // A client got the first acknowledgement at this time.
	last  time.Duration // It got the last one at this time.
	known time.Duration // The daemon has run for noticeTime after such a write, and could have sent a message about it.
	heard time.Duration // The peer's daemon then got one.

	history int // The last of them belongs to this history of the data.
}

// acknowledged is X4. It is called when a client has got an acknowledgement.
func (w *World) acknowledged(s *service, durable bool) {
	o := s.m.peer().services[s.g]
	if !w.c.Classic || w.calm {
		return
	}
	if s.pair.State(s.m.i).Met && s.pair.State(o.m.i).Met {
		w.forgetLoneWrites(s.g)
		return
	}
	w.noteLoneWrite(s, durable)
	if s.alone.history == o.alone.history { // The resync ended, but its source failed before both nodes were connected and idle.
		o.alone = loneWrites{}
	}
	if o.alone.first == 0 || w.except("loneWritesUnheard", o.alone.heard == 0 || s.activeAt <= o.alone.heard && w.Now()-o.alone.heard < settleLimit) {
		return
	}
	// A client that has come within a heartbeat or two of the repair counts for neither side.
	margin := 2*w.c.Keepalive + noticeTime
	if !w.except("bothHadClients", s.alone.first < o.alone.heard-w.c.Keepalive-noticeTime/2 || s.alone.first < o.alone.first+margin) &&
		!w.except("clientsLeftUnseen", s.activeAt <= o.alone.heard && o.alone.last-o.alone.first < noticeTime/2) {
		w.fail("X4", "%s serves group %d without what %s has acknowledged since %.3fs, although it has heard that at %.3fs: %s",
			s.m, s.g, o.m, o.alone.first.Seconds(), o.alone.heard.Seconds(), w.status())
	}
}

func (w *World) forgetLoneWrites(g int) {
	for _, m := range w.machines {
		m.services[g].alone = loneWrites{}
	}
}

func (w *World) noteLoneWrite(s *service, durable bool) {
	h, alone := s.m.heart, &s.alone
	alone.history, alone.last = s.pair.History(s.m.i), w.Now()
	if alone.first == 0 {
		alone.first = w.Now()
	}
	if first := alone.first; durable && h.core != nil && alone.known == 0 {
		h.after(noticeTime, func() {
			if x := s.pair.State(s.m.i); alone.first == first && alone.known == 0 && x.Running && !x.Met {
				alone.known = w.Now()
			}
		})
	}
}

// hears is called when a frame arrives at m.
func (w *World) hears(m *machine, frame []byte) {
	if !w.c.Classic || !bytes.Contains(frame, []byte("src="+m.peer().name)) {
		return
	}
	if !m.asleep() {
		m.heart.lastFrame = w.Now()
	}
	for _, o := range m.peer().services {
		// A status counts only if its sender has answered the replay challenge, for which it must hear this daemon.
		mutual := w.Now()-o.m.heart.lastFrame < w.c.Keepalive && w.Now()-max(m.heart.began, o.m.heart.began) > w.c.Keepalive
		if alone := &o.alone; alone.known != 0 && alone.heard == 0 && m.heart.core != nil && mutual {
			known := alone.known
			m.heart.after(noticeTime/2, func() {
				if alone.known == known && alone.heard == 0 {
					alone.heard = w.Now()
				}
			})
		}
	}
}

// watchOverlap checks that a group has one owner again within settleLimit after the nodes hear each other.
func (w *World) watchOverlap(g int) {
	a, b, since := w.machines[0], w.machines[1], w.Now()
	var look func()
	look = func() {
		if !a.services[g].active || !b.services[g].active {
			return
		}
		if w.Now()-min(a.heart.lastFrame, b.heart.lastFrame) > 2*w.c.Keepalive || a.heart.core == nil || b.heart.core == nil {
			since = w.Now()
		}
		if w.Now()-since > settleLimit && a.services[g].complete() && b.services[g].complete() {
			w.fail("H1", "group %d still runs on both nodes %s after the partition has ended", g, settleLimit)
		}
		w.After(second, look)
	}
	if w.c.Classic {
		look()
	}
}
