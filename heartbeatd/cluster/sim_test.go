package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/kit/tracehash"
)

// simulate runs one seed: chaos, then healing and quiet, then the final check.
func simulate(seed uint64, m mutation.Rule, tracing bool) *simWorld {
	w := newSimWorld(seed, m, tracing)
	w.course = fullRun
	return w.play()
}

// play draws the cluster and the faults of the world's seed, and runs them.
func (w *simWorld) play() *simWorld {
	w.draw()
	w.drawQuorum()
	w.note("seed %d: %d nodes, keepalive %s deadtime %s, auto_failback %s, fencing %v, groups %v", w.seed, len(w.nodes),
		w.base.Keepalive, w.base.Deadtime, w.base.AutoFailback, w.base.Fencing, w.base.Groups)
	for _, n := range w.nodes {
		if w.Chance(0.85) {
			w.After(w.Between(0, 3*time.Second), func() { n.powerOn() })
		}
	}
	chaos := w.Between(10*time.Second, 60*time.Second)
	if w.quorum != nil && w.quorum.reverts {
		chaos += revertTime
	}
	w.chaos = chaos
	w.faults(chaos)
	w.people(chaos)
	w.fallIll(chaos)
	w.maintenance(chaos)
	w.quorumFaults(chaos)
	w.clockPauses(chaos)
	w.perGroup.operate(chaos)
	w.RunUntil(chaos)
	w.heal()
	rest := w.Now() + 40*time.Second + 2*w.base.Initdead
	if w.slow > 0 {
		rest += 30 * time.Second
	}
	if w.hangs {
		rest += 3 * scriptLimit
	}
	if w.services != nil {
		rest += 2*leaveLimit + 2*supervise.LeaveAgain
	}
	if w.quorum != nil {
		rest += 3*(w.base.Deadtime+w.base.Quorum.Time) + 60*time.Second
	}
	w.rest(rest + w.base.FailbackDelay)
	w.duel()
	if w.tracing {
		w.dump()
	}
	return w
}

// dump shows what each node believes at the end. It has no addresses of this run in it: a seed has one course.
func (w *simWorld) dump() {
	for _, n := range w.nodes {
		if n.core == nil {
			continue
		}
		for _, p := range n.core.roster.Nodes {
			w.note("  %s: gen %d last %d missing %d status seq %d state %s lost %s", p.Name, p.Generation(), p.LastReceived(), p.Missing(), p.StatusSeq, p.State(), p.Unclean.Classes)
		}
		view, err := json.Marshal(n.core.View())
		w.note("%s: runs %v %s %v", n.name, n.active, view, err)
	}
}

// faults draws how bad this seed is and spreads the faults over the time.
func (w *simWorld) faults(chaos time.Duration) {
	loss := []float64{0, 0, 0.02, 0.2, 0.4}[w.Intn(5)]
	w.lossy = loss > 0
	dup := []float64{0, 0.05, 0.3}[w.Intn(3)]
	delay := []time.Duration{300 * time.Microsecond, 5 * time.Millisecond, 80 * time.Millisecond}[w.Intn(3)]
	for _, m := range w.media {
		for a := range w.nodes {
			for b := range w.nodes {
				p := w.net.Path(m, a, b)
				p.Loss, p.Dup, p.Max = loss, dup, delay
			}
		}
	}
	if w.Chance(0.2) || w.mutation == mutation.ForgetStuck {
		w.stuckP = 0.1
	}
	w.hangs = w.Chance(0.1)
	if w.Chance(0.15) {
		w.broken[fmt.Sprint(w.Intn(len(w.nodes)), "/", w.Intn(len(w.base.Groups)))] = true
	}
	count := w.Intn(12)
	if w.course == crowdedRun {
		count += 10
	}
	for range count {
		at := w.Between(0, chaos)
		kind := w.Intn(18)
		if w.mutation == mutation.IgnoreOwnPauses && w.Chance(0.5) {
			kind = 4
		}
		w.After(at, func() { w.fault(kind) })
	}
	w.loseAddresses(chaos)
}

