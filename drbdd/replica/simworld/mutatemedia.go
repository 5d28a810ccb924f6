package simworld

import (
	"slices"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// MediaMutations are the faults that RunMedia must detect.
var MediaMutations = []Mutation{
	{"a checksum stays valid when its chunk is written", "S1", keepChecksums},
	{"a repair does not hold back later writes", "S1 D1 D2 D3 D6 D7", repairInBackground},
	{"lost blocks are forgotten at an attach", "S2", editAttach(func(a *replica.Attach) { a.Super.Lost = "" })},
	{"a bad sector detaches the disk", "S3", detachOnBadSector},
	{"a read of a bad sector does not use the peer's copy", "S4 D5", ignorePeersCopy},
	{"a block that could not be saved is replaced", "S6", ignoreFailedSaves},
	{"the checksums are not used", "S5", editAttach(func(a *replica.Attach) { a.Checksums.Known = nil })},
}

func editAttach(edit func(*replica.Attach)) func(*mutant) {
	return func(m *mutant) {
		m.event = func(ev replica.Event) replica.Event {
			c, _ := ev.(replica.Command)
			a, ok := c.Do.(replica.Attach)
			if !ok {
				return ev
			}
			edit(&a)
			c.Do = a
			return c
		}
	}
}

func ignoreFailedSaves(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		if save, ok := a.(replica.SaveBlocks); ok {
			in(replica.MetaDone{ID: save.ID, OK: true})
		} else {
			out(a)
		}
	}
}

// keepChecksums puts every chunk that was ever known back into the set.
func keepChecksums(m *mutant) {
	ever := map[*chunksum.Set][]uint64{}
	editAttach(func(a *replica.Attach) {
		if a.Checksums.Known != nil {
			ever[a.Checksums.Known] = nil
		}
	})(m)
	m.Core = &after{Core: m.Core, f: func(actions []replica.Action) []replica.Action {
		for set, words := range ever {
			for i := range min(len(words), len(set.Words)) {
				set.Words[i] |= words[i]
			}
			ever[set] = slices.Clone(set.Words)
		}
		return actions
	}}
}

// repairInBackground reports the write of a repair, and the read that tests it, as done when the write starts.
func repairInBackground(m *mutant) {
	var repair replica.Disk
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		switch d, ok := a.(replica.Disk); {
		case ok && d.Repair:
			repair = d
			in(replica.DiskDone{ID: d.ID, OK: true})
		case ok && repair.Repair && d == replica.Disk{Vol: repair.Vol, ID: d.ID, Op: replica.Read, Sector: repair.Sector, Size: repair.Size, Digest: chunksum.Algorithm}:
			repair = replica.Disk{}
			in(replica.DiskDone{ID: d.ID, OK: true, Digest: make([]byte, chunksum.SumSize)})
			return
		}
		out(a)
	}
}

func detachOnBadSector(m *mutant) {
	const id = 1 << 62
	volumes, failed := map[uint64]int{}, -1
	m.event = func(ev replica.Event) replica.Event {
		if d, ok := ev.(replica.DiskDone); ok && !d.OK {
			failed = volumes[d.ID]
		}
		return ev
	}
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		if failed >= 0 && m.view(failed).Pdsk != wire.UpToDate {
			in(replica.Command{ID: id, Do: replica.DetachCmd{Vol: failed, Force: true}})
		}
		failed = -1
		if d, ok := a.(replica.Disk); ok {
			volumes[d.ID] = d.Vol
		}
		if r, ok := a.(replica.Reply); !ok || r.ID != id {
			out(a)
		}
	}
}

// ignorePeersCopy fails the reads that the peer has served although the local disk is UpToDate.
func ignorePeersCopy(m *mutant) {
	balances := false
	editAttach(func(a *replica.Attach) { balances = a.Options.Balancing != replica.PreferLocal })(m)
	m.action = func(a replica.Action, out func(replica.Action), _ func(replica.Event)) {
		if c, ok := a.(replica.Complete); ok && c.From != 0 && !balances && m.view(c.Vol).Disk == wire.UpToDate {
			c.Err = replica.EIO
			a = c
		}
		out(a)
	}
}
