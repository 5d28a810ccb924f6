package replica_test

import (
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// A Primary without a disk meets its peer again, which has booted. With fencing that one calls its disk Consistent until
// it hears that the Primary goes on with it.
func TestDisklessPrimaryGoesOnWithConsistentPeer(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.command(replica.DetachCmd{Force: true})
	h.goesOn()
	h.step(replica.Down{Cause: wire.BrokenPipe})
	h.meet(0x9876)
	peer := wire.State(0).WithRole(wire.Secondary).WithDisk(wire.Consistent)
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.WFConnection).WithPdsk(wire.DUnknown)})
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.Connected).WithPeer(wire.Primary).WithPdsk(wire.Diskless)})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Pdsk != wire.UpToDate {
		t.Errorf("%s, the peer's disk %s: the application has no data", v.Conn, v.Pdsk)
	}
}

// The other side of it: a Primary that believes the last word must not be left with Consistent.
func TestConsistentPeerTellsThatItServes(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	h := newHostWith(t, true, o)
	var told wire.DiskState
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdState {
			told = s.Body.(wire.StateInfo).State.Disk()
		}
	}
	h.meet(0)
	h.state(wire.WFConnection, wire.Diskless, wire.DUnknown)
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	if told != wire.UpToDate {
		t.Errorf("the Primary was last told %s", told)
	}
}

// A Primary without a disk writes before it has heard that the other one is not good any more. Nobody would keep that write.
func TestBadDiskRefusesWritesOfADisklessPrimary(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.OnIOError = replica.PassOn
	h := newHostWith(t, true, o)
	h.meet(0)
	h.state(wire.WFConnection, wire.Diskless, wire.DUnknown)
	h.state(wire.Connected, wire.Diskless, wire.UpToDate)
	var answers []wire.Command
	for seq := range uint32(2) {
		data := wire.Data{BlockID: uint64(seq + 7), Seq: seq + 1, Flags: wire.DPSendWriteAck}
		h.run(func(a replica.Action) bool {
			if s, ok := a.(replica.Send); ok && s.Sock == wire.MetaSocket {
				answers = append(answers, s.Cmd)
			}
			d, ok := a.(replica.Disk)
			fails := ok && d.Op == replica.Write && seq == 0
			if fails {
				h.todo = append(h.todo, replica.DiskDone{ID: d.ID})
			}
			return fails
		}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096, Body: data})
	}
	if v := h.r.View().Volumes[0]; v.Disk != wire.Inconsistent || !slices.Equal(answers, []wire.Command{wire.CmdNegAck, wire.CmdNegAck}) {
		t.Errorf("%s %s, answers %v", v.Conn, v.Disk, answers)
	}
}

// The peer's new generation is not heard of in time, and the application writes on. The old disk is not what it knows.
func TestOldDiskAfterWritesToThePeer(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.command(replica.DetachCmd{Force: true})
	h.tick(replica.DefaultNetOptions().Timeout)
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	var ack wire.BlockAck
	written := false
	h.watch = func(a replica.Action) {
		switch a := a.(type) {
		case replica.Complete:
			written = a.Err == replica.OK
		case replica.Send:
			if d, ok := a.Body.(wire.Data); ok {
				ack = wire.BlockAck{BlockID: d.BlockID, Size: a.Size}
			}
		}
	}
	h.step(replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: ack})
	h.step(replica.Down{Cause: wire.BrokenPipe})
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if v := h.r.View().Volumes[0]; !written || v.Disk != wire.Diskless {
		t.Errorf("written: %v; the old disk is %s", written, v.Disk)
	}
}

// A peer without a disk has to know which data it works with when it becomes Primary itself.
func TestDisklessPeerHearsOfThePromotionsGeneration(t *testing.T) {
	h := newHost(t, true)
	h.meet(0)
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFConnection).WithPdsk(wire.DUnknown)})
	var told uint64
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdUUIDs {
			told = s.Body.(wire.UUIDs).Current
		}
	}
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if u := h.r.View().Volumes[0].UUIDs; u.Bitmap == 0 || told != u.Current {
		t.Errorf("the peer was told %X of %X", told, u)
	}
}

// The peer is Primary without a disk. If this one outdated itself, the peer's old disk could be promoted later.
func TestNewerDataIsNotOutdatedForAnActivePeer(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	for ahead, want := range map[uint64]wire.DiskState{0: wire.Outdated, 0x1000: wire.Consistent} {
		h := newHostOn(t, o, 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
			inSync(s, bm)
			s.UUIDs.Bitmap = ahead
		})
		h.fencing = 6
		h.command(replica.PrimaryCmd{})
		if v := h.r.View().Volumes[0]; v.Role != wire.Secondary || v.Disk != want {
			t.Errorf("bitmap UUID %X: %s and %s, want Secondary and %s", ahead, v.Role, v.Disk, want)
		}
	}
}