func (w *simWorld) fault(kind int) {
	n := w.nodes[w.Intn(len(w.nodes))]
	switch kind {
	case 0, 1:
		n.crash(w.Between(0, 40*time.Second) + time.Millisecond)
	case 2: // partition, whole or of one medium
		w.cut(n, w.Chance(0.5), true, true, w.Between(100*time.Millisecond, 30*time.Second))
	case 3: // one way only
		in := w.Chance(0.5)
		w.cut(n, true, in, !in, w.Between(100*time.Millisecond, 30*time.Second))
	case 4:
		n.pause(w.Between(10*time.Millisecond, 3*w.base.Deadtime))
	case 5:
		n.pause(w.Between(10*time.Millisecond, w.base.Deadtime/2))
	case 6: // graceful stop, later a start
		w.note("%s: stop", n.name)
		w.forgetMoves()
		n.event(Stop{})
		w.After(w.Between(5*time.Second, 40*time.Second), func() {
			if n.power && n.core == nil && !n.reexec {
				n.start(model.Saved{})
			}
		})
	case 7:
		c := []model.Class{model.HoldAll, model.HoldLocal, model.HoldForeign}[w.Intn(3)]
		w.note("%s: hb_standby %s", n.name, c)
		w.forgetMoves()
		w.commands = true
		n.event(FromScript{Frame: []byte(">>>\nt=ask_resources\nrsc_hold=" + c.String() + "\ninfo=me\n<<<\n")})
	case 8:
		c := []string{"all", "local", "foreign", "failback"}[w.Intn(4)]
		w.note("%s: hb_takeover %s", n.name, c)
		n.place.waits = false
		w.forgetMoves()
		w.commands = true
		n.event(FromScript{Frame: []byte(">>>\nt=hb_takeover\nrsc_hold=" + c + "\n<<<\n")})
	case 9:
		w.note("%s: reload", n.name)
		n.event(Reload{})
	case 10: // replay and damage of recorded frames
		w.trouble = max(w.trouble, w.Now())
		for range 20 {
			if len(w.recorded) == 0 {
				break
			}
			r := w.recorded[w.Intn(len(w.recorded))]
			if w.Chance(0.3) {
				w.repeat(r)
				continue
			}
			f := append([]byte(nil), r.frame...)
			if w.Chance(0.5) {
				f[w.Intn(len(f))] ^= byte(1 << w.Intn(8))
				if w.keys.ByNum[1].Method.String() == "crc" {
					continue // crc proves nothing
				}
			}
			w.nodes[r.to].event(Packet{Link: r.medium, Frame: f})
		}
	case 15: // a node boots behind a cut, and hears a recording of the others
		w.note("%s: boots among recordings", n.name)
		n.crash(time.Millisecond + w.Between(0, 2*time.Second))
		w.cut(n, true, true, true, w.Between(w.base.Deadtime, 30*time.Second))
		for i := range 200 {
			w.After(w.Between(0, 100*time.Millisecond)+time.Duration(i)*100*time.Millisecond, func() {
				if len(w.recorded) > 0 {
					r := w.recorded[w.Intn(len(w.recorded))]
					r.to = n.i
					w.repeat(r)
				}
			})
		}
	case 16:
		w.forge()
	case 12: // the way to the ping nodes is cut
		if len(w.base.Ping) > 0 {
			n.deaf = w.Now() + w.Between(time.Second, 30*time.Second)
			w.note("%s: no ping is answered", n.name)
			w.commands = true
		}
	case 13: // new keys, at the same time everywhere
		keys := &message.Keys{Current: 2, ByNum: map[int]message.Key{1: w.keys.ByNum[1], 2: {Method: message.MD5, Secret: []byte("new")}}}
		w.keys = keys
		w.base.Keys = keys
		for _, n := range w.nodes {
			n.event(NewKeys{Keys: keys})
		}
	case 14:
		n.kill(w.Between(50*time.Millisecond, 2*w.base.Deadtime))
	case 17: // dopd on one of them wants a dead node reset
		p := w.nodes[w.Intn(len(w.nodes))]
		for i := range 10 {
			w.After(time.Duration(i)*time.Second, func() {
				if n.core != nil {
					n.event(WantReset{Node: p.name})
				}
			})
		}
	case 11: // both at once
		for _, n := range w.nodes {
			n.crash(w.Between(time.Second, 10*time.Second))
		}
	}
}

