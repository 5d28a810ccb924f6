package simworld

import (
	"io"
	"time"

	"example.org/classicha.git/drbdd/replica"
)

// RunMedia is RunCrowded with ageing disks, which get bad sectors, bit rot and lost writes. The nodes repair and scrub
// them, and S1 to S6 are checked too. Most runs have fewer other faults than RunCrowded, so that scrubs can finish.
func RunMedia(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	w := newWorld(seed, f, verbose, (*world).drawMedia)
	for _, v := range w.vols {
		for range 12 { // blocks in chunks that are seldom written
			b := uint64(w.Intn(int(v.sectors / perBlock)))
			v.hotspots = append(v.hotspots, b)
			w.fill(v, b)
		}
	}
	w.note("media: %+v, kernel peer: %v", *w.media, w.mainline)
	w.scheduleMedia()
	w.scheduleRaces()
	return w.result()
}

// raisedLimit lets a scrub correct all the damage of a run.
const raisedLimit = 1 << 20

// mediaParams is what a seed of RunMedia draws in addition.
type mediaParams struct {
	scrubEvery  [2]time.Duration
	pace        time.Duration // the longest time between two faults or commands
	permanent   float64       // how likely no write cures a bad sector
	withoutFile int           // the node that has no checksum file, if it is 0 or 1
}

func (w *world) drawMedia() {
	p, drawn := &w.p, w.p
	w.crowd()
	p.net.CsumsAlg, p.disk.RSDiscard, p.reads = drawn.net.CsumsAlg, drawn.disk.RSDiscard, max(p.reads, 40)
	if w.Chance(0.6) {
		w.theme, p.pace, p.admin = nil, 8*time.Second, 3
	}
	if w.theme == nil && w.Chance(0.5) { // The disks are mirrored most of the time.
		p.pace, p.admin, p.think = 20*time.Second, 1, 150*time.Millisecond
	}
	if p.disk.RepairErrors = w.Chance(0.8); p.disk.RepairErrors {
		p.disk.OnIOError = replica.DefaultDiskOptions().OnIOError
	}
	p.skipSync = p.skipSync || w.Chance(0.5)
	p.equal = p.equal || p.skipSync
	if p.skipSync && w.Chance(0.03) {
		p.extents, p.usedExtents = 18, 0.2 // more than one page of checksums
	}
	m := &mediaParams{pace: w.Between(300*time.Millisecond, 2*time.Second), withoutFile: w.Intn(10)}
	w.mainline = w.Chance(0.15)
	if w.Chance(0.2) {
		m.permanent = 0.3
	}
	for i := range m.scrubEvery {
		if w.Chance(0.5) && !w.mainline { // Beside DRBD a scrub is a verify, which takes many steps.
			m.scrubEvery[i] = w.Between(5*time.Second, 20*time.Second)
		}
	}
	if !w.mainline {
		p.version = [2]uint32{101, 101}
	}
	w.media = m
}

// scheduleMedia lets media faults and commands happen until the world becomes calm.
func (w *world) scheduleMedia() {
	w.After(w.Between(0, w.media.pace), func() {
		if w.calm {
			w.calmMedia()
			return
		}
		d := w.nodes[w.Intn(2)].vols[w.Intn(len(w.vols))].disk
		if b := d.pickBlock(); w.Chance(0.55) && (d.v.paired || w.Chance(0.5)) {
			d.age(b)
		} else if d.n.vol(d.v.nr) != nil && !d.n.asleep() {
			d.examine(b)
		}
		w.scheduleMedia()
	})
}

// scheduleRaces starts repairs while the disks are mirrored, and lets requests and faults hit them.
func (w *world) scheduleRaces() {
	w.After(w.Between(0, w.media.pace/2), func() {
		if w.calm {
			return
		}
		w.scheduleRaces()
		d := w.nodes[w.Intn(2)].vols[w.Intn(len(w.vols))].disk
		if !d.v.paired || !w.p.disk.RepairErrors {
			return
		}
		b := d.pickBlock()
		d.breakBlock(b, false)
		d.n.command(replica.RepairCmd{Vol: d.v.nr, Sector: b * perBlock, Size: 4096}, nil)
		d.raceWith(b)
		d.raceWith(b)
		w.After(w.Between(0, 2*(w.p.diskMax+w.p.netMax)), func() {
			if !w.calm && w.Chance(0.05) {
				crowded.blows[w.Intn(len(crowded.blows))](w.nodes[w.Intn(2)], d.v.nr)
			}
		})
	})
}

// pickBlock prefers the block that was written last, which the peer may lack, and the blocks that are bad.
func (d *disk) pickBlock() uint64 {
	w := d.n.w
	if last := w.writes[len(w.writes)-1]; last.vol == d.v.nr && last.op == replica.Write && w.Chance(0.3) {
		return last.sector / perBlock
	}
	for _, b := range d.v.hotspots {
		if d.defects[b].bad() && w.Chance(0.15) {
			return b
		}
	}
	return d.v.hotspots[w.Intn(len(d.v.hotspots))]
}

