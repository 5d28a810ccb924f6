package daemon

import (
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// outgoing is a packet for the peer, and its block of data, which is in use until it is sent or dropped.
type outgoing struct {
	replica.Send
	data *payload
}

// bitmapTurn keeps the packets of a bitmap together, which the core sends a few at a time. A kernel reads them in a loop of
// their own: it ends the connection at any other packet, and takes the bitmap of another volume for more of this one.
type bitmapTurn struct {
	taken   bool
	vol     int
	waiting []outgoing // for the data socket, in their order
}

// admit hands o to send now, or when the bitmap that is under way has ended.
func (t *bitmapTurn) admit(o outgoing, send func(outgoing)) {
	bitmap := o.Cmd == wire.CmdBitmap || o.Cmd == wire.CmdCompressedBitmap
	if t.taken && o.Sock == wire.DataSocket && (!bitmap || o.Vol != t.vol) {
		t.waiting = append(t.waiting, o)
		return
	}
	send(o)
	if !bitmap {
		return
	}
	if t.taken, t.vol = o.More, o.Vol; t.taken {
		return
	}
	waiting := t.waiting
	t.waiting = nil
	for _, w := range waiting {
		t.admit(w, send)
	}
}

// send gives a packet to the session; what belongs to a session that is gone is dropped.
func (r *resource) send(a replica.Send) {
	if r.sess == nil {
		return
	}
	o := outgoing{Send: a}
	if a.Buf != 0 {
		if o.data = r.bufs.use(a.Buf); o.data == nil {
			r.s.logf(replica.Error, r.logName(a.Vol), "internal error: packet %s without its data", a.Cmd)
			return
		}
	}
	r.turn.admit(o, r.queue)
}

// queue puts a packet behind those that the next flush sends.
func (r *resource) queue(o outgoing) {
	r.dirty = true
	if o.data == nil {
		if ack, ok := o.Body.(wire.BlockAck); ok {
			r.sess.SendAck(o.Vol, o.Cmd, ack)
			return
		}
		data := o.Extra
		if o.Digest != nil {
			data = o.Digest
		}
		r.sess.Send(o.Sock, o.Vol, o.Cmd, o.Body, data, nil, o.Token)
		return
	}
	if head, ok := o.Body.(wire.Data); ok {
		r.diskFirst = r.diskFirst || o.Token != 0
		r.sess.SendData(o.Vol, o.Cmd, head, o.data.data[:o.Size], o.data.sent, o.Token)
		return
	}
	r.sess.Send(o.Sock, o.Vol, o.Cmd, o.Body, o.data.data[:o.Size], o.data.sent, o.Token)
}

// forgetSession drops what waited for a session that has ended.
func (r *resource) forgetSession() {
	waiting := r.turn.waiting
	r.sess, r.turn = nil, bitmapTurn{}
	for _, o := range waiting {
		r.bufs.unuse(o.data)
	}
}
