package simworld

import (
	"io"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// RunCrowded is RunStats in a world that has little data and no rest: faults and commands follow the changes of state, and
// each other. Most of what other worlds compute is I/O and resyncs, and most of what they find lies between two states.
func RunCrowded(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	return newWorld(seed, f, verbose, (*world).crowd).result()
}

var crowded = theme{name: "crowded", often: true,
	states: []wire.ConnState{
		wire.StandAlone, wire.WFConnection, wire.WFReportParams, wire.Connected, wire.WFBitMapS, wire.WFBitMapT, wire.WFSyncUUID,
		wire.SyncSource, wire.SyncTarget, wire.StartingSyncS, wire.StartingSyncT, wire.Ahead, wire.Behind},
	blows: []func(*node, int){
		(*node).loseDisk, (*node).loseDisk, (*node).findDisk, (*node).findDisk, cutsShortly, resets, failsShortly, (*node).starve,
		bothLoseDisks, cutsPower, killsDaemon, getsACommand, getsACommand, getsACommand, isManaged, isManaged},
}

func bothLoseDisks(n *node, _ int) { n.w.bothDisks() }
func getsACommand(n *node, _ int)  { n.administrate() }
func isManaged(n *node, _ int)     { n.w.managed() }

func (w *world) crowd() {
	p := &w.p
	if w.Chance(0.5) {
		w.allowTwoPrimaries()
	}
	if w.Chance(0.3) && p.net.Protocol != 'A' {
		p.disk.Fencing = replica.ResourceAndStonith
	}
	w.theme = &crowded
	p.extents, p.usedExtents, p.maxBio = 2, 0.7, [2]uint32{1 << 20, 1 << 20}
	p.depth, p.think, p.burst = min(p.depth, 2), 600*time.Millisecond, min(p.burst, 0.3)
	p.disk.ResyncRate, p.disk.PlanAhead, p.disk.MaxRate, p.disk.RSDiscard = 100000, 0, 102400, 0
	p.net.CsumsAlg, p.verify = "", 0
	p.chaos, p.pace, p.admin, p.detach = 40*time.Second, 4*time.Second, 10, 1
}
