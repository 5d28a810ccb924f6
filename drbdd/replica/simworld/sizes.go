package simworld

import (
	"math/rand/v2"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// Disks that grow, and an administrator who types resize, or forgets it. Only some seeds have that;
// it draws from numbers of its own, so that the others stay what they were.

// sizes is what a seed draws of that.
type sizes struct {
	*rand.Rand
	grow  bool
	clean bool      // new storage is equal on both disks, and --assume-clean is used
	block [2]uint32 // bytes of a logical sector, which the nodes tell each other
}

func drawSizes(seed uint64) sizes {
	s := sizes{Rand: rand.New(rand.NewPCG(seed, 0x512e))}
	s.grow = s.IntN(5) == 0
	s.clean = s.IntN(3) == 0
	for i := range s.block {
		s.block[i] = []uint32{512, 512, 4096}[s.IntN(3)]
	}
	return s
}

// between draws a time.
func (s *sizes) between(a, b time.Duration) time.Duration {
	return a + time.Duration(s.Int64N(int64(b-a)))
}

// room is how many times its first size a disk may get.
func (s *sizes) room() int {
	if s.grow {
		return 2
	}
	return 1
}

// scheduleSizes lets the disks grow now and then until the world becomes calm.
func (w *world) scheduleSizes() {
	if !w.sizes.grow {
		return
	}
	w.After(w.sizes.between(2*time.Second, 20*time.Second), func() {
		if w.calm || len(w.bad) > 0 {
			return
		}
		w.vols[w.sizes.IntN(len(w.vols))].growDisks()
		w.scheduleSizes()
	})
}

// growDisks makes one disk larger, or both, perhaps by less than the metadata takes; mostly somebody
// types resize then.
func (v *volume) growDisks() {
	w := v.w
	s := &w.sizes
	by := []uint64{8, 64, 80, 2048, 8192}[s.IntN(5)] * uint64(1+s.IntN(3))
	to := max(w.nodes[0].vols[v.nr].disk.size, w.nodes[1].vols[v.nr].disk.size) + by
	if to > v.g.sectors {
		return
	}
	both := s.IntN(5) > 0
	for _, n := range w.nodes {
		if both || n.i == 0 {
			n.vols[v.nr].grow(to)
			w.note("%s vol %d: the disk has %d sectors now", n, v.nr, to)
		}
	}
	v.furnish(to-by, to)
	if s.IntN(4) == 0 {
		return // nobody has typed it yet
	}
	n := w.nodes[s.IntN(2)]
	w.After(s.between(0, 3*time.Second), func() {
		if n.core == nil || n.busy > 0 || n.asleep() || !n.vols[v.nr].attached || w.over {
			return
		}
		c := replica.Capacity(n.capacity(v.nr))
		n.order(replica.Resize{Vol: v.nr, Backing: c.Backing, Usable: c.Usable, Layout: c.Layout, AssumeClean: s.clean}, func(r replica.Reply) {
			w.note("%s vol %d: resize: %+v", n, v.nr, r)
		})
	})
}

// furnish puts something on new storage. It was never written by an application, but it is not empty,
// and on the two disks it differs.
func (v *volume) furnish(from, to uint64) {
	w := v.w
	first, end := (from+perBlock-1)/perBlock, to/perBlock
	for range 8 {
		if first >= end {
			return
		}
		b := first + w.sizes.Uint64N(end-first)
		if v.g.slot[b] >= 0 {
			continue
		}
		slot := v.g.add(b)
		v.fresh = append(v.fresh, b)
		for i, m := range w.nodes {
			id := uint32(1 + i)
			if w.sizes.clean || w.p.equal && !v.based { // somebody may declare all of it to be equal
				id = 1
			}
			var x block
			for k := range x {
				x[k] = value(id, b*perBlock+uint64(k))
			}
			m.vols[v.nr].disk.put(slot, x, true)
		}
	}
}

// evenDisks makes the smaller disk as large as the other: a device that got its size when only that was
// there has no room on it.
func (v *volume) evenDisks() {
	a, b := v.w.nodes[0].vols[v.nr], v.w.nodes[1].vols[v.nr]
	to := max(a.disk.size, b.disk.size)
	a.grow(to)
	b.grow(to)
}

// grow makes a disk larger.
func (v *nodeVol) grow(to uint64) {
	v.disk.size = to
	if v.meta.index == metadata.Internal {
		v.meta.size = int64(to) * 512
	}
}

// capacity is what the shell finds when it looks at a disk.
func (n *node) capacity(nr int) replica.Capacity {
	v := n.vols[nr]
	l, err := metadata.NewLayout(v.meta.index, v.meta.size, n.w.ring)
	if err != nil {
		panic(err)
	}
	return replica.Capacity{Vol: nr, Backing: v.disk.size, Usable: l.UsableSectors(v.disk.size), Layout: l}
}

// lookAtDisk is what the shell does before it hands the peer's sizes to the core.
func (n *node) lookAtDisk(nr int) {
	if n.w.sizes.grow && nr < len(n.vols) && n.vols[nr].attached {
		n.event(n.capacity(nr))
	}
}

// resized: the device of a node has another size.
func (n *node) resized(a replica.Resized) {
	if n.app != nil {
		n.w.vols[a.Vol].serves(a.Sectors)
	}
}

// serves: applications have a device of so many sectors. What it gains may be of either disk.
func (v *volume) serves(sectors uint64) {
	if sectors <= v.sectors {
		return
	}
	v.w.note("vol %d: %d sectors, before %d", v.nr, sectors, v.sectors)
	v.sectors = sectors
	v.fresh = slices.DeleteFunc(v.fresh, func(b uint64) bool {
		if !within(b, v.sectors) {
			return false
		}
		v.hotspots = append(v.hotspots, b)
		for i := range v.lin {
			if br := v.lin[i].br; br != nil {
				for k := range br.at(int(v.g.slot[b])) {
					s := b*perBlock + uint64(k)
					br.at(int(v.g.slot[b]))[k] = []cand{{val: value(1, s)}, {val: value(2, s)}}
				}
			}
		}
		return true
	})
}

// usable is how many sectors both nodes say that the device has: behind them nothing was promised.
func (v *volume) usable() uint64 {
	n := v.sectors
	for _, m := range v.w.nodes {
		if x := m.vol(v.nr); x != nil && x.Size > 0 {
			n = min(n, x.Size)
		} else if la := m.vols[v.nr].meta.agreed; la > 0 {
			n = min(n, la)
		}
	}
	return n
}

// takenBack tells that the device had a block only until the peer refused to grow, and that nobody wrote its sector, which may
// hold any of cs.
func (v *volume) takenBack(b uint64, cs []cand) bool {
	written := func(c cand) bool { return c.val == 0 || !v.w.writes[writeOf(c.val)].garbage }
	return !within(b, v.usable()) && !slices.ContainsFunc(cs, written)
}

// checkSizes: at rest both nodes give the device the same size and have it on record, which says how much
// of the disks D3 looks at, and each knows the other's sectors.
func (v *volume) checkSizes() {
	w := v.w
	a, b := w.nodes[0].vol(v.nr), w.nodes[1].vol(v.nr)
	if a.Size != b.Size {
		w.fail("D2", "vol %d: at rest the device has %d sectors on alpha and %d on bravo", v.nr, a.Size, b.Size)
	}
	for i, x := range []*replica.VolumeView{a, b} {
		if on := w.nodes[i].vols[v.nr].meta.agreed; on != x.Size {
			w.fail("D3", "%s vol %d: at rest the device has %d sectors, and %d on record", w.nodes[i], v.nr, x.Size, on)
		}
	}
	if net := w.nodes[0].look().Net; net != nil && net.Dialect.Features&wire.FeatWSame != 0 && w.outside == nil && (a.PeerBlock != w.sizes.block[1] || b.PeerBlock != w.sizes.block[0]) {
		w.fail("contract", "vol %d: the logical sectors of the peers are taken for %d and %d bytes, they have %v", v.nr, a.PeerBlock, b.PeerBlock, w.sizes.block)
	}
}

// remember records where the metadata stands. A power cut meanwhile leaves the old record or the new.
func (m *metaDev) remember(a replica.Remember) {
	w := m.n.w
	if m.index != metadata.Internal || m.fly != nil || m.noting != nil {
		w.fail("contract", "%s vol %d: Remember beside other actions, or for metadata that does not move", m.n, m.v.nr)
		return
	}
	boot := m.n.boot
	m.noting = func() {
		m.noting = nil
		m.record.Bytes, m.record.Also = int64(a.Sectors)*512, int64(a.Also)*512
		m.moving = a.Also != 0
		if !m.moving {
			m.find()
		}
	}
	w.After(w.sizes.between(w.p.diskMin, w.p.diskMax+1), func() {
		if m.n.boot == boot && m.noting != nil {
			m.noting()
			m.n.event(replica.MetaDone{ID: a.ID, OK: true})
		}
	})
}

// find looks where the metadata is that a daemon would start with.
func (m *metaDev) find() mdio.Found {
	f, err := mdio.Locate(m, m.size, m.record)
	if err != nil || f.Store == nil {
		m.n.w.fail("D3", "%s vol %d: no metadata is found on a disk of %d bytes, with the record %+v: %v", m.n, m.v.nr, m.size, m.record, err)
		return f
	}
	m.layout = f.Store.Layout
	m.reload()
	return f
}

// settle does what drbdmeta does before an attach: metadata goes to the end of a disk that has grown.
func (m *metaDev) settle() error {
	if m.index != metadata.Internal || !m.n.w.sizes.grow {
		return nil
	}
	m.moving = false
	f := m.find()
	if f.Store == nil {
		return metadata.ErrNoMetadata
	}
	if err := mdio.Settle(m, m.size, f, m.record); err != nil {
		return err
	}
	if f.Size != m.size {
		if _, err := mdio.Move(m, f.Size, m.size, func(size, also int64) error { return nil }); err != nil {
			return err
		}
	}
	m.record.Bytes, m.record.Also = m.size, 0
	m.find()
	return nil
}

func init() {
	Mutations = append(Mutations,
		Mutation{"new storage counts as equal", "D1 D2 D3 D6", growClean},
		Mutation{"a move of the metadata is not recorded", "D3 contract", forgetPlace},
		Mutation{"bitmap and log count before they are at their new place", "D1 D2 D3 D6", trustEarly})
}

// growClean: what the peer says of sizes always means --assume-clean.
func growClean(m *mutant) {
	m.event = func(ev replica.Event) replica.Event {
		if p, ok := ev.(replica.Packet); ok && p.Cmd == wire.CmdSizes {
			s := p.Body.(wire.Sizes)
			s.Flags |= wire.DDSNoResync
			p.Body = s
			return p
		}
		return ev
	}
}

// forgetPlace: the record of where the metadata stands is never written.
func forgetPlace(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		if r, ok := a.(replica.Remember); ok {
			in(replica.MetaDone{ID: r.ID, OK: true})
			return
		}
		out(a)
	}
}

// trustEarly: the super block at a new place is written as if everything were there.
func trustEarly(m *mutant) {
	m.action = func(a replica.Action, out func(replica.Action), in func(replica.Event)) {
		if x, ok := a.(replica.Meta); ok {
			for _, w := range x.Writes {
				if sb, err := metadata.ParseSuperblock(w.Data); err == nil && sb.Flags.Has(metadata.FullSync|metadata.ALDisabled) {
					sb.Flags &^= metadata.FullSync | metadata.ALDisabled
					copy(w.Data, sb.Append(nil))
				}
			}
		}
		out(a)
	}
}
