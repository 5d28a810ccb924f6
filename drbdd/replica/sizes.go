package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/size"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// sizing owns the size of the device, and agrees on it with the peer (section 8). Sizes are in sectors.
type sizing struct {
	v *volume

	sectors   uint64 // 0 until it is known
	shown     uint64 // that the front end was told
	told      uint64 // that the peer was told the own disk has
	grewFrom  uint64 // before the new storage whose resync began last, or is due
	pending   resizing
	peerBlock uint32 // see VolumeView
}

// resizing is a resize that was begun here, until the peer answers.
type resizing struct {
	asked bool // the peer has a disk, so it will answer
	grown bool // the device is larger already: new storage is synced then
	clean bool // --assume-clean: it is not
}

// Resizing reports whether the size of a volume may still change because of a Resize: the peer has not answered yet,
// or the new size is not yet on disk.
func (r *Resource) Resizing(vol int) bool {
	v := r.volume(vol)
	return v != nil && !v.dsk.gone() && (v.sizing.pending.asked || v.sizing.shown != v.sizing.sectors)
}

// send tells what the device could be. flags are those of wire.Sizes.
func (z *sizing) send(flags uint16) {
	z.sendAs(flags, z.sectors)
}

func (z *sizing) sendAs(flags uint16, csize uint64) {
	v := z.v
	if !v.r.peer.up {
		return
	}
	s := wire.Sizes{CSize: csize, MaxBioSize: 1 << 20, Flags: flags}
	block := max(512, z.peerBlock) // without a disk it is that of the device
	s.Limits = wire.QueueLimits{PhysicalBlock: block, LogicalBlock: block, IOMin: block}
	if b := v.dsk; b != nil && v.st.Disk >= wire.Negotiating {
		s.DSize, s.USize, s.MaxBioSize = z.offer(), b.opts.Size, b.maxBio
		s.Limits = b.limits
	}
	v.send(wire.CmdSizes, s.For(v.r.peer.dialect))
}

// maxIO is the largest read or write that the device takes now, in bytes.
func (v *volume) maxIO() uint32 {
	n := uint32(1 << 20)
	if b := v.dsk; b != nil {
		n = min(n, b.maxBio)
		if p := b.meta.Super().LaPeerMaxBioSize; p >= 4096 {
			n = min(n, p)
		}
	}
	if v.r.peer.up {
		n = min(n, uint32(v.r.peer.dialect.MaxData()))
	}
	return n
}

// gotSizes takes the peer's sizes (section 8).
func (z *sizing) gotSizes(s wire.Sizes) {
	v, r := z.v, z.v.r
	v.peer.size, v.peer.maxBio, v.peer.grown = s.DSize, s.MaxBioSize, 0
	v.peer.sizes = s
	z.gotBlock(s)
	b := v.dsk
	if b.gone() || v.st.Disk < wire.Negotiating {
		z.gotSizesDiskless(s)
		return
	}
	for _, w := range []string{size.Considerable(size.LowerLevel, b.usable, s.DSize), size.Considerable(size.UserRequested, b.opts.Size, s.USize)} {
		if w != "" {
			v.logf(Warn, "%s", w)
		}
	}
	if z.shrinks(s) {
		return
	}
	limit := size.User(b.opts.Size, s.USize, v.st.Conn)
	sectors, complaint := size.Agreed(size.Limits{Own: z.offer(), Peer: s.DSize, Last: b.meta.AgreedSize(), User: limit})
	if t := size.TooSmall(sectors, z.sectors, v.st.Conn, v.st.Disk, v.st.PDisk); t != "" {
		v.logf(Error, "%s", t)
		r.disconnected()
		return
	}
	if l, planned := b.meta.PlannedMove(); planned && sectors > z.sectors {
		// The metadata makes room first; then this packet is looked at again.
		b.meta.Move(l, b.size, b.connectedScope().doThen(func() { z.gotSizes(s) }, r.block()))
		return
	}
	if limit != b.opts.Size {
		v.logf(Info, "Peer sets u_size to %d sectors (old: %d)", limit, b.opts.Size)
		b.opts.Size = limit
	}
	if complaint != "" {
		v.logf(Error, "%s", complaint)
	}
	if v.bitmaps.in != nil && metadata.Bits(sectors) != b.meta.Bitmap().Bits() { // its end would never come
		z.set(sectors, true)
		r.lose(wire.NetworkFailure, "the device size changed while a bitmap was being received; reconnecting")
		return
	}
	// A peer that follows a part of the way, since its disk has grown once more meanwhile, has that part synced.
	back := sectors < z.sectors && sectors <= z.grewFrom && s.CSize != 0 && v.st.Conn > wire.WFReportParams
	grown := !back && (sectors > z.sectors && z.sectors != 0 || z.pending.grown)
	// The answer to a resize from here may come without the flag.
	clean := s.Flags&wire.DDSNoResync != 0 || z.pending.clean
	answer := r.peer.dialect.Nine && sectors > z.sectors // it asks for none, and begins no resync without
	z.set(sectors, !clean)
	b.meta.NotePeerLimit(min(s.MaxBioSize, 1<<20))
	if back {
		z.notGrown()
	}
	if v.st.Conn > wire.WFReportParams {
		if answer || s.CSize != z.sectors || z.told != z.offer() {
			z.told = z.offer()
			z.send(s.Flags)
		}
		if grown && v.st.InSync() {
			if clean {
				v.logf(Info, "Resync of new storage suppressed with --assume-clean")
			} else {
				z.resyncAfterGrow()
			}
		}
		z.pending = resizing{}
	}
	z.told = z.offer()
}

