package replica_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// undecidedHost is a Secondary on whose disk a verify has marked blocks 7 and 8. It is connected to a current drbdd in the given role.
func undecidedHost(t *testing.T, peer wire.Role) *host {
	t.Helper()
	h := newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		var d metadata.Differences
		d.Add(metadata.Difference{First: 7, N: 2, Protected: true})
		s.Differences, _ = d.Encode()
	})
	h.busyPeer = true
	d := dialect
	d.Ordered = true
	h.step(replica.Up{Dialect: d, Resolve: true})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, Flags: wire.UUIDKeepsUndecided})
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(peer).WithConn(wire.WFConnection).WithDisk(wire.UpToDate).WithPdsk(wire.DUnknown)})
	h.wantUndecided(wire.Connected, 2)
	return h
}

func (h *host) wantUndecided(conn wire.ConnState, blocks uint64) {
	h.t.Helper()
	if v := h.r.View().Volumes[0]; v.Conn != conn || v.Undecided != blocks {
		h.t.Fatalf("%s with %d undecided blocks, want %s with %d", v.Conn, v.Undecided, conn, blocks)
	}
}

func (h *host) peerConsents() {
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
}

// If the block were still protected on disk, the resync after a crash would skip the write.
func TestWriteWaitsUntilProtectionHasEndedOnDisk(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	var supers []replica.Event
	writes := 0
	hold := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Meta:
			supers = append(supers, replica.MetaDone{ID: a.ID, OK: true})
			return true
		case replica.Disk:
			if a.Op == replica.Write {
				writes++
			}
		}
		return false
	}
	write := func(id, sector uint64, size uint32) {
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Body: wire.Data{Sector: sector, BlockID: id, Seq: uint32(id)}, Size: size, Buf: h.buf()})
	}
	write(1, 7*8, 4096)
	write(2, 8*8, 512)
	write(3, 8*8+1, 512) // the block is no longer protected in memory
	write(4, 9*8, 4096)
	if writes != 1 {
		t.Fatalf("%d writes began before the super block was written, want only that of block 9", writes)
	}
	for len(supers) > 0 {
		done := supers[0]
		supers = supers[1:]
		h.run(hold, done)
	}
	if writes != 4 {
		t.Errorf("%d of 4 writes were made", writes)
	}
	h.wantUndecided(wire.Connected, 1) // block 8 was written only in part
}

func TestDecisionsOnBothNodesAtOnceChangeNothing(t *testing.T) {
	for _, keepLocal := range []bool{false, true} {
		h := undecidedHost(t, wire.Secondary)
		var reply replica.Reply
		var announced uint64
		h.watch = func(a replica.Action) {
			switch a := a.(type) {
			case replica.Reply:
				reply = a
			case replica.Send:
				if u, ok := a.Body.(wire.UUIDs); ok {
					announced = u.Flags
				}
			}
		}
		h.command(replica.ResyncMarked{KeepLocal: keepLocal})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, Flags: wire.UUIDKeepsUndecided | wire.UUIDDecided})
		h.peerConsents()
		if reply.Code != wire.ConcurrentStateChange || announced&wire.UUIDDecided != 0 {
			t.Errorf("keep local %v: %+v, last flags %#x; want a refusal, and the announcement withdrawn", keepLocal, reply, announced)
		}
		h.wantUndecided(wire.Connected, 2)

		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, Flags: wire.UUIDKeepsUndecided})
		h.command(replica.ResyncMarked{KeepLocal: keepLocal})
		h.peerConsents()
		h.wantUndecided(map[bool]wire.ConnState{false: wire.WFBitMapT, true: wire.WFBitMapS}[keepLocal], 0)
	}
}

func TestReadBalancingAvoidsUndecidedBlocks(t *testing.T) {
	h := undecidedHost(t, wire.Secondary)
	o := replica.DefaultDiskOptions()
	o.Balancing = replica.PreferRemote
	h.command(replica.DiskOptionsCmd{Options: o})
	h.command(replica.PrimaryCmd{})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	h.peerConsents()
	h.wantUndecided(wire.Connected, 2)
	var remote []uint64
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdDataRequest {
			remote = append(remote, s.Body.(wire.BlockReq).Sector/8)
		}
	}
	for block := uint64(6); block < 10; block++ {
		h.step(replica.Request{ID: block, Op: replica.Read, Sector: block * 8, Size: 4096, Buf: 1 << 40})
	}
	if !slices.Equal(remote, []uint64{6, 9}) {
		t.Errorf("blocks %v were read from the peer, want 6 and 9", remote)
	}
}