// repeat delivers a recorded frame again. Its sender never hears its own past by mistake.
func (w *simWorld) repeat(r recordedFrame) {
	if r.from != r.to {
		w.nodes[r.to].event(Packet{Link: r.medium, Frame: r.frame})
	}
}

// forge delivers frames of somebody who knows everything but the key.
func (w *simWorld) forge() {
	w.note("somebody forges packets")
	wrong := &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("guess")}}}
	for range 10 {
		from, to := w.nodes[w.Intn(len(w.nodes))], w.nodes[w.Intn(len(w.nodes))]
		if from == to || from.core == nil {
			continue
		}
		m := [][]string{
			{"t", "shutdone", "st", "dead"},
			{"t", "resource", "rsc_hold", "none", "rtype", "full", "isstable", "1", "hbd", "1", "hbd_groups", "", "hbd_failed", ""},
			{"t", "resource", "rsc_hold", "all", "rtype", "full", "isstable", "1", "hbd", "1"},
			{"t", "starting", "hbd", "1"},
			{"t", "ask_resources", "rsc_hold", "all", "info", "done"},
			{"t", "ip-request-resp", "ipaddr", w.base.Groups[0].Key, "ok", "OK", "dest", to.name},
		}[w.Intn(6)]
		f := message.New(m...)
		f.Set("src", from.name)
		f.Set("hg", model.Hex(from.gen))
		f.Set("seq", model.Hex(from.core.transport.LastSent()+1))
		f.Set("ts", "1")
		f.Set("ttl", "3")
		to.event(Packet{Link: w.media[0], Frame: f.AppendText(nil, wrong, true)})
	}
}

// cut separates n from all others for a while.
func (w *simWorld) cut(n *simNode, allMedia, in, out bool, d time.Duration) {
	w.note("%s: cut allMedia=%v in=%v out=%v for %s", n.name, allMedia, in, out, d)
	set := func(v bool) {
		for i, m := range w.media {
			if i > 0 && !allMedia {
				continue
			}
			for _, o := range w.nodes {
				if o == n {
					continue
				}
				if in {
					w.net.Path(m, o.i, n.i).Cut = v
				}
				if out {
					w.net.Path(m, n.i, o.i).Cut = v
				}
			}
		}
	}
	set(true)
	w.alerts.parted = true
	for _, o := range w.nodes {
		n.apart[o.i] = max(n.apart[o.i], w.Now()+d)
		o.apart[n.i] = max(o.apart[n.i], w.Now()+d)
	}
	w.After(d, func() { set(false) })
}

// heal ends all faults and starts what is down.
func (w *simWorld) heal() {
	w.note("--- heal")
	w.heldBack = true
	if w.quorum != nil {
		w.quorum.off = false
	}
	w.stuckP, w.slow = 0, 0
	for _, m := range w.media {
		for a := range w.nodes {
			for b := range w.nodes {
				p := w.net.Path(m, a, b)
				p.Cut, p.Loss, p.Dup, p.Max = false, 0, 0, time.Millisecond
			}
		}
	}
	// Cuts that are due to end must not be the only thing that ends them, and a node that
	// stops gracefully just now is started again.
	var again func()
	again = func() {
		for _, n := range w.nodes {
			if !n.power {
				n.powerOn()
			} else if n.core == nil && !n.reexec {
				n.start(model.Saved{})
			}
			n.endMaintenance()
		}
		if w.Now() < 400*time.Second {
			w.World.After(2*time.Second, again)
		}
	}
	w.After(time.Second, again)
}

// TestSimulation runs HB_SEEDS seeds from HB_SEED on. With HB_SEED alone
// it runs that one and prints what happened.
func TestSimulation(t *testing.T) { runSimulation(t, newSimWorld) }

// worldMaker creates the world of a seed for one kind of simulation.
type worldMaker func(seed uint64, m mutation.Rule, tracing bool) *simWorld

