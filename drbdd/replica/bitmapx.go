package replica

import (
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// bitmaps are those that are exchanged before a resync.
type bitmaps struct {
	in  *wire.BitmapReceiver
	out *bitmapOut
}

// bitmapOut is the sending of the bitmap, a few packets at a time.
type bitmapOut struct {
	s    *wire.BitmapSender
	then func()
}

// bitmapBatch is the number of packets that are under way at a time.
const bitmapBatch = 32

// sendBitmap sends the bitmap and then calls then. Nothing but the end of the connection breaks that off, not the loss of a
// disk, either: a kernel waits for the rest.
func (v *volume) sendBitmap(then func()) {
	if v.bitmaps.out != nil {
		v.r.lose(wire.NetworkFailure, "the bitmap of an earlier handshake is still being sent; reconnecting")
		return
	}
	v.bitmaps.out = &bitmapOut{s: wire.NewBitmapSender(v.r.peer.dialect, v.dsk.meta.Bitmap(), v.r.net.UseRLE), then: then}
	v.moreBitmap()
}

func (v *volume) moreBitmap() {
	r, o := v.r, v.bitmaps.out
	for i := 1; !o.s.Done(); i++ {
		p, _ := o.s.Next(make([]byte, 0, 4096), uint16(v.nr))
		s := Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: p.Cmd, Body: p.Body, Extra: p.Payload, Size: uint32(len(p.Payload)), More: !o.s.Done()}
		if i == bitmapBatch && s.More {
			s.Token = r.id()
			r.sent[s.Token] = v.moreBitmap
			r.do(s)
			return
		}
		r.do(s)
	}
	v.bitmaps.out = nil
	if o.s.Stats.Worth() {
		v.logf(Info, "send %s", o.s.Stats)
	}
	o.then()
}

// startBitmapSource sends the bitmap to the node that will be the target.
func (v *volume) startBitmapSource() {
	if v.st.Conn == wire.WFBitMapS && !v.dsk.gone() && v.r.peer.up {
		v.sendBitmap(func() {})
	}
}

// gotBitmap merges a packet of the peer's bitmap (section 12).
func (v *volume) gotBitmap(p Packet) {
	r, b := v.r, v.dsk
	if b.gone() {
		return
	}
	if v.st.Conn != wire.WFBitMapS && v.st.Conn != wire.WFBitMapT && v.st.Conn != wire.WFSyncUUID {
		v.logf(Info, "unexpected cstate (%s) in receive_bitmap", v.st.Conn)
		return
	}
	if v.bitmaps.in == nil {
		v.bitmaps.in = b.meta.MergePeerBitmap(r.peer.dialect)
		// Both nodes must start the resync with the same bits, so a write that is still in flight clears none.
		b.taint(0, b.meta.Bitmap().Bits())
	}
	done, err := v.bitmaps.in.Packet(&wire.Packet{Cmd: p.Cmd, Volume: uint16(p.Vol), Body: p.Body, Payload: p.Payload})
	if err != nil {
		r.protocolError("%v", err)
		return
	}
	if !done {
		return
	}
	if v.bitmaps.in.Stats.Worth() {
		v.logf(Info, "receive %s", v.bitmaps.in.Stats)
	}
	v.bitmaps.in = nil
	if v.st.Conn == wire.WFSyncUUID {
		return // the first was for a disk that has been detached and attached since; ours answers both
	}
	if v.st.Conn == wire.WFBitMapS {
		v.data.TargetAgreed()
		v.peer.disk = min(v.peer.disk, wire.Outdated) // it knows that it is behind, or would not have sent it
		r.peerIsBack()
		v.startSource(v.due.cause)
		return
	}
	// What the peer has changed must be marked here on disk before any of it is
	// written: if this node crashes in the middle, the peer has forgotten what it
	// sent.
	b.meta.SyncBitmap(b.connectedScope().doThen(v.answerBitmap, r.block()))
}

// answerBitmap sends the target's bitmap to the source, and then waits for the resync to begin.
func (v *volume) answerBitmap() {
	if v.st.Conn != wire.WFBitMapT {
		return
	}
	v.sendBitmap(v.dsk.scope().do(func() {
		if v.st.Conn == wire.WFBitMapT {
			v.apply(state.SetConn(wire.WFSyncUUID), true)
		}
	}))
}
