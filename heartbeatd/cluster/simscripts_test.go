package cluster

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// A third of the seeds have an rc.d that was copied from a machine with Heartbeat, or written
// for one: its scripts take over by themselves, give groups up, and report what they did, at
// any moment. People type the same commands.

// copiedScripts says whether this seed has such scripts. They have dice of their own, so that
// the other seeds stay as they are.
func (w *simWorld) copiedScripts() bool {
	return w.seed%3 == 0 || w.mutation == mutation.ObeyScripts || w.mutation == mutation.StartWhatMoved
}

func (w *simWorld) scriptDelay(most time.Duration) time.Duration {
	return time.Duration(w.scriptDice.Intn(int(most/time.Millisecond))) * time.Millisecond
}

// rc runs the script of rc.d for a message.
func (n *simNode) rc(a RunRC) {
	w := n.w
	if !w.copiedScripts() || a.Type != "status" {
		return
	}
	src, st := a.Msg.Get("src"), a.Msg.Get("st")
	boot := n.boot
	w.After(w.scriptDelay(4*time.Second), func() {
		if n.boot != boot || n.core == nil {
			return
		}
		for g, gr := range w.base.Groups {
			switch {
			case st == "dead" && gr.Home == src: // mach_down
				n.byHand(model.Acquire, g, FromRC, 0)
			case st == "active" && gr.Home == src && w.scriptDice.Intn(2) == 0: // "it is back, it gets its own"
				n.byHand(model.Release, g, FromRC, 0)
			}
		}
		n.fromScript("t", "resource", "rsc_hold", "foreign", "info", "mach_down")
		if w.scriptDice.Intn(4) == 0 {
			n.fromScript("t", "ip-request", "ipaddr", w.base.Groups[w.scriptDice.Intn(len(w.base.Groups))].Key)
		}
	})
}

func (n *simNode) fromScript(kv ...string) {
	n.event(FromScript{Frame: message.New(kv...).AppendText(nil, nil, false)})
}

// byHand is one call of ResourceManager. It asks again while heartbeat is busy.
func (n *simNode) byHand(k model.JobKind, g int, from Caller, tries int) {
	w := n.w
	if n.core == nil || tries > 100 {
		return
	}
	w.handID++
	id, boot := w.handID, n.boot
	w.hands[id] = func(v Verdict) {
		if v == HandBusy && n.boot == boot {
			w.After(300*time.Millisecond, func() { n.byHand(k, g, from, tries+1) })
		}
		if k == model.Release && from == FromPerson && (v == HandDone || v == HandFailed) {
			w.byHandStopped[g] = true // after a stop that failed it may run there, until a person has looked
		}
	}
	w.note("%s: somebody (%d) wants to %s group %d", n.name, from, k, g)
	if k == model.Release && w.services != nil {
		delete(w.services.leaving, g) // it is not the monitor that stops it
	}
	n.event(ByHand{ID: id, Kind: k, Groups: []int{g}, From: from})
}

// people type commands during the faults.
func (w *simWorld) people(chaos time.Duration) {
	if !w.copiedScripts() {
		return
	}
	for range w.scriptDice.Intn(6) {
		k, g, n := model.Acquire, w.scriptDice.Intn(len(w.base.Groups)), w.nodes[w.scriptDice.Intn(len(w.nodes))]
		if w.scriptDice.Intn(4) == 0 {
			k = model.Release
		}
		w.After(w.scriptDelay(chaos), func() { n.byHand(k, g, FromPerson, 0) })
	}
}

func (n *simNode) handDone(a ByHandDone) {
	if f := n.w.hands[a.ID]; f != nil {
		delete(n.w.hands, a.ID)
		f(a.Verdict)
	}
	n.w.note("%s: answers %s %s", n.name, a.Verdict, fmt.Sprint(a.Text))
}