func runSimulation(t *testing.T, newWorld worldMaker) {
	t.Helper()
	first, count, show := seeds.Chosen("HB", seeds.Quick)
	switch {
	case TraceFlags.Update:
		first, count = 1, tracehash.Seeds
	case TraceFlags.Actions != "":
		listActions(t, newWorld(first, mutation.None, false))
		return
	case show:
		w := newWorld(first, mutation.None, true).play()
		t.Log("\n" + strings.Join(w.trace, "\n"))
		reportExceptions(t, w.excepted)
		if len(w.errs) > 0 {
			t.Fatal(strings.Join(w.errs, "\n"))
		}
		return
	}
	failed, hashes, excepted := runHashed(newWorld, first, count)
	for _, f := range failed {
		t.Errorf("seed %d: %v\nrepeat: HB_SEED=%d go test -v -run '%s$' ./heartbeatd/cluster", f.Seed, f.Err, f.Seed, t.Name())
	}
	t.Logf("%d seeds, %d failed", count, len(failed))
	reportExceptions(t, excepted)
	if len(failed) == 0 {
		tracehash.Check(t, hashes, TraceFlags.Update, "./heartbeatd/cluster", "HB_SEED")
	}
}

// TestRareSeeds runs those that come to a corner which takes thousands of seeds to find. Without HB_SEEDS, it runs a sample.
func TestRareSeeds(t *testing.T) {
	for seed, corner := range map[uint64]string{
		61011196:  "the end of one partition waits to be told while another ends untold",
		61012124:  "a reload after a group could not be stopped",
		61021725:  "maintenance ends behind a cut, on a node that was reset in it",
		61030992:  "a group that fails everywhere is granted before the others have reported",
		61042607:  "the last status of a node arrives after its reset",
		61059409:  "a node starts in the last second of one that ends in maintenance",
		71017505:  "a standby is under way when the first of two nodes behind a cut is reset",
		71017929:  "a standby between the resets of two nodes behind a cut",
		71018072:  "a node stops while it waits for another to tell of a death",
		71032805:  "the last grant comes when the group has an owner again",
		81005317:  "a group fails to start before the node is stable",
		81009048:  "the only node that saw a death tells of it, and stops",
		81014301:  "the starting of a node is sent again while it stops",
		81027337:  "a node in maintenance is asked for the group of one that has not had to stop yet",
		81025716:  "two nodes count differently who tells before them",
		81028102:  "a node that is cut off hangs before it has stopped",
		81051184:  "a group is slow to start again on the node that kept it through a partition",
		81054990:  "the word of a death is lost, and the daemon that told it is killed",
		91040967:  "a group that is to leave for its service does not stop, and leaves later",
		91046942:  "a node that is cut off stands still while its last script ends",
		91074369:  "each of two nodes holds the class of the other, and both want to give it back at once",
		95030610:  "of two nodes that run a group one has missed what the other told, and that one dies",
		95033342:  "a node that has just lost both others takes back a group that it gave up",
		95034512:  "a node waits to tell of a move when it gets the word of the next",
		95040392:  "the only node that hears both owner and claimant stops before it has answered the claim",
		96091927:  "the only node that hears both owner and claimant has just been reloaded",
		98046661:  "a node that was left running has come back and reset the other, which boots behind a cut",
		98053277:  "a daemon in maintenance is killed while it stops behind a cut",
		98081616:  "the word of a move is lost in a partition, and comes when the group has moved there again",
		98122144:  "the word of a partition comes again between the next death and its end",
		98129500:  "the word that a node is back comes when it has died again",
		98153994:  "the word that a node is back overtakes the first status of its new run",
		98232897:  "a service fails in the take-over from a node that was stopped, and is back already",
		98269545:  "a group that did not stop at the end of heartbeat is asked for in its last second",
		98275970:  "a recorded status ends a partition, and the word of the one before is sent again",
		98332321:  "a slow start goes on where a device has lied, and the node that believed it is dead",
		100005492: "a group that was to leave for its service is given up by hand",
		100013158: "a node of the side that waits is reset, and boots at once",
		100020546: "the word that a node is back comes long before its new run is heard here",
		100021763: "the node that was to reset the other side is reset, and the next one knows more",
		100036006: "the word of a move is sent again after a partition in which the group was taken",
		100060762: "a node is back for one of the others, and a deadtime later for the second",
		101096382: "a node that is cut off hears a recorded status that it had missed, and has a start waiting",
		101105706: "the word of a partition is overtaken by the next status",
		101156814: "the only node that knows of a death is killed while it waits to tell of the return",
		101191096: "a class is given up after a partition while a hand-over still starts it",
		103012557: "a start waits behind a cut, on a node that takes the other for stopped in maintenance",
		104009441: "auto_failback legacy: a partition that only one node saw ends while that is in maintenance",
		105063289: "a board that lies answers when maintenance has ended the wait for it",
		106006079: "the stop of a group fails where it does not run",
		106025922: "a daemon is killed while it stands still",
		107059877: "auto_failback legacy: a node is asked for a group that it does not run, while its scripts are busy",
		118026444: "a standby of what both nodes run fails in a class that was not held",
		119018056: "the word of a move comes when it is over, and who told it is killed before it has told that",
		120008614: "the word of a move is sent again while the node that has told its own gives the group up",
		120008512: "the word of a move is sent again by a node that stops, and that has the group in its next run",
		123040636: "a home boots while the node that has its group stands still",
		136011172: "a node is reloaded while the word of a return is on its way",
		61022182:  "the machine stands still for longer than a service has to answer, and much shorter than deadtime",
	} {
		if seed%seeds.Size("HB", 7, 1) != 0 {
			continue
		}
		if w := simulate(seed, mutation.None, false); len(w.errs) > 0 {
			t.Errorf("seed %d, %s: %s", seed, corner, w.errs[0])
		}
	}
}