func (d *disk) other() *disk { return d.n.peer().vols[d.v.nr].disk }

// age gives the disk a fault, mostly in block b.
func (d *disk) age(b uint64) {
	switch w := d.n.w; w.Intn(11) {
	case 0, 1:
		d.rot(b)
	case 10:
		d.rotBeforeCrash()
	case 2, 3, 4:
		d.losesWrites++
	case 6:
		d.loseBlock(b)
	case 5:
		d.breakBlock(b, false)
		d.other().breakBlock(b, false)
	default:
		d.breakBlock(b, w.Chance(w.media.permanent))
		if w.Chance(0.5) {
			d.raceWith(b)
		}
	}
}

// rotBeforeCrash damages a few blocks or many, and lets the Primary crash with writes in flight, so that the resync
// meets both kinds of differences.
func (d *disk) rotBeforeCrash() {
	w, n := d.n.w, d.n
	if n.app == nil {
		n = n.peer()
	}
	if n.app == nil || !d.v.paired {
		return
	}
	for range 1 + w.Intn(2)*w.Intn(30) {
		d.rot(d.v.hotspots[w.Intn(len(d.v.hotspots))])
	}
	d.raceWith(d.pickBlock())
	d.raceWith(d.pickBlock())
	w.After(w.Between(0, 2*(w.p.diskMax+w.p.netMax)), func() {
		switch {
		case w.calm:
		case w.Chance(0.5):
			n.kill(300 * time.Millisecond)
		default:
			n.powerOff(300 * time.Millisecond)
		}
	})
}

// loseBlock lets the only current copy of block b become unreadable. After the resync, a node may crash and the other
// take over, and the applications use the block again.
func (d *disk) loseBlock(b uint64) {
	w, n := d.n.w, d.n
	if n.app == nil || !d.v.paired {
		return
	}
	later := func(from, to time.Duration, f func()) {
		w.After(w.Between(from, to), func() {
			if !w.calm {
				f()
			}
		})
	}
	n.peer().kill(time.Second)
	d.raceWith(b)
	d.raceWith(b)
	later(800*time.Millisecond, time.Second, func() { d.breakBlock(b, false) })
	later(time.Second, 4*time.Second, func() { w.nodes[w.Intn(2)].powerOff(time.Second) })
	for range 3 {
		later(time.Second, 10*time.Second, func() { d.raceWith(b) })
	}
}

// examine gives a command that looks for damage.
func (d *disk) examine(b uint64) {
	switch w, n, nr := d.n.w, d.n, d.v.nr; w.Intn(10) {
	case 0, 1:
		n.command(replica.RepairCmd{Vol: nr, Sector: b*perBlock + uint64(w.Intn(perBlock)), Size: uint32(1+w.Intn(128)) * 512}, nil)
		d.raceWith(b)
	case 2:
		if n.busy == 0 && min(n.version, n.peer().version) > 100 { // An earlier version would verify the whole disk.
			n.order(replica.Verify{Vol: nr, Start: b * perBlock, Stop: (b + 16) * perBlock}, nil)
		}
	case 3:
		n.command(replica.ScrubCmd{Vol: nr, Stop: true}, nil)
	default:
		if !w.mainline || w.p.net.VerifyAlg != "" && w.Chance(0.2) {
			n.command(replica.ScrubCmd{Vol: nr, Limit: uint64(w.Intn(2)) * raisedLimit}, nil)
		}
	}
}

// raceWith lets the applications use block b at about the time at which a repair that starts now would reach it.
func (d *disk) raceWith(b uint64) {
	w := d.n.w
	for _, n := range w.nodes {
		w.After(w.Between(0, 2*(w.p.diskMax+w.p.netMax)), func() {
			a, x := n.app, n.vol(d.v.nr)
			if a == nil || x == nil || !within(b, x.Size) || !a.alive || !a.serving || a.pausing != nil || w.calm || n.asleep() {
				return
			}
			w.lastID++
			r := &request{id: w.lastID, op: replica.Write, vol: d.v.nr, sector: b * perBlock, sectors: perBlock}
			if w.Chance(0.3) {
				r.sectors = uint32(1 + w.Intn(perBlock))
			}
			if w.Chance(0.5) {
				r.op = replica.Read
			}
			a.begin(r)
		})
	}
}

// calmMedia ends the faults with which the nodes need not get in sync: no resync can pass a bad sector beside an old
// peer, and an explicit on-io-error would detach the disk again and again.
func (w *world) calmMedia() {
	for _, n := range w.nodes {
		for _, v := range n.vols {
			v.disk.losesWrites = 0
			for _, x := range v.disk.defects {
				if x.permanent = false; x.unreadable != 0 && (w.mainline || !w.p.disk.RepairErrors) {
					x.unreadable, x.ended = 0, w.Now()
				}
			}
		}
	}
}
