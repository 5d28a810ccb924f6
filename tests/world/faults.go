package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// Fault is something that happens at a time, as a line of text: "12.5s power off serv-a 8s".
type Fault struct {
	At  time.Duration
	Do  string
	On  string        // machine, "" for what has none
	For time.Duration // 0: for ever, or until the end
}

func (f Fault) String() string {
	s := fmt.Sprintf("%s %s", f.At, f.Do)
	if f.On != "" {
		s += " " + f.On
	}
	if f.For > 0 {
		s += " " + f.For.String()
	}
	return s
}

// faults are what can be done, by name. k is the cables, i the number of the machine.
var faults = map[string]func(w *World, m *machine, f Fault){
	"power off": func(w *World, m *machine, f Fault) {
		m.off()
		if f.For > 0 {
			w.After(f.For, m.on)
		}
	},
	"power on":        func(w *World, m *machine, f Fault) { m.on() },
	"break":           breakMachine,
	"pause":           func(w *World, m *machine, f Fault) { m.pause(f.For) },
	"pause vm":        func(_ *World, m *machine, f Fault) { m.pauseWithClock(f.For, packetsQueued) },
	"suspend vm":      func(_ *World, m *machine, f Fault) { m.pauseWithClock(f.For, packetsLost) },
	"pause witness":   func(w *World, _ *machine, f Fault) { w.witnessResumes = max(w.witnessResumes, w.Now()+f.For) },
	"kill drbdd":      func(w *World, m *machine, f Fault) { m.killDrbdd(f.For) },
	"kill heartbeatd": func(w *World, m *machine, f Fault) { m.killHeart(f.For) },
	"stop heartbeatd": func(w *World, m *machine, f Fault) {
		m.heart.event(cluster.Stop{})
		m.after(f.For, m.heart.start)
	},
	"standby":  func(w *World, m *machine, f Fault) { w.order(m, "ask_resources", "\ninfo=me") },
	"takeover": func(w *World, m *machine, f Fault) { w.order(m, "hb_takeover", "") },

	"cut eth": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.ethIn[m.i], &w.cables.ethOut[m.i])
	},
	"drop eth": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.ethIn[m.i], &w.cables.ethOut[m.i], &w.cables.carrier[m.i])
	},
	"stop balancer":      func(w *World, _ *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.balancer) },
	"cut eth in":         func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.ethIn[m.i]) },
	"cut eth out":        func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.ethOut[m.i]) },
	"cut serial":         func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), w.both(&w.cables.serial)...) },
	"cut serial in":      func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.serial[m.i]) },
	"cut replication":    func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), w.both(&w.cables.repl)...) },
	"cut replication in": func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.repl[m.i]) },
	"cut heartbeat": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), append(w.both(&w.cables.serial), &w.cables.ethIn[m.i], &w.cables.ethOut[m.i])...)
	},
	"cut everything": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), append(append(w.both(&w.cables.serial), w.both(&w.cables.repl)...), &w.cables.ethIn[m.i], &w.cables.ethOut[m.i])...)
	},
	"partition": func(w *World, _ *machine, f Fault) {
		w.cut(f.For, f.String(), append(append(w.both(&w.cables.serial), w.both(&w.cables.repl)...), &w.cables.trunk)...)
	},
	"cut management": func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.management[m.i]) },
	"cut bmc":        func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.bmc[m.i]) },
	"cut witness":    func(w *World, _ *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.witness) },
	"cut data":       func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), w.dataCables(m)...) },
	"flap data":      flapData,
	"isolate": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), append(w.dataCables(m), &w.cables.management[m.i])...)
	},
	"cut switch": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), slices.Concat(w.dataCables(m), w.dataCables(m.peer()), w.both(&w.cables.management))...)
	},
	"unplug": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.bmc[m.i])
		breakMachine(w, m, f)
	},
	"hang drbdd": func(w *World, m *machine, f Fault) {
		for _, p := range w.pairs {
			p.Pause(m.i, f.For)
		}
	},
	"fail state disk": func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.systemDisk[m.i].fails) },
	"hang state disk": func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.systemDisk[m.i].hangs) },
	"fail disk":       func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.dataDisk[m.i].fails) },
	"hang disk":       func(w *World, m *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.dataDisk[m.i].hangs) },
	"fail controller": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.systemDisk[m.i].fails, &w.cables.dataDisk[m.i].fails)
	},
	"hang controller": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.systemDisk[m.i].hangs, &w.cables.dataDisk[m.i].hangs)
	},
	"slow bmcs":      func(w *World, _ *machine, f Fault) { w.cut(f.For, f.String(), &w.cables.slowBMCs) },
	"reboot witness": rebootWitness,
	"rack": func(w *World, m *machine, f Fault) { // The machine's BMC keeps its power.
		rebootWitness(w, m, f)
		breakMachine(w, m, f)
	},
	"oom":          func(_ *World, m *machine, _ Fault) { m.services[0].app.crash() }, // The OOM killer spares both daemons.
	"hang service": func(_ *World, m *machine, _ Fault) { m.services[0].app.hung = m.services[0].app.alive },
	"fail service": func(w *World, m *machine, f Fault) {
		w.cut(f.For, f.String(), &w.cables.service[m.i])
		m.services[0].app.crash()
	},
	"crash daemons": func(_ *World, m *machine, _ Fault) {
		m.killHeart(restartTime)
		m.killDrbdd(restartTime)
	},
	"maintenance": func(w *World, m *machine, f Fault) {
		m.heart.maintain(true)
		w.After(f.For, func() {
			m.heart.maintain(false)
			m.after(second, func() { m.heart.maintain(false) }) // The first request only starts the comparison of the nodes.
		})
	},
	"snapshot":       func(w *World, m *machine, f Fault) { m.takeSnapshot() },
	"revert disk":    func(w *World, m *machine, f Fault) { m.revert(true, false, f) },
	"revert state":   func(w *World, m *machine, f Fault) { m.revert(false, true, f) },
	"revert machine": func(w *World, m *machine, f Fault) { m.revert(true, true, f) },
	"reset replication": func(w *World, m *machine, f Fault) {
		for _, p := range w.pairs {
			p.Reset()
		}
	},
}