func TestRareCrowdedSeeds(t *testing.T) {
	for seed, corner := range map[uint64]string{
		1000000004210: "a partition ends in the last second of a node that has said goodbye",
		1000000012628: "a node that stops tells of a death while the first one is about to notice it",
	} {
		w := newSimWorld(seed, mutation.None, false)
		w.course = crowdedRun
		if err := w.play().firstError(); err != nil {
			t.Errorf("seed %d, %s: %v", seed, corner, err)
		}
	}
}

// runSeeds stops early after limit failures.
func runSeeds(first, count uint64, m mutation.Rule, limit int) []seeds.Failed {
	return seeds.Run(first, count, limit, func(seed uint64) error { return simulate(seed, m, false).firstError() })
}

// firstError returns the first violation that a checker has found, or nil.
func (w *simWorld) firstError() error {
	if len(w.errs) > 0 {
		return errors.New(w.errs[0])
	}
	return nil
}

// noticedAt is where the search for rare faults begins. When the simulation has changed it may find nothing there, and goes
// on from the first seed; the log has the new number.
var noticedAt = map[mutation.Rule]uint64{
	mutation.DeafIsAlone: 153, mutation.IgnoreInitdead: 158, mutation.StuckIsReleased: 191, mutation.StartWhatMoved: 147, mutation.ForgetPromises: 34,
	mutation.WatchdogAsUsual: 34, mutation.DuplicateAlerts: 802, mutation.RestoreWhatLeft: 102, mutation.BelieveOldNumbers: 834, mutation.BelieveRecordings: 31,
	mutation.AcceptOldGenerations: 7, mutation.IgnoreIsStable: 61, mutation.BelieveUnsigned: 1354, mutation.Anywhere: 43, mutation.JudgeOnce: 156, mutation.TakeoverWithoutDeadtime: 51,
	mutation.HearingIsEnough: 34, mutation.IgnoreRefusal: 24, mutation.JoinUnheard: 102, mutation.GoOnAlone: 34, mutation.LeaveToFirst: 56, mutation.ForgetStuck: 252, mutation.FenceReturningPeer: 107,
}

