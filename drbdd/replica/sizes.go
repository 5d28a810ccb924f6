package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/size"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// sizing is what belongs to the size of the device, in sectors.
type sizing struct {
	shown     uint64 // that the front end was told
	told      uint64 // that the peer was told the own disk has
	grewFrom  uint64 // before the new storage whose resync began last, or is due
	resize    resizing
	peerBlock uint32 // see VolumeView
}

// resizing is a resize that was begun here, until the peer answers.
type resizing struct {
	grown bool // the device is larger already: new storage is synced then
	clean bool // --assume-clean: it is not
}

// sendSizes tells what the device could be. flags are those of wire.Sizes.
func (v *volume) sendSizes(flags uint16) {
	v.sendSizesAs(flags, v.size)
}

func (v *volume) sendSizesAs(flags uint16, csize uint64) {
	if !v.r.peer.up {
		return
	}
	s := wire.Sizes{CSize: csize, MaxBioSize: 1 << 20, Flags: flags}
	block := max(512, v.sizing.peerBlock) // without a disk it is that of the device
	s.Limits = wire.QueueLimits{PhysicalBlock: block, LogicalBlock: block, IOMin: block}
	if b := v.dsk; b != nil && v.st.Disk >= wire.Negotiating {
		s.DSize, s.USize, s.MaxBioSize = v.offer(), b.opts.Size, b.maxBio
		s.Limits = b.limits
	}
	v.send(wire.CmdSizes, s.For(v.r.peer.dialect))
}

// maxIO is the largest read or write that the device takes now, in bytes.
func (v *volume) maxIO() uint32 {
	n := uint32(1 << 20)
	if b := v.dsk; b != nil {
		n = min(n, b.maxBio)
		if p := b.super.LaPeerMaxBioSize; p >= 4096 {
			n = min(n, p)
		}
	}
	if v.r.peer.up {
		n = min(n, uint32(v.r.peer.dialect.MaxData()))
	}
	return n
}

// gotSizes takes the peer's sizes (section 8).
func (v *volume) gotSizes(s wire.Sizes) {
	r := v.r
	v.peer.size, v.peer.maxBio, v.peer.grown = s.DSize, s.MaxBioSize, 0
	v.peer.sizes = s
	v.gotBlock(s)
	b := v.dsk
	if b.gone() || v.st.Disk < wire.Negotiating {
		v.gotSizesDiskless(s)
		return
	}
	for _, w := range []string{size.Considerable(size.LowerLevel, b.usable, s.DSize), size.Considerable(size.UserRequested, b.opts.Size, s.USize)} {
		if w != "" {
			v.logf(Warn, "%s", w)
		}
	}
	if v.shrinks(s) {
		return
	}
	limit := size.User(b.opts.Size, s.USize, v.st.Conn)
	sectors, complaint := size.Agreed(size.Limits{Own: v.offer(), Peer: s.DSize, Last: b.super.LaSizeSect, User: limit})
	if t := size.TooSmall(sectors, v.size, v.st.Conn, v.st.Disk, v.st.PDisk); t != "" {
		v.logf(Error, "%s", t)
		r.disconnected()
		return
	}
	if l := b.grown; l != nil && sectors > v.size {
		// The metadata makes room first; then this packet is looked at again.
		v.moveMeta(b, *l, b.size, b.connectedScope().doThen(func() { v.gotSizes(s) }, r.block()))
		return
	}
	if limit != b.opts.Size {
		v.logf(Info, "Peer sets u_size to %d sectors (old: %d)", limit, b.opts.Size)
		b.opts.Size = limit
	}
	if complaint != "" {
		v.logf(Error, "%s", complaint)
	}
	if v.bitmaps.in != nil && metadata.Bits(sectors) != b.bm.Bits() { // its end would never come
		v.setSize(sectors, true)
		r.lose(wire.NetworkFailure, "the device size changed while a bitmap was being received; reconnecting")
		return
	}
	// A peer that follows a part of the way, since its disk has grown once more meanwhile, has that part synced.
	back := sectors < v.size && sectors <= v.sizing.grewFrom && s.CSize != 0 && v.st.Conn > wire.WFReportParams
	grown := !back && (sectors > v.size && v.size != 0 || v.sizing.resize.grown)
	// The answer to a resize from here may come without the flag.
	clean := s.Flags&wire.DDSNoResync != 0 || v.sizing.resize.clean
	answer := r.peer.dialect.Nine && sectors > v.size // it asks for none, and begins no resync without
	v.setSize(sectors, !clean)
	if n := min(s.MaxBioSize, 1<<20); b.super.LaPeerMaxBioSize != n {
		b.super.LaPeerMaxBioSize = n
		v.superSoon()
	}
	if back {
		v.notGrown()
	}
	if v.st.Conn > wire.WFReportParams {
		if answer || s.CSize != v.size || v.sizing.told != v.offer() {
			v.sizing.told = v.offer()
			v.sendSizes(s.Flags)
		}
		if grown && v.st.Conn == wire.Connected && v.st.Disk == wire.UpToDate && v.st.PDisk == wire.UpToDate {
			if clean {
				v.logf(Info, "Resync of new storage suppressed with --assume-clean")
			} else {
				v.resyncAfterGrow()
			}
		}
		v.sizing.resize = resizing{}
	}
	v.sizing.told = v.offer()
}