// mayNotGrow: new storage has to be synced at once, which takes two good disks and nothing else going on
// or wanted. A peer whose disk has errors would be the source if it is Primary, and overwrite the only good data.
func (z *sizing) mayNotGrow() bool {
	s := z.v.st
	if s.Conn != wire.Connected || s.Disk < wire.Inconsistent || s.PDisk < wire.Inconsistent {
		return s.Conn > wire.Connected
	}
	return z.v.r.cw != nil || !s.BothUpToDate()
}

// offer is how many sectors the own disk has for the device, as far as that may use them now.
func (z *sizing) offer() uint64 {
	if n := z.v.dsk.usable; z.sectors == 0 || !z.mayNotGrow() {
		return n
	} else {
		return min(n, z.sectors)
	}
}

// gotBlock notes how large the logical sectors of the peer's disk are: the device needs the larger
// ones of both. A kernel does the same with what it is told.
func (z *sizing) gotBlock(s wire.Sizes) {
	v := z.v
	n := s.Limits.LogicalBlock
	if !s.HasLimits || s.DSize == 0 || !validBlockSize(n) {
		return
	}
	own := uint32(0)
	if b := v.dsk; !b.gone() {
		own = b.limits.LogicalBlock
	}
	if own != 0 && own != n && (v.st.Conn == wire.WFReportParams || z.peerBlock != n) {
		v.logf(Warn, "logical block sizes do not match (me:%d, peer:%d); the device will use the larger size when this node is promoted", own, n)
	}
	if z.peerBlock != n {
		z.peerBlock = n
		v.r.changes++
	}
}

// validBlockSize reports whether a disk can have logical sectors of n bytes.
func validBlockSize(n uint32) bool { return n >= 512 && n <= 65536 && n&(n-1) == 0 }

// shrinks tells whether the peer was told to make the device smaller than a disk that has shrunk:
// then the metadata, which was cut off, is written anew, and the packet looked at again.
func (z *sizing) shrinks(s wire.Sizes) bool {
	v, b := z.v, z.v.dsk
	x := b.shrunk
	if x == nil || v.st.Conn != wire.Connected || s.USize == 0 || s.USize > min(x.Usable, z.sectors) {
		return false
	}
	b.shrunk = nil
	b.meta.DropPlannedMove()
	b.size, b.usable = x.Backing, x.Usable
	z.take(s.USize, false)
	b.meta.Move(x.Layout, x.Backing, b.connectedScope().doThen(func() { z.gotSizes(s) }, v.r.block()))
	return true
}

// gotSizesDiskless takes the peer's size for a node without a disk.
func (z *sizing) gotSizesDiskless(s wire.Sizes) {
	v := z.v
	sectors, warning, refusal := size.Diskless(s, z.sectors, v.st.Role == wire.Primary)
	switch {
	case refusal != "":
		v.logf(Error, "%s", refusal)
		v.r.disconnected()
	case warning != "":
		v.logf(Warn, "%s", warning)
	case sectors > z.shown && v.st.Role == wire.Primary && !v.st.PeerServes():
		v.peer.grown = sectors // it may refuse that disk, and its own would be too small then
	case sectors != 0:
		z.set(sectors, false)
	}
}

// growWithPeer gives the device of a Primary without a disk the size of the peer's, once it goes on with that.
func (z *sizing) growWithPeer() {
	v := z.v
	if v.peer.grown > z.shown && v.dsk.gone() && v.st.PeerServes() {
		z.set(v.peer.grown, false)
	}
}