// TestMutations takes one rule out at a time: the simulation must notice.
func TestMutations(t *testing.T) {
	needMutations(t)
	for m, name := range map[mutation.Rule]string{
		mutation.TakeoverWithoutDeadtime: "takeover without deadtime",
		mutation.IgnoreIsStable:          "ignoring isstable",
		mutation.SkipFencing:             "fencing skipped",
		mutation.BelieveUnsigned:         "believing forged frames",
		mutation.AcceptOldGenerations:    "believing frames of earlier runs",
		mutation.BelieveRecordings:       "believing recordings at boot",
		mutation.BelieveOldNumbers:       "believing old sequence numbers",
		mutation.IgnoreOwnPauses:         "blaming the others for own pauses",
		mutation.IgnoreInitdead:          "no initdead",
		mutation.AnyBMC:                  "resetting with any board",
		mutation.StuckIsReleased:         "taking a failed release for one that worked",
		mutation.RestoreWhatLeft:         "putting back addresses of groups that were given up",
		mutation.BelieveClasses:          "taking what is held for what runs",
		mutation.ObeyScripts:             "doing what copied scripts say",
		mutation.StartWhatMoved:          "starting what the old haresources gave to another node",
		mutation.DeafIsAlone:             "taking the others for dead without a network",
		mutation.MoveForEver:             "moving a service on that fails everywhere",
		mutation.BlameTheService:         "blaming a service for a machine that stands still",
		mutation.WatchWhatMoves:          "watching services of groups that move",
		mutation.RestartUnasked:          "starting a service again wherever it was",
		mutation.LeaveAnyway:             "giving up a group that nobody can take",
		mutation.ReturnAtOnce:            "homes get their groups before failback_delay is over",
		mutation.NeverWait:               "taking over from who was never heard, in spite of wait_for_peer",
		mutation.Anywhere:                "starting groups where prefer only does not let them",
		mutation.WorkInMaintenance:       "starting and stopping groups in maintenance",
		mutation.WatchInMaintenance:      "watching services in maintenance",
		mutation.DuplicateAlerts:         "telling people what another node tells them",
		mutation.LeaveToFirst:            "leaving it to a node that may be dead to tell people",
		mutation.FenceAtOnce:             "two nodes that reset each other at once",
		mutation.JudgeOnce:               "judging only once which of two sides serves",
		mutation.BelieveDevices:          "believing a device that lies",
		mutation.FenceConnectedPeer:      "resetting a node whose drbdd answers",
		mutation.HearingIsEnough:         "counting nodes that do not hear this one",
		mutation.TakeAtOnce:              "taking over before the other has stopped",
		mutation.IgnoreRefusal:           "going on without the baton",
		mutation.GoOnAlone:               "going on in a part that is too small",
		mutation.GoOnUnasked:             "a DRBD Primary that goes on without asking",
		mutation.TakeLinesAtOnce:         "taking changed lines no_quorum before the others know",
		mutation.CountWhoLeft:            "taking over by the word of a node that has left",
		mutation.JoinUnheard:             "taking part again before the other node has heard it",
		mutation.FenceReturningPeer:      "resetting a node that returns from its reset",
		mutation.ForgetPromises:          "forgetting at a restart that the other node stops nothing",
		mutation.ForgetReturn:            "forgetting a partition that ended in maintenance",
		mutation.WatchdogAsUsual:         "giving the watchdog its usual time behind a cut",
		mutation.StopCounts:              "resetting a node that runs nothing, since its stop is late",
		mutation.ForgetStuck:             "calling a group running after a reload that could not be stopped",
		mutation.ReturnUnheard:           "giving groups back by what a node knew before it stood still",
		mutation.TrustTheClock:           "giving way to a node whose clock has missed its stop time",
	} {
		t.Run(name, func(t *testing.T) {
			if rareScenes[m] != nil {
				if sound, broken := playScene(m, mutation.None), playScene(m, m); sound != nil || broken == nil {
					t.Errorf("with the rule: %v; without it: %v", sound, broken)
				}
				return
			}
			failed := runSeeds(noticedAt[m], 1, m, 1)
			if len(failed) == 0 {
				failed = runSeeds(1, 3000, m, 1)
			}
			if len(failed) == 0 {
				t.Errorf("3000 seeds did not notice: %s", name)
			} else {
				t.Logf("seed %d: %v", failed[0].Seed, failed[0].Err)
			}
		})
	}
}
