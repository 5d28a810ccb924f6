package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// The peer wants to verify, and says something of its state before it has the answer. That is not the end of
// the verify: its requests are answered with what the disk has, or all of it would count as different.
func TestVerifyOutlivesOldNews(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.VerifyS)})
	if v := h.r.View().Volumes[0]; v.Conn != wire.VerifyT {
		t.Fatalf("it is %s", v.Conn)
	}
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	reads := 0
	h.watch = func(a replica.Action) {
		if d, ok := a.(replica.Disk); ok && d.Op == replica.Read && d.Digest != "" {
			reads++
		}
	}
	h.hear(wire.CmdOVRequest, wire.BlockReq{Sector: 8, BlockID: wire.IDSyncer, Size: 4096})
	if v := h.r.View().Volumes[0]; v.Conn != wire.VerifyT || reads != 1 {
		t.Errorf("asked for a block it is %s, and reads %d", v.Conn, reads)
	}
}

// A fence-peer handler takes success to mean that the disk is outdated. During a verify the disk stays UpToDate.
func TestOutdateDuringVerifyIsRefusedAsWhenConnected(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	want := h.result(replica.Outdate{})
	h.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.VerifyS)})
	if got := h.result(replica.Outdate{}); got.Ok() || got != want {
		t.Errorf("outdate ends with %d, want %d; the disk is %s", got, want, h.r.View().Volumes[0].Disk)
	}
}

// A verify hits a bad sector on the Primary. The peer has all data, so the applications continue with its disk.
func TestReadErrorDuringVerifyLeavesThePeerUpToDate(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	o := replica.DefaultNetOptions()
	o.VerifyAlg = "crc32c"
	h.command(replica.NetOptionsCmd{Options: o})
	h.command(replica.Verify{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	h.tick(200 * time.Millisecond)
	h.run(func(a replica.Action) bool {
		d, ok := a.(replica.Disk)
		if ok {
			h.todo = append(h.todo, replica.DiskDone{ID: d.ID})
		}
		return ok
	}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdOVReply, Body: wire.BlockReq{BlockID: wire.IDSyncer, Size: 4096}, Digest: []byte{1, 2, 3, 4}})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Diskless || v.Pdsk != wire.UpToDate {
		t.Errorf("the disks are %s/%s, want Diskless/UpToDate", v.Disk, v.Pdsk)
	}
}
