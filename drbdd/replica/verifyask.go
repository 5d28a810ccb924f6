package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/pace"
	"example.org/classicha.git/drbdd/wire"
)

// This file sends the requests of a verify. DRBD compares each block of 4 KiB by itself. Two nodes with Dialect.Wide
// first compare many blocks at once. Unless these are equal, the result is OVNotCompared, and each block is requested again.

func isWide(size uint32) bool { return size > metadata.BlockSize }

// splits reports whether a request is repeated block by block if the disks differ there, or cannot be read.
func (o *verify) splits(size uint32) bool { return isWide(size) && o.v.r.peer.dialect.Wide }

// takeTurn asks for more, ten times a second.
func (o *verify) takeTurn() {
	v := o.v
	o.turn.Stop()
	if v.st.Conn != wire.VerifyS || o.over {
		return
	}
	o.turn = v.r.sched.After(pace.Turn, o.scope.do(o.takeTurn))
	o.pace.Turn(v.app.sectors, o.disk.meta.Log().Waiting())
	o.askOn()
	o.checkEnd()
}

// askOn requests blocks as far as the pace allows. Each answer calls it.
func (o *verify) askOn() {
	v := o.v
	for v.st.Conn == wire.VerifyS && (o.next < o.stop || len(o.singly) > 0) {
		blocks := o.pace.Next(o.blocks, v.app.sectors)
		switch {
		case blocks == 0:
			return
		case len(o.singly) > 0:
			o.ask(o.singly[0], 1)
			o.singly = o.singly[1:]
			continue
		case !v.r.peer.dialect.Wide:
			blocks = 1
		}
		blocks = min(blocks, o.stop-o.next, max(1, v.maxPiece()/metadata.BlockSize))
		o.next += blocks
		o.ask(o.next-blocks, blocks)
	}
}

func (o *verify) ask(first, blocks uint64) {
	v := o.v
	sector, size := v.blockRange(first, blocks)
	o.asked[lockKey(sector, size)] = v.r.sched.Now()
	o.blocks += blocks
	o.pace.Requested(blocks)
	o.flying++
	v.count.Pending++
	o.lock(sector, size, o.scope.do(func() {
		v.send(wire.CmdOVRequest, wire.BlockReq{Sector: sector, BlockID: wire.IDSyncer, Size: size})
	}))
}

// answered ends a request on the source.
func (o *verify) answered(q wire.BlockReq, same, zeroes bool) {
	first, blocks := metadata.Covering(q.Sector, q.Size)
	key := lockKey(q.Sector, q.Size)
	o.pace.Arrived(blocks, o.asked[key], o.v.r.sched.Now())
	delete(o.asked, key)
	o.blocks -= min(o.blocks, blocks)
	if zeroes {
		o.pace.WereZeroes(blocks)
	}
	if same || !o.splits(q.Size) {
		o.count(q.Sector, q.Size, same)
		return
	}
	for i := range blocks {
		o.singly = append(o.singly, first+i)
	}
}
