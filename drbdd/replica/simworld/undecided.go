package simworld

import (
	"io"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// RunUndecided is RunCrowded with silent corruption, frequent verifies, and an operator who sometimes chooses a direction.
//
// The corruption exists only in the digests that the second node computes. The simulated disks stay equal, so D1 to D8 apply
// to the corrupt blocks too, and notice a resync that skips a block which was written. In addition D9 is checked: no resync
// overwrites a block that a verify has found, unless an application has written to it or the operator has chosen a direction.
func RunUndecided(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	c := &corruption{blocks: map[volumeBlock]*corruptBlock{}}
	c.w = newWorld(seed, func(cfg replica.Config, seed uint64) Core {
		return &corruptCore{Core: f(cfg, seed), c: c, reads: map[uint64]replica.Disk{}, storing: map[uint64]int{}}
	}, verbose, func(w *world) {
		w.crowd()
		p := &w.p
		p.version, p.net.VerifyAlg = [2]uint32{101, 101}, "md5"
		p.equal, p.skipSync, p.pace, p.admin = true, true, 8*time.Second, 3
		if w.Chance(0.5) {
			w.theme = nil // only the usual faults, so that the nodes are in sync more often
		}
	})
	c.operate()
	return c.w.result()
}

type volumeBlock struct {
	vol int
	nr  uint64
}

// corruptBlock is a block that differs, as far as verify can tell.
type corruptBlock struct {
	at volumeBlock
	// due is set for each node that has had the chance to store the block since a verify reported it.
	due [2]bool
}

// corruption is the state of all corrupt blocks of a world.
type corruption struct {
	w      *world
	blocks map[volumeBlock]*corruptBlock
	// writes are all that applications have requested. One may reach the disk long after a verify that began later.
	writes []replica.Request
}

// operate corrupts blocks and verifies them, or chooses a direction, every second or so.
func (c *corruption) operate() {
	w := c.w
	w.After(w.Between(100*time.Millisecond, 2*time.Second), func() {
		if w.calm {
			return
		}
		c.operate()
		n, v := w.nodes[w.Intn(2)], w.vols[w.Intn(len(w.vols))]
		if n.busy > 0 || n.asleep() || !v.paired {
			return
		}
		if w.Chance(0.15) {
			c.decide(n, v)
			if w.Chance(0.3) {
				c.decide(n.peer(), v)
			}
			return
		}
		first := v.hotspots[w.Intn(len(v.hotspots))]
		for nr := first; nr < first+24; nr++ {
			if at := (volumeBlock{v.nr, nr}); c.blocks[at] == nil && w.Chance(0.4) {
				c.blocks[at] = &corruptBlock{at: at}
			}
		}
		n.order(replica.Verify{Vol: v.nr, Start: first * perBlock, Stop: (first + 24) * perBlock}, nil)
	})
}

// decide chooses a direction at random. Like invalidate, that gives up the data of the target.
func (c *corruption) decide(n *node, v *volume) {
	keepLocal, target := c.w.Chance(0.5), n
	if keepLocal {
		target = n.peer()
	}
	if target.app == nil {
		v.lin[target.i].spent = true
	}
	n.order(replica.ResyncMarked{Vol: v.nr, KeepLocal: keepLocal}, nil)
}

// release lets every block be overwritten until a verify has found it again.
func (c *corruption) release() {
	for _, b := range c.blocks {
		b.due = [2]bool{}
	}
}

// each calls f for the corrupt blocks of a range, in ascending order.
func (c *corruption) each(vol int, sector uint64, size uint32, f func(*corruptBlock)) {
	first, n := metadata.Covering(sector, size)
	for nr := first; nr < first+n; nr++ {
		if b := c.blocks[volumeBlock{vol, nr}]; b != nil {
			f(b)
		}
	}
}

// corruptCore is a core on a disk with corrupt blocks.
type corruptCore struct {
	Core
	c       *corruption
	reads   map[uint64]replica.Disk // of a verify, under way
	found   []*corruptBlock         // by a verify, and not due yet
	storing map[uint64]int          // the volume of each flush and metadata write that is under way
}

// node is the index of the node that runs this core.
func (x *corruptCore) node() int {
	if x.c.w.nodes[0].core == Core(x) {
		return 0
	}
	return 1
}

// View hides the undecided blocks from the check that nothing is out of sync at rest.
func (x *corruptCore) View() replica.View {
	view := x.Core.View()
	for i := range view.Volumes {
		if v := &view.Volumes[i]; v.Conn == wire.Connected && x.c.w.except(undecidedBlocks, v.Undecided > 0) {
			v.OOS -= v.Undecided
		}
	}
	return view
}

// Step changes the digests of corrupt blocks, and checks D9.
func (x *corruptCore) Step(now time.Time, ev replica.Event) []replica.Action {
	if x.deciding() {
		x.c.release()
		x.found = nil
	}
	actions := x.Core.Step(now, x.follow(ev))
	for _, a := range actions {
		switch a := a.(type) {
		case replica.Disk:
			if a.Digest != "" && x.node() == 1 {
				x.reads[a.ID] = a
			}
			if a.Op == replica.Flush {
				x.storing[a.ID] = a.Vol
			}
		case replica.Meta:
			x.storing[a.ID] = a.Vol
			x.checkReadable(a)
		case replica.Send:
			x.result(a.Vol, a.Cmd, a.Body, wire.VerifyS)
		}
	}
	x.markDue()
	return actions
}

// markDue makes D9 apply to the blocks that a verify has found, as soon as the node waits for neither a flush nor a
// metadata write of their volume. What the core has written plays no part, or a core that stores nothing would excuse itself.
func (x *corruptCore) markDue() {
	if len(x.found) == 0 {
		return
	}
	vols, busy := x.Core.View().Volumes, slices.Collect(maps.Values(x.storing))
	x.found = slices.DeleteFunc(x.found, func(b *corruptBlock) bool {
		switch vol := b.at.vol; {
		case vol >= len(vols) || vols[vol].Disk < wire.Inconsistent: // The disk has failed or was detached first.
		case slices.Contains(busy, vol):
			return false
		default:
			b.due[x.node()] = true
		}
		return true
	})
}

// checkReadable checks that the list of blocks can be parsed, if m writes the super block.
func (x *corruptCore) checkReadable(m replica.Meta) {
	if len(m.Writes) == 0 {
		return
	}
	if s, err := metadata.ParseSuperblock(m.Writes[0].Data); err == nil {
		if _, err := metadata.ParseDifferences(s.Differences); err != nil {
			x.c.w.fail("contract", "vol %d: %v", m.Vol, err)
		}
	}
}

// deciding reports whether a command that may choose a direction is under way on either node.
func (x *corruptCore) deciding() bool {
	for _, n := range x.c.w.nodes {
		for c := range maps.Values(n.cmds) {
			switch c.do.(type) {
			case replica.ResyncMarked, replica.Invalidate, replica.InvalidateRemote, replica.Disconnect, replica.NewCurrentUUID:
				return true
			}
		}
	}
	return false
}

// follow looks at an event, and returns it as the core gets it.
func (x *corruptCore) follow(ev replica.Event) replica.Event {
	c := x.c
	switch e := ev.(type) {
	case replica.Request:
		if e.Op != replica.Read && e.Op != replica.Flush {
			c.writes = append(c.writes, e)
		}
	case replica.Command:
		if a, ok := e.Do.(replica.Attach); ok && a.Super.LaSizeSect == 0 { // new metadata
			c.release()
		}
	case replica.MetaDone:
		delete(x.storing, e.ID)
	case replica.DiskDone:
		corrupt := false
		if read, ok := x.reads[e.ID]; ok {
			c.each(read.Vol, read.Sector, read.Size, func(*corruptBlock) { corrupt = true })
		}
		delete(x.reads, e.ID)
		delete(x.storing, e.ID)
		if !e.OK {
			c.release() // a block that cannot be read needs no decision
			x.found = nil
		} else if corrupt {
			e.Digest = slices.Clone(e.Digest)
			e.Digest[0] ^= 0x55
			return e
		}
	case replica.Packet:
		x.result(e.Vol, e.Cmd, e.Body, wire.VerifyT)
		if e.Cmd == wire.CmdRSDataReply {
			c.each(e.Vol, e.Body.(wire.Data).Sector, e.Size, x.overwritten)
		}
	}
	return ev
}

// result notes the difference that a P_OV_RESULT reports, if this node takes part in the verify in the given state.
func (x *corruptCore) result(vol int, cmd wire.Command, body wire.Body, as wire.ConnState) {
	if cmd != wire.CmdOVResult || x.deciding() {
		return
	}
	a, vols := body.(wire.BlockAck), x.Core.View().Volumes
	if a.BlockID == wire.OVDiffers && vol < len(vols) && vols[vol].Conn == as && vols[vol].Progress != nil {
		x.c.each(vol, a.Sector, a.Size, func(b *corruptBlock) { x.found = append(x.found, b) })
	}
}

// overwritten is D9 for a block that a resync brings to this node.
func (x *corruptCore) overwritten(b *corruptBlock) {
	writes := func(q replica.Request) bool {
		first, n := metadata.Covering(q.Sector, q.Size)
		return q.Vol == b.at.vol && first <= b.at.nr && b.at.nr < first+n
	}
	if !x.c.w.except(undecidedNotStored, !b.due[0] || !b.due[1]) && !slices.ContainsFunc(x.c.writes, writes) {
		x.c.w.fail("D9", "%s vol %d: a resync overwrites block %d, which verify marked, and no direction was chosen", x.c.w.nodes[x.node()], b.at.vol, b.at.nr)
	}
	delete(x.c.blocks, b.at)
}

// UndecidedMutations are the rules that RunUndecided must miss when they are taken out.
var UndecidedMutations = []Mutation{
	{"the blocks that verify marked are forgotten at a restart", "D9", editAttach(func(a *replica.Attach) { a.Super.Differences = "" })},
	{"the blocks that verify marked are never stored", "D9", neverStoreUndecided},
	{"a resync skips no block that verify marked", "D9", neverSkip},
	{"a block that verify marked stays protected on disk when it is written", "D1 D2 D3 D6", staysProtected},
}

func neverStoreUndecided(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if w, ok := a.(replica.Meta); ok && len(w.Writes) > 0 {
			if s, err := metadata.ParseSuperblock(w.Writes[0].Data); err == nil {
				s.Differences = ""
				w.Writes[0].Data = s.Append(nil)
			}
		}
		out(a)
	}
}

func neverSkip(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdRSDataRequest {
			q := s.Body.(wire.BlockReq)
			q.BlockID = wire.IDSyncer
			s.Body = q
			a = s
		}
		out(a)
	}
}

// staysProtected writes super blocks in which every block that was ever protected still is.
func staysProtected(m *mutant) {
	ever := map[int]*metadata.Differences{}
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if w, ok := a.(replica.Meta); ok && len(w.Writes) > 0 {
			if s, err := metadata.ParseSuperblock(w.Writes[0].Data); err == nil {
				if ever[w.Vol] == nil {
					ever[w.Vol] = &metadata.Differences{}
				}
				now, _ := metadata.ParseDifferences(s.Differences)
				for _, d := range now.Runs() {
					ever[w.Vol].Add(metadata.Difference{First: d.First, N: d.N, Protected: true})
				}
				s.Differences, _ = ever[w.Vol].Encode()
				w.Writes[0].Data = s.Append(nil)
			}
		}
		out(a)
	}
}