// mayNotGrow: new storage has to be synced at once, which takes two good disks and nothing else going on
// or wanted. A peer whose disk has errors would be the source if it is Primary, and overwrite the only good data.
func (v *volume) mayNotGrow() bool {
	s := v.st
	if s.Conn != wire.Connected || s.Disk < wire.Inconsistent || s.PDisk < wire.Inconsistent {
		return s.Conn > wire.Connected
	}
	return v.r.cw != nil || s.Disk != wire.UpToDate || s.PDisk != wire.UpToDate
}

// offer is how many sectors the own disk has for the device, as far as that may use them now.
func (v *volume) offer() uint64 {
	if n := v.dsk.usable; v.size == 0 || !v.mayNotGrow() {
		return n
	} else {
		return min(n, v.size)
	}
}

// gotBlock notes how large the logical sectors of the peer's disk are: the device needs the larger
// ones of both. A kernel does the same with what it is told.
func (v *volume) gotBlock(s wire.Sizes) {
	n := s.Limits.LogicalBlock
	if !s.HasLimits || s.DSize == 0 || n < 512 || n > 65536 || n&(n-1) != 0 {
		return
	}
	own := uint32(0)
	if b := v.dsk; !b.gone() {
		own = b.limits.LogicalBlock
	}
	if own != 0 && own != n && (v.st.Conn == wire.WFReportParams || v.sizing.peerBlock != n) {
		v.logf(Warn, "logical block sizes do not match (me:%d, peer:%d); the device will use the larger size when this node is promoted", own, n)
	}
	if v.sizing.peerBlock != n {
		v.sizing.peerBlock = n
		v.r.changes++
	}
}

// shrinks tells whether the peer was told to make the device smaller than a disk that has shrunk:
// then the metadata, which was cut off, is written anew, and the packet looked at again.
func (v *volume) shrinks(s wire.Sizes) bool {
	b := v.dsk
	x := b.shrunk
	if x == nil || v.st.Conn != wire.Connected || s.USize == 0 || s.USize > min(x.Usable, v.size) {
		return false
	}
	b.shrunk, b.grown = nil, nil
	b.size, b.usable = x.Backing, x.Usable
	v.takeSize(s.USize, false)
	v.moveMeta(b, x.Layout, x.Backing, b.connectedScope().doThen(func() { v.gotSizes(s) }, v.r.block()))
	return true
}

// gotSizesDiskless takes the peer's size for a node without a disk.
func (v *volume) gotSizesDiskless(s wire.Sizes) {
	sectors, warning, refusal := size.Diskless(s, v.size, v.st.Role == wire.Primary)
	switch {
	case refusal != "":
		v.logf(Error, "%s", refusal)
		v.r.disconnected()
	case warning != "":
		v.logf(Warn, "%s", warning)
	case sectors > v.sizing.shown && v.st.Role == wire.Primary && !v.st.PeerServes():
		v.peer.grown = sectors // it may refuse that disk, and its own would be too small then
	case sectors != 0:
		v.setSize(sectors, false)
	}
}