// restartTime is how long systemd needs to replace a daemon that was killed.
const restartTime = 300 * time.Millisecond

// rebootWitness powers the witness off for the time of the fault. A bucket is only unreachable, and keeps its state.
func rebootWitness(w *World, _ *machine, f Fault) {
	w.cut(f.For, f.String(), &w.cables.witness)
	if w.base.Quorum.Poll == 0 {
		w.vote = quorum.Recovering(w.vote.Holder)
		w.witnessBoots++
	}
}

func (w *World) both(way *[2]int) []*int { return []*int{&way[0], &way[1]} }

func (w *World) dataCables(m *machine) []*int {
	return append(w.both(&w.cables.repl), &w.cables.ethIn[m.i], &w.cables.ethOut[m.i])
}

// flapData cuts the data cables of a machine again and again, in no fixed rhythm.
func flapData(w *World, m *machine, f Fault) {
	if f.For <= 0 || w.calm {
		return
	}
	down := w.Between(second/2, 7*second)
	period := down + w.Between(second/2, 3*second)
	w.cut(down, f.String(), w.dataCables(m)...)
	f.For -= period
	w.After(period, func() { flapData(w, m, f) })
}

// breakMachine powers a machine off, and nothing can power it on before the fault ends.
func breakMachine(w *World, m *machine, f Fault) {
	m.off()
	m.broken = true
	w.After(f.For, func() {
		m.broken = false
		m.on()
	})
}

// do lets a fault happen.
func (w *World) do(f Fault) {
	if w.err() != nil || w.calm {
		return
	}
	m := w.machines[0]
	if f.On == w.machines[1].name {
		m = w.machines[1]
	}
	w.note("--- %s", f)
	if what, ok := strings.CutPrefix(f.Do, "group "); ok {
		w.expect(what, f)
		return
	}
	faults[f.Do](w, m, f)
}

// order is hb_standby or hb_takeover for all groups.
func (w *World) order(m *machine, t, more string) {
	w.commands = true
	w.stats.Moves++
	m.heart.event(cluster.FromScript{Frame: []byte(">>>\nt=" + t + "\nrsc_hold=all" + more + "\n<<<\n")})
}

// killHeart is kill -9 of heartbeatd. What it ran goes on; somebody starts it again.
func (m *machine) killHeart(down time.Duration) {
	if m.heart.core == nil {
		return
	}
	m.w.stats.Kills++
	m.heart.kill()
	m.after(down, m.heart.start)
}

// expect checks where a group runs: "0 runs on" a machine, "0 runs nowhere"; or that its
// disks are "0 in sync".
func (w *World) expect(what string, f Fault) {
	var g int
	var how string
	_, err := fmt.Sscanf(what, "%d runs %s", &g, &how)
	if err != nil {
		_, err = fmt.Sscanf(what, "%d in %s", &g, &how)
	}
	if err != nil || g >= len(w.pairs) {
		w.fail("script", "%s: not understood", f)
		return
	}
	if how == "sync" {
		if !w.pairs[g].InSync() {
			w.fail("script", "%s: %s", f, w.status())
		}
		return
	}
	on := ""
	for _, m := range w.machines {
		if m.services[g].complete() {
			on += m.name
		}
	}
	if on != f.On {
		w.fail("script", "%s: group %d runs on %q; %s", f, g, on, w.status())
	}
}