// capacity notes how large a disk is now. The metadata of a disk that has grown is
// still where it was: what the device may have is known by now, and taken when
// both nodes agree.
func (r *Resource) capacity(e Capacity) {
	v := r.volume(e.Vol)
	if v == nil || v.dsk.gone() || v.st.Conn == wire.WFReportParams || v.st.Disk == wire.Negotiating {
		return // the peer reckons with what it was told a moment ago
	}
	b := v.dsk
	b.shrunk = nil
	if e.Backing < b.size && b.meta.Layout().Index == metadata.Internal {
		b.shrunk = &e
	}
	if e.Usable <= b.usable {
		return
	}
	v.logf(Info, "the disk has grown: %d -> %d sectors", b.usable, e.Usable)
	b.size, b.usable = e.Backing, e.Usable
	b.meta.PlanMove(e.Layout)
}

// set changes the size of the device, and writes what belongs to it; set marks new
// storage as out of sync.
func (z *sizing) set(sectors uint64, set bool) {
	b := z.v.dsk
	if !z.take(sectors, set) || b.gone() {
		if b.gone() || b.meta.SizeIsStable() { // else it is being recorded
			z.show()
		}
		return
	}
	b.meta.SyncSize(z.show)
}

// show tells the front end.
func (z *sizing) show() {
	v := z.v
	if z.shown != z.sectors {
		z.shown = z.sectors
		v.r.changes++
		v.r.do(Resized{Vol: v.nr, Sectors: z.sectors})
	}
}

// take is set without the writing: it tells whether there is something to write.
func (z *sizing) take(sectors uint64, set bool) (changed bool) {
	v, b := z.v, z.v.dsk
	if !b.gone() {
		if n := metadata.Bits(sectors); n != b.meta.Bitmap().Bits() {
			if err := b.meta.ResizeBitmap(n, set); err != nil {
				v.logf(Error, "%v", err)
				v.fail(b)
				return false
			}
			b.clipUndecided()
			v.logf(Info, "resync bitmap: bits=%d words=%d pages=%d", n, (n+63)/64, (n+32767)/32768)
			changed = true
		}
		b.resizeMedia(sectors)
		if b.meta.AgreeOnSize(sectors) {
			changed = true
		}
	}
	if z.sectors != sectors {
		if sectors > z.sectors && !z.pending.grown && !v.starting() {
			z.grewFrom = z.sectors
		}
		z.sectors = sectors
		v.logf(Info, "size = %s (%d KB)", metadata.HumanKiB(sectors/2), sectors/2)
		v.r.changes++
		if sectors < z.shown {
			z.show()
		}
	}
	return changed
}

// givesNewStorage tells whether this node is the source of new storage: the Primary is, else the node that breaks ties.
func (z *sizing) givesNewStorage() bool {
	v := z.v
	if v.st.Role != v.st.Peer {
		return v.st.Role == wire.Primary
	}
	return v.r.peer.resolve
}

// resyncAfterGrow starts the resync of the storage that both disks gained.
func (z *sizing) resyncAfterGrow() {
	v := z.v
	if z.givesNewStorage() {
		v.startSource(causeResize)
		return
	}
	was := v.state()
	v.due.cause = causeResize
	v.apply(state.SetConn(wire.WFSyncUUID), true)
	v.due.newStorage = was.Conn == wire.Connected && was.Disk == wire.UpToDate && v.st.Conn == wire.WFSyncUUID
	v.due.saidOutdated = false
}

// notGrown: the peer keeps the size that the device had, since something else came first there (mayNotGrow). It
// takes no part in a resync of new storage.
func (z *sizing) notGrown() {
	v := z.v
	switch source := v.source; {
	case v.st.Conn == wire.Connected:
		if v.starting() && v.st.PDisk == wire.UpToDate {
			own := v.dsk.meta.UUIDs()
			own.Bitmap = 0 // it may be that of the resync already
			v.dsk.meta.SetUUIDs(own)
			v.dsk.meta.SyncSuperSoon()
		}
		v.due.starts = nil
		v.syncMarked()
	case source != nil && source.newStorage && v.peer.disk == wire.UpToDate:
		v.source.finishedByPeer(wire.UpToDate)
	case source != nil && source.newStorage:
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(v.peer.disk)), true)
	case v.due.newStorage && v.due.saidOutdated:
		v.r.lose(wire.NetworkFailure, "The peer may have withheld writes from this disk while it was waiting for the resync of added storage")
	case v.due.newStorage:
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.UpToDate)), true)
	}
}
