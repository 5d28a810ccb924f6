package daemon

import (
	"fmt"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// Two volumes send their bitmaps while an application writes. Each bitmap goes out in one piece, the rest in its order, and
// the other socket waits for nothing.
func TestBitmapsStayTogether(t *testing.T) {
	var turn bitmapTurn
	var sent []uint64
	for i, s := range []replica.Send{
		0:  {Vol: 0, Cmd: wire.CmdState},
		1:  {Vol: 0, Cmd: wire.CmdBitmap, More: true},
		2:  {Vol: 0, Cmd: wire.CmdOutOfSync},
		3:  {Vol: 1, Cmd: wire.CmdCompressedBitmap, More: true},
		4:  {Vol: 1, Cmd: wire.CmdPingAck, Sock: wire.MetaSocket},
		5:  {Vol: 2, Cmd: wire.CmdData},
		6:  {Vol: 0, Cmd: wire.CmdCompressedBitmap, More: true},
		7:  {Vol: 1, Cmd: wire.CmdBitmap, More: true},
		8:  {Vol: 0, Cmd: wire.CmdBitmap},
		9:  {Vol: 0, Cmd: wire.CmdSyncUUID},
		10: {Vol: 1, Cmd: wire.CmdBitmap},
		11: {Vol: 2, Cmd: wire.CmdData},
	} {
		if s.Token = uint64(i); s.Sock != wire.MetaSocket {
			s.Sock = wire.DataSocket
		}
		turn.admit(outgoing{Send: s}, func(o outgoing) { sent = append(sent, o.Token) })
	}
	if want := []uint64{0, 1, 4, 6, 8, 2, 3, 7, 10, 5, 9, 11}; !slices.Equal(sent, want) {
		t.Errorf("sent in the order %v, want %v", sent, want)
	}
}

// A write that waits behind a bitmap when the connection ends is not kept from its answer.
func TestLostSessionLetsWaitingDataGo(t *testing.T) {
	r := &resource{bufs: payloads{m: map[replica.Buf]*payload{}}}
	x := r.bufs.add()
	r.turn = bitmapTurn{taken: true, waiting: []outgoing{{}, {data: r.bufs.use(r.bufs.last)}}}
	r.forgetSession()
	if got := fmt.Sprint(x.uses, r.turn.taken, len(r.turn.waiting)); got != "0 false 0" {
		t.Errorf("uses of the data, a bitmap under way, packets that wait: %s, want none", got)
	}
}