func TestOutOfSyncListsUndecidedBlocks(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	h.hear(wire.CmdOutOfSync, wire.BlockDesc{Sector: 2 * 8, Size: 4096})
	h.hear(wire.CmdOutOfSync, wire.BlockDesc{Sector: 8 * 8, Size: 8192})
	var blocks []uint64
	for _, r := range h.r.OutOfSync(0, 0, make([]replica.Run, 0, 10)) {
		for b := range r.N {
			blocks = append(blocks, r.First+b)
		}
	}
	if oos := h.r.View().Volumes[0].OOS; !slices.Equal(blocks, []uint64{2, 7, 8, 9}) || oos != 4 {
		t.Errorf("%d blocks are out of sync: %v; want 2, 7, 8 and 9", oos, blocks)
	}
}

// The peer's new generation looks as if it had gone on alone, but the connection was never lost.
func TestResyncOnAnEstablishedConnectionBlamesNoLostNode(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	log := ""
	h.watch = func(a replica.Action) {
		if l, ok := a.(replica.Log); ok {
			log += l.Text + "\n"
		}
	}
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9877, Bitmap: 0x1234, Flags: wire.UUIDKeepsUndecided})
	h.state(wire.WFBitMapS, wire.UpToDate, wire.Consistent)
	h.wantUndecided(wire.WFBitMapT, 2)
	if strings.Contains(log, "was disconnected") || !strings.Contains(log, "the peer has started a resync of them") {
		t.Errorf("the log gives the wrong reason:\n%s", log)
	}
}

// A write that is still in the disk's cache may be lost, and then the resync after the power cut has to copy the block.
func TestDifferenceIsProtectedOnlyAfterAFlush(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	var flushes []replica.Event
	var stored metadata.Differences
	hold := func(a replica.Action) bool {
		if m, ok := a.(replica.Meta); ok {
			if s, err := metadata.ParseSuperblock(m.Writes[0].Data); err == nil {
				stored, _ = metadata.ParseDifferences(s.Differences)
			}
		}
		d, ok := a.(replica.Disk)
		if ok = ok && d.Op == replica.Flush; ok {
			flushes = append(flushes, replica.DiskDone{ID: d.ID, OK: true})
		}
		return ok
	}
	data := func(cmd wire.Command, body wire.Body) replica.Packet {
		return replica.Packet{Sock: wire.DataSocket, Cmd: cmd, Body: body}
	}
	write := data(wire.CmdData, wire.Data{Sector: 20 * 8, BlockID: 1, Seq: 1})
	write.Size, write.Buf = 512, h.buf()
	h.run(hold, write)
	h.run(hold, data(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.VerifyS)}))
	h.run(hold, data(wire.CmdOVRequest, wire.BlockReq{Sector: 20 * 8, BlockID: wire.IDSyncer, Size: 4096}))
	h.run(hold, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdOVResult, Body: wire.BlockAck{Sector: 20 * 8, BlockID: wire.OVDiffers, Size: 4096}})
	if len(stored.Within(20, 1)) == 0 || stored.Protects(20, 1) {
		t.Fatalf("stored before the flush: %v; want block 20 without protection", stored.Runs())
	}
	h.run(hold, flushes...)
	if !stored.Protects(20, 1) {
		t.Errorf("stored after the flush: %v; want block 20 protected", stored.Runs())
	}
}

func TestAbortedVerifyDoesNotCallBlocksEqual(t *testing.T) {
	h := undecidedHost(t, wire.Primary)
	var result wire.BlockAck
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdOVResult {
			result = s.Body.(wire.BlockAck)
		}
	}
	block := wire.BlockReq{Sector: 7 * 8, BlockID: wire.IDSyncer, Size: 4096}
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdOVReply, Body: block, Digest: []byte{1, 2, 3, 4}}) // no verify runs any more

	// The peer gets that answer while it still verifies.
	peer := undecidedHost(t, wire.Primary)
	peer.hear(wire.CmdStateChgReq, wire.StateReq{Mask: wire.ConnMask, Val: wire.State(0).WithConn(wire.VerifyS)})
	peer.hear(wire.CmdOVRequest, block)
	peer.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdOVResult, Body: result})
	if result.Sector != block.Sector {
		t.Fatalf("the result is %+v", result)
	}
	peer.wantUndecided(wire.VerifyT, 2)
}
