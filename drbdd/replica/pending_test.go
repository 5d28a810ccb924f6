package replica

import (
	"testing"

	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// These tests cover the counter "pe" of /proc/drbd, which read-balancing least-pending also uses.

func TestPendingAfterAbortedVerify(t *testing.T) {
	r := connectedVolume(t, wire.Secondary, wire.Primary).r
	r.net.VerifyAlg = "crc32c"
	for _, a := range completeMeta(r, r.Step(r.sched.Now(), Packet{Sock: wire.DataSocket, Cmd: wire.CmdOVRequest, Body: wire.BlockReq{Size: 4096}})) {
		if read, ok := a.(Disk); ok {
			r.Step(r.sched.Now(), DiskDone{ID: read.ID, OK: true, Digest: make([]byte, 4)})
		}
	}
	before := r.View().Volumes[0].Counters.Pending
	r.Step(r.sched.Now(), Down{Cause: wire.NetworkFailure})
	if after := r.View().Volumes[0].Counters.Pending; before != 1 || after != 0 {
		t.Errorf("%d requests are pending before the connection is lost, and %d after; want 1 and 0", before, after)
	}
}

func TestPendingAfterLateCancel(t *testing.T) {
	v := connectedVolume(t, wire.Secondary, wire.Primary)
	r := v.r
	fromPeer := func(p Packet) []Action { return completeMeta(r, r.Step(r.sched.Now(), p)) }
	ahead := state.State{Role: wire.Primary, Conn: wire.Ahead, Disk: wire.UpToDate}
	fromPeer(Packet{Sock: wire.DataSocket, Cmd: wire.CmdState, Body: wire.StateInfo{State: ahead.Word()}})
	fromPeer(Packet{Sock: wire.DataSocket, Cmd: wire.CmdOutOfSync, Body: wire.BlockDesc{Size: 4096}})
	handler := fromPeer(Packet{Sock: wire.DataSocket, Cmd: wire.CmdSyncUUID, Body: wire.SyncUUID{UUID: 0x5678}})[0].(RunHandler)
	completeMeta(r, r.Step(r.sched.Now(), HandlerDone{ID: handler.ID}))
	if v.count.Pending != 1 {
		t.Fatalf("%d blocks are requested in state %s, want 1", v.count.Pending, v.st)
	}
	write := fromPeer(Packet{Sock: wire.DataSocket, Cmd: wire.CmdRSDataReply, Body: wire.Data{BlockID: wire.IDSyncer}, Buf: 1, Size: 4096})[0].(Disk)
	fromPeer(Packet{Sock: wire.MetaSocket, Cmd: wire.CmdRSCancel, Body: wire.BlockAck{BlockID: wire.IDSyncer, Size: 4096}})
	r.Step(r.sched.Now(), DiskDone{ID: write.ID, OK: true})
	if got := r.View().Volumes[0].Counters.Pending; got != 0 {
		t.Errorf("%d requests are pending after the only block was cancelled and written, want 0", got)
	}
}