// growWithPeer gives the device of a Primary without a disk the size of the peer's, once it goes on with that.
func (v *volume) growWithPeer() {
	if v.peer.grown > v.sizing.shown && v.dsk.gone() && v.st.PeerServes() {
		v.setSize(v.peer.grown, false)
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
	if e.Backing < b.size && b.layout.Index == metadata.Internal {
		b.shrunk = &e
	}
	if e.Usable <= b.usable {
		return
	}
	v.logf(Info, "the disk has grown: %d -> %d sectors", b.usable, e.Usable)
	b.size, b.usable = e.Backing, e.Usable
	if b.layout != e.Layout {
		b.grown = &e.Layout
	}
}

// setSize changes the size of the device, and writes what belongs to it; set marks new
// storage as out of sync.
func (v *volume) setSize(sectors uint64, set bool) {
	b := v.dsk
	if !v.takeSize(sectors, set) || b.gone() {
		if b.gone() || b.sized == b.sizings { // else it is being recorded
			v.showSize()
		}
		return
	}
	n := b.sizings
	b.syncBitmap(b.scope().do(func() {
		if b.sizings == n {
			b.marked = b.super.LaSizeSect
		}
	}))
	b.syncSuper(b.scope().do(func() {
		if b.sizings == n {
			b.sized = n
			v.showSize()
		}
	}))
}

// showSize tells the front end.
func (v *volume) showSize() {
	if v.sizing.shown != v.size {
		v.sizing.shown = v.size
		v.r.changes++
		v.r.do(Resized{Vol: v.nr, Sectors: v.size})
	}
}

// takeSize is setSize without the writing: it tells whether there is something to write.
func (v *volume) takeSize(sectors uint64, set bool) (changed bool) {
	b := v.dsk
	if !b.gone() {
		if n := metadata.Bits(sectors); n != b.bm.Bits() {
			if err := b.bm.Resize(n, set && b.super.LaSizeSect != 0); err != nil {
				v.logf(Error, "%v", err)
				v.fail(b)
				return false
			}
			b.clipUndecided()
			v.logf(Info, "resync bitmap: bits=%d words=%d pages=%d", n, (n+63)/64, (n+32767)/32768)
			changed = true
		}
		if b.super.LaSizeSect != sectors {
			b.super.LaSizeSect, b.marked, changed = sectors, min(b.marked, sectors), true
			b.sizings++
		}
	}
	if v.size != sectors {
		if sectors > v.size && !v.sizing.resize.grown && !v.starting() {
			v.sizing.grewFrom = v.size
		}
		v.size = sectors
		v.logf(Info, "size = %s (%d KB)", metadata.HumanKiB(sectors/2), sectors/2)
		v.r.changes++
		if sectors < v.sizing.shown {
			v.showSize()
		}
	}
	return changed
}

// givesNewStorage tells whether this node is the source of new storage: the Primary is, else the node that breaks ties.
func (v *volume) givesNewStorage() bool {
	if v.st.Role != v.st.Peer {
		return v.st.Role == wire.Primary
	}
	return v.r.peer.resolve
}

// resyncAfterGrow starts the resync of the storage that both disks gained.
func (v *volume) resyncAfterGrow() {
	if v.givesNewStorage() {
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
func (v *volume) notGrown() {
	switch rs := v.rs; {
	case v.st.Conn == wire.Connected:
		if v.starting() && v.st.PDisk == wire.UpToDate {
			v.dsk.super.UUIDs.Bitmap = 0 // it may be that of the resync already
			v.superSoon()
		}
		v.due.starts = nil
		v.syncMarked()
	case rs != nil && rs.newStorage && v.peer.disk == wire.UpToDate:
		v.finishedByPeer(wire.UpToDate)
	case rs != nil && rs.newStorage:
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetPDisk(v.peer.disk)), true)
	case v.due.newStorage && v.due.saidOutdated:
		v.r.lose(wire.NetworkFailure, "The peer may have withheld writes from this disk while it was waiting for the resync of added storage")
	case v.due.newStorage:
		v.apply(state.Join(state.SetConn(wire.Connected), state.SetDisk(wire.UpToDate)), true)
	}
}
