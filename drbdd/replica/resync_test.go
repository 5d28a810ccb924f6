package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// target is a node that has just begun to be the target of a full resync; asked collects
// the requests for blocks.
func target(t *testing.T, asked *[]wire.BlockReq) *host {
	o := replica.DefaultDiskOptions()
	o.PlanAhead, o.ResyncRate = 0, 400_000 // 10,000 blocks a turn; a quarter of that is in the bitmap
	h := newHostWith(t, false, o)
	h.command(replica.Disconnect{Force: true})
	h.command(replica.Connect{Options: replica.DefaultNetOptions()})
	h.meet(0x1235)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	bits := make([]byte, hostSectors/8/8)
	for i := range bits {
		bits[i] = 0xff
	}
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdRSDataRequest {
			*asked = append(*asked, s.Body.(wire.BlockReq))
		}
	}
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap, Payload: bits})
	h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdBitmap}) // the end of it
	h.hear(wire.CmdSyncUUID, wire.SyncUUID{UUID: 0x1236})
	return h
}

// answer sends the blocks, and tells how many pages they had.
func (h *host) answer(reqs []wire.BlockReq) (pages int) {
	for _, q := range reqs {
		pages += int(q.Size / 4096)
		h.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdRSDataReply, Buf: h.buf(), Size: q.Size,
			Body: wire.Data{Sector: q.Sector, BlockID: q.BlockID}})
	}
	return pages
}

// The rate lets through more than fits into max-buffers: the rest of it follows as soon as
// there is room, in the same turn and not 100 ms later.
func TestResyncGoesOnBetweenTurns(t *testing.T) {
	var asked []wire.BlockReq
	h := target(t, &asked)
	if c := h.r.View().Volumes[0].Conn; c != wire.SyncTarget {
		t.Fatalf("it is %s", c)
	}
	total := 0
	for i := 0; len(asked) > 0; i++ {
		now := asked
		asked = nil
		pages := h.answer(now)
		if pages > 1024 {
			t.Errorf("%d pages at once, max-buffers/2 is 1024", pages)
		}
		if i == 0 && len(asked) == 0 {
			t.Error("nothing more was asked for within the turn")
		}
		total += pages
	}
	if total != hostSectors/8 {
		t.Errorf("%d pages, the disk has %d", total, hostSectors/8)
	}
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Disk != wire.UpToDate {
		t.Errorf("in the end %s %s", v.Conn, v.Disk)
	}
}

// What follows within a turn is of the rate of that turn.
func TestResyncKeepsItsRateBetweenTurns(t *testing.T) {
	var asked []wire.BlockReq
	h := target(t, &asked)
	h.command(replica.DiskOptionsCmd{Options: func() replica.DiskOptions {
		o := replica.DefaultDiskOptions()
		o.PlanAhead, o.ResyncRate = 0, 4000 // 100 blocks a turn
		return o
	}()})
	h.answer(asked)
	asked = nil
	h.tick(100 * time.Millisecond)
	now := asked
	asked = nil
	if pages := h.answer(now); pages != 100 || len(asked) != 0 {
		t.Errorf("%d pages in the turn and %d requests between, at 100 blocks a turn", pages, len(asked))
	}
}

// A node gives its data up, and the source begins at once: what it says of that may overtake its consent, which
// comes on the other socket.
func TestSourceIsReadyBeforeItsConsent(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.Invalidate{})
	h.hear(wire.CmdSyncUUID, wire.SyncUUID{UUID: 0x9876})
	h.step(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if v := h.r.View().Volumes[0]; v.Conn != wire.SyncTarget {
		t.Errorf("it is %s", v.Conn)
	}
}

// The handler of a resync hangs that cannot begin any more, since the disk was detached. It does not keep what is
// marked on the disk, when that is back, from being synced.
func TestHandlerOfAnEarlierDisk(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	hangs := false
	h.run(func(a replica.Action) bool {
		x, ok := a.(replica.RunHandler)
		hangs = hangs || ok && x.Name == "before-resync-source"
		return ok
	}, replica.Command{ID: 100, Do: replica.InvalidateRemote{}},
		replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdStateChgReply, Body: wire.StateReply{Result: wire.Success}})
	if !hangs {
		t.Fatalf("no handler: %+v", h.r.View().Volumes)
	}
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		bm.Set(0, 1)
	}))
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	h.hear(wire.CmdState, secondary(wire.Connected))
	if v := h.r.View().Volumes[0]; v.Conn != wire.WFBitMapS || v.Disk != wire.UpToDate {
		t.Errorf("with %d marked blocks it is %s %s/%s", v.OOS, v.Conn, v.Disk, v.Pdsk)
	}
}

// A peer that was ahead stopped to be Primary and died before it could send what this disk lacks. The generation is still
// the same on both: what is marked comes from the peer, whoever breaks ties.
func TestPeerThatWasAheadIsTheSource(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.state(wire.Ahead, wire.UpToDate, wire.Consistent)
	h.hear(wire.CmdOutOfSync, wire.BlockDesc{Sector: 64, Size: 4096})
	if v := h.r.View().Volumes[0]; v.Conn != wire.Behind || v.Disk != wire.Outdated || v.OOS == 0 {
		t.Fatalf("%s %s, %d out of sync", v.Conn, v.Disk, v.OOS)
	}
	h.step(replica.Down{Cause: wire.BrokenPipe})
	h.step(replica.Up{Dialect: dialect, Resolve: true})
	h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, DirtyBits: 1})
	h.hear(wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Secondary).WithConn(wire.WFConnection).WithDisk(wire.UpToDate)})
	if v := h.r.View().Volumes[0]; v.Conn == wire.WFBitMapS || v.Conn == wire.SyncSource {
		t.Errorf("the older data is the source: %s", v.Conn)
	}
}

// The source has given the connection up, and hears from outdate that this disk is inconsistent. The last flush of the
// resync does not make it good after that.
func TestOutdateDuringTheLastFlush(t *testing.T) {
	var asked []wire.BlockReq
	h := target(t, &asked)
	for range 1000 {
		reqs := asked
		asked = nil
		if h.answer(reqs); h.r.View().Volumes[0].OOS == 0 {
			break
		}
		h.tick(100 * time.Millisecond)
	}
	var flushes []replica.Event
	h.run(func(a replica.Action) bool {
		d, ok := a.(replica.Disk)
		if ok {
			flushes = append(flushes, replica.DiskDone{ID: d.ID, OK: true})
		}
		return ok
	}, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
	if len(flushes) != 1 {
		t.Fatalf("%d flushes at the end of the resync", len(flushes))
	}
	code := h.result(replica.Outdate{})
	h.run(nil, flushes...)
	if disk := h.r.View().Volumes[0].Disk; code != wire.LowerThanOutdated || disk != wire.Inconsistent {
		t.Errorf("outdate is answered %d, and then the disk is %s", code, disk)
	}
}
