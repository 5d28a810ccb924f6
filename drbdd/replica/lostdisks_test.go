package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// outdatedBy prepares a disk that the peer went on without: it was detached.
func outdatedBy(s *metadata.Superblock, bm *metadata.Bitmap) {
	inSync(s, bm)
	s.Flags &^= metadata.WasUpToDate
}

// Both disks are gone, and the one of the Secondary comes back: the Primary goes on with it. What
// is written there the other disk lacks, which has the same generation. A new one is on record
// before the first write is carried out.
func TestPrimaryWithoutDiskGoesOnWithAnOutdatedOne(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.state(wire.Connected, wire.Diskless, wire.Diskless)
	h.command(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	if v := h.r.View().Volumes[0]; v.Disk != wire.Negotiating || v.Pdsk != wire.Diskless {
		t.Fatalf("%s/%s", v.Disk, v.Pdsk)
	}
	var metas []replica.Event
	early, recorded, acked := false, false, false
	mine := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Meta:
			if !recorded {
				metas = append(metas, replica.MetaDone{ID: a.ID, OK: true})
				return true
			}
		case replica.Disk:
			early = early || !recorded
		case replica.Send:
			acked = acked || a.Cmd == wire.CmdWriteAck
		}
		return false
	}
	h.run(mine, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdState, Body: wire.StateInfo{State: wire.State(0).
		WithRole(wire.Primary).WithPeer(wire.Secondary).WithConn(wire.Connected).WithDisk(wire.Diskless).WithPdsk(wire.UpToDate)}},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096,
			Body: wire.Data{BlockID: 7, Seq: 1, Flags: wire.DPRWSync | wire.DPSendWriteAck}})
	v := h.r.View().Volumes[0]
	if v.Disk != wire.UpToDate || v.UUIDs.Current&^1 == 0x1234 || v.UUIDs.Bitmap&^1 != 0x1234 {
		t.Errorf("the Primary writes here: %s, %+v", v.Disk, v.UUIDs)
	}
	if early {
		t.Error("a write began before the new generation was on record")
	}
	recorded = true
	h.run(mine, metas...)
	if !acked {
		t.Error("the write is not acknowledged")
	}
}

// A disk that is being attached is worth what the comparison says. Outdating it meanwhile does not
// make a new one good.
func TestOutdatedWhileAttaching(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), func(*metadata.Superblock, *metadata.Bitmap) {}))
	code := h.result(replica.Outdate{})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Negotiating || code != 0 {
		t.Fatalf("a new disk is %s, outdate is answered %d", v.Disk, code)
	}
	h.tick(11 * time.Second)
	if v := h.r.View().Volumes[0]; v.Disk != wire.Inconsistent {
		t.Errorf("when the link is lost it is %s", v.Disk)
	}
}

// connect --discard-my-data is for the next comparison. A disk that is attached later may have the
// newer data.
func TestDiscardMyDataIsForOneComparison(t *testing.T) {
	h := newHost(t, true)
	h.command(replica.Disconnect{Force: true})
	o := replica.DefaultNetOptions()
	o.DiscardMyData = true
	h.command(replica.Connect{Options: o})
	var flags uint64
	h.watch = func(a replica.Action) {
		if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdUUIDs {
			flags = s.Body.(wire.UUIDs).Flags
		}
	}
	h.meet(0x1234)
	if flags&wire.UUIDDiscardMyData == 0 {
		t.Error("the peer is not told")
	}
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	h.command(replica.DetachCmd{Force: true})
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if flags&wire.UUIDDiscardMyData != 0 {
		t.Error("the data of a disk that is attached later would be discarded, too")
	}
}

// The generation that applications go on with is a new one, whoever of the two lost a disk before:
// the peer may have begun one of its own from the old.
func TestPrimaryWithItsDiskBackBeginsAGeneration(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.cut()
	f.ev(replica.Command{ID: 5000, Do: backing(t, replica.DefaultDiskOptions(), outdatedBy)})
	if v := f.r.View().Volumes[0]; v.Disk == wire.UpToDate {
		t.Fatalf("the peer may have gone on, and this disk is %s", v.Disk)
	}
	f = primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.cut()
	f.ev(replica.Command{ID: 5000, Do: backing(t, replica.DefaultDiskOptions(), inSync)})
	if v := f.r.View().Volumes[0]; v.Disk != wire.UpToDate || v.UUIDs.Current&^1 == 0x1234 || v.UUIDs.Bitmap&^1 != 0x1234 {
		t.Errorf("%s, %+v", v.Disk, v.UUIDs)
	}
}

// A write that the peer could not carry out only this disk has. That is on record before the
// application hears of it, whatever the peer says of its disk, and when.
func TestRefusedWriteBeginsAGeneration(t *testing.T) {
	f := primary(t, replica.DontCare)
	var sent wire.Data
	var metas []replica.Event
	done, hold := false, true
	mine := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Send:
			if b, ok := a.Body.(wire.Data); ok {
				sent = b
			}
		case replica.Complete:
			done = true
		case replica.Meta:
			if hold && sent.BlockID != 0 {
				metas = append(metas, replica.MetaDone{ID: a.ID, OK: true})
				return true
			}
		}
		return false
	}
	f.run(mine, replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	f.run(mine, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdNegAck, Body: wire.BlockAck{Sector: sent.Sector, BlockID: sent.BlockID, Size: 4096}})
	if v := f.r.View().Volumes[0]; done || v.UUIDs.Bitmap&^1 != 0x1234 {
		t.Errorf("completed: %v, %+v", done, v.UUIDs)
	}
	hold = false
	f.run(mine, metas...)
	if !done {
		t.Error("the write is never completed")
	}
	// When this disk fails the peer's is no substitute.
	f.do(replica.DetachCmd{Force: true})
	if v := f.r.View().Volumes[0]; v.Pdsk != wire.Outdated {
		t.Errorf("the peer lacks a block and is %s", v.Pdsk)
	}
	f.says(wire.Connected, wire.UpToDate)
	if v := f.r.View().Volumes[0]; v.Pdsk != wire.Outdated {
		t.Errorf("by old news it is %s", v.Pdsk)
	}
}

// A Primary whose disk had more than the peer's does not go on with that when it is attached.
func TestPeerThatLacksWritesAttaches(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdOutOfSync, Body: wire.BlockDesc{Sector: 0, Size: 4096}})
	f.do(replica.DetachCmd{Force: true})
	f.says(wire.Connected, wire.Diskless)
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdUUIDs, Body: wire.UUIDs{Current: 0x1234}})
	f.says(wire.Connected, wire.Negotiating)
	if v := f.r.View().Volumes[0]; v.Pdsk == wire.UpToDate {
		t.Errorf("%s, the peer's disk is %s", v.Conn, v.Pdsk)
	}
}

// Marks that this node has alone are synced when the peer attaches a disk of the same generation.
func TestMarksAreSyncedWhenThePeerAttaches(t *testing.T) {
	f := primary(t, replica.ResourceOnly)
	f.do(replica.DetachCmd{Force: true})
	f.cut()
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceOnly
	f.ev(replica.Command{ID: 5000, Do: backing(t, o, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		bm.Set(0, 1)
	})})
	f.up()
	f.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
	f.says(wire.WFReportParams, wire.Diskless)
	f.says(wire.Connected, wire.Diskless)
	if v := f.r.View().Volumes[0]; v.Disk != wire.Consistent || v.Pdsk != wire.Diskless || v.OOS != 1 {
		t.Fatalf("%s %s/%s, %d marked", v.Conn, v.Disk, v.Pdsk, v.OOS)
	}
	f.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	f.says(wire.Connected, wire.Negotiating)
	if v := f.r.View().Volumes[0]; v.Conn == wire.Connected && v.OOS > 0 {
		t.Errorf("%s %s/%s with %d marked blocks", v.Conn, v.Disk, v.Pdsk, v.OOS)
	}
}

// A disk that became worse has that on record before it is left, also if it fails first.
func TestFailingDiskRecordsThatItGotWorse(t *testing.T) {
	o := replica.DefaultDiskOptions()
	o.OnIOError = replica.PassOn
	h := newHostWith(t, true, o)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	good := true
	h.run(func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Disk:
			h.todo = append(h.todo, replica.DiskDone{ID: a.ID}) // nothing works any more
			return true
		case replica.Meta:
			for _, w := range a.Writes {
				if sb, err := metadata.ParseSuperblock(w.Data); err == nil {
					good = sb.Flags.Has(metadata.Consistent)
				}
			}
		}
		return false
	}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096, Body: wire.Data{BlockID: 7, Seq: 1, Flags: wire.DPRWSync | wire.DPSendWriteAck}})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Diskless || good {
		t.Errorf("%s, good on record: %v", v.Disk, good)
	}
}

// A write that failed here (pass_on) is answered when this disk says that it is not good: after a crash it would be the source.
func TestWriteThatOnlyThePeerHasWaitsForTheRecord(t *testing.T) {
	f := primary(t, replica.DontCare)
	o := replica.DefaultDiskOptions()
	o.OnIOError = replica.PassOn
	f.do(replica.DiskOptionsCmd{Options: o})
	var write, block uint64
	var records []replica.Event
	failed, answered := false, false
	held := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Complete:
			answered = a.Err == replica.OK
		case replica.Send:
			if d, ok := a.Body.(wire.Data); ok {
				block = d.BlockID
			}
		case replica.Disk:
			if a.Op == replica.Write {
				write = a.ID
				return true
			}
		case replica.Meta:
			if failed {
				records = append(records, replica.MetaDone{ID: a.ID, OK: true})
			}
			return failed
		}
		return false
	}
	f.run(held, replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	failed = true
	f.run(held, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: wire.BlockAck{BlockID: block, Size: 4096, Seq: 1}}, replica.DiskDone{ID: write})
	if v := f.r.View().Volumes[0]; answered || v.Disk != wire.Inconsistent {
		t.Fatalf("before the record: answered %v, %s", answered, v.Disk)
	}
	failed = false
	if f.run(held, records...); !answered {
		t.Error("not answered after the record")
	}
}

// A Primary that went on with the peer's data does not take its own older disk when the peer's is
// gone, connected or not.
func TestOlderDiskOfAPrimaryIsRefused(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdUUIDs, Body: wire.UUIDs{Current: 0x5678, Bitmap: 0x1234}})
	f.says(wire.Connected, wire.Diskless)
	f.do(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	if v := f.r.View().Volumes[0]; v.Conn != wire.Connected || v.Disk != wire.Diskless {
		t.Errorf("%s %s", v.Conn, v.Disk)
	}
}

// Without an activity log all that a restart knows is that the node was Primary: that is on record
// before the first write to a disk that was attached meanwhile.
func TestFirstWriteWithoutActivityLog(t *testing.T) {
	f := primary(t, replica.DontCare)
	f.do(replica.DetachCmd{Force: true})
	o := replica.DefaultDiskOptions()
	o.ALUpdates = false
	f.do(backing(t, o, outdatedBy))
	led, early := false, false
	var metas []replica.Event
	f.run(func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Meta:
			for _, w := range a.Writes {
				if sb, err := metadata.ParseSuperblock(w.Data); err == nil && sb.Flags.Has(metadata.PrimaryInd) {
					metas = append(metas, replica.MetaDone{ID: a.ID, OK: true})
					return true
				}
			}
		case replica.Disk:
			early = early || a.Op == replica.Write && !led
		}
		return false
	}, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdUUIDs, Body: wire.UUIDs{Current: 0x5678, Bitmap: 0x1234}},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdState, Body: wire.StateInfo{State: wire.State(0).
			WithRole(wire.Secondary).WithPeer(wire.Primary).WithConn(wire.WFBitMapS).WithDisk(wire.UpToDate).WithPdsk(wire.Consistent)}},
		replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	if v := f.r.View().Volumes[0]; v.Conn != wire.WFBitMapT || len(metas) == 0 {
		t.Fatalf("%s %s, %d records", v.Conn, v.Disk, len(metas))
	}
	if early {
		t.Error("the write began before")
	}
}

// The Primary's disk fails while a write is under way, which is acknowledged then by this disk alone:
// not before the new generation is on record here.
func TestWriteUnderWayWaitsForTheGeneration(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.state(wire.Connected, wire.UpToDate, wire.UpToDate)
	var later []replica.Event
	acked, hold := false, true
	mine := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Meta:
			if hold {
				later = append(later, replica.MetaDone{ID: a.ID, OK: true})
				return true
			}
		case replica.Disk:
			if a.Op == replica.Write {
				later = append(later, replica.DiskDone{ID: a.ID, OK: true})
				return true
			}
		case replica.Send:
			acked = acked || a.Cmd == wire.CmdWriteAck
		}
		return false
	}
	h.run(mine, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096, Body: wire.Data{BlockID: 7, Seq: 1, Flags: wire.DPRWSync | wire.DPSendWriteAck}})
	write := later
	later = nil
	h.run(mine, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdState, Body: wire.StateInfo{State: wire.State(0).
		WithRole(wire.Primary).WithPeer(wire.Secondary).WithConn(wire.Connected).WithDisk(wire.Failed).WithPdsk(wire.UpToDate)}})
	h.run(mine, write...)
	if acked || len(later) == 0 {
		t.Errorf("acknowledged: %v, records to come: %d", acked, len(later))
	}
	hold = false
	h.run(mine, later...)
	if !acked {
		t.Error("the write is never acknowledged")
	}
}

// goesOn is what a peer says that has heard that the Primary lost its disk.
func (h *host) goesOn() { h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x9876, Bitmap: 0x1234}) }

// What only the peer has since the own disk failed is not promised before the peer has begun a new
// generation. It may have acknowledged the write before it heard of the failure.
func TestPrimaryWaitsForThePeersGeneration(t *testing.T) {
	write := func(t *testing.T) (f *slow, done func() bool) {
		f = primary(t, replica.DontCare)
		var sent wire.Data
		f.watch = func(a replica.Action) {
			if s, ok := a.(replica.Send); ok && s.Cmd == wire.CmdData {
				sent = s.Body.(wire.Data)
			}
		}
		f.got = unanswered
		f.do(replica.DetachCmd{Force: true})
		f.ev(replica.Request{ID: 99, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
		f.ev(replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdWriteAck, Body: wire.BlockAck{Sector: sent.Sector, BlockID: sent.BlockID, Size: 4096}})
		if f.got != unanswered {
			t.Fatalf("answered with %d at once", f.got)
		}
		return f, func() bool { return f.got == replica.OK }
	}
	t.Run("told", func(t *testing.T) {
		f, done := write(t)
		f.ev(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdUUIDs, Body: wire.UUIDs{Current: 0x9876, Bitmap: 0x1234}})
		if !done() {
			t.Errorf("answered with %d", f.got)
		}
	})
	t.Run("a peer that only answers a ping", func(t *testing.T) {
		f, done := write(t)
		f.wait(replica.DefaultNetOptions().Timeout)
		f.ev(replica.Tick{}, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdPingAck})
		if !done() {
			t.Errorf("answered with %d", f.got)
		}
	})
	t.Run("a peer that is lost", func(t *testing.T) {
		f, done := write(t)
		f.cut()
		if done() {
			t.Error("nobody is sure to have it, and it is promised")
		}
	})
}

// A Primary without a disk writes here, and leaves while the disk is slow to flush what it wrote before.
// The activity log counts until the marks of everything that it covered are on disk, the last ones, too.
func TestLogCountsUntilItsMarksAreWritten(t *testing.T) {
	h := newHost(t, true)
	bits := make([]byte, 1<<20)
	var flushes []replica.Event
	slow, wrote := false, false
	mine := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Disk:
			if a.Op == replica.Flush && slow {
				flushes = append(flushes, replica.DiskDone{ID: a.ID, OK: true})
				return true
			}
		case replica.Meta:
			for _, w := range a.Writes {
				if w.Off > 0 {
					copy(bits[w.Off:], w.Data)
				} else if sb, err := metadata.ParseSuperblock(w.Data); err != nil || wrote && !sb.Flags.Has(metadata.PrimaryInd) && bits[36864]&3 != 3 {
					t.Errorf("nobody knows of a write: %v, %s, marks %b", err, sb.Flags, bits[36864])
				}
			}
		}
		return false
	}
	serve := func(sector uint64) {
		h.run(mine, replica.Up{Dialect: dialect})
		for _, p := range []struct {
			c wire.Command
			b wire.Body
		}{
			{wire.CmdProtocol, wire.Protocol{Protocol: 3}}, {wire.CmdSizes, wire.Sizes{CSize: hostSectors, MaxBioSize: 1 << 20}},
			{wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Primary).WithConn(wire.WFReportParams)}},
			{wire.CmdState, wire.StateInfo{State: wire.State(0).WithRole(wire.Primary).WithPeer(wire.Secondary).WithConn(wire.Connected).WithPdsk(wire.UpToDate)}},
		} {
			h.run(mine, replica.Packet{Sock: wire.DataSocket, Cmd: p.c, Body: p.b})
		}
		h.run(mine, replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdData, Buf: h.buf(), Size: 4096,
			Body: wire.Data{Sector: sector, BlockID: 7, Seq: 1, Flags: wire.DPRWSync | wire.DPSendWriteAck}})
	}
	serve(0)
	slow = true
	h.run(mine, replica.Down{Cause: wire.NetworkFailure})
	if len(flushes) == 0 {
		t.Fatal("nothing is flushed")
	}
	serve(8)
	wrote = true
	h.run(mine, replica.Down{Cause: wire.NetworkFailure})
	slow = false
	h.run(mine, flushes...)
	if v := h.r.View().Volumes[0]; v.OOS != 2 || bits[36864]&3 != 3 {
		t.Errorf("%d blocks are out of sync, marks on disk %b", v.OOS, bits[36864])
	}
}

// The peer wants this node to be outdated while its disk is gone, and goes on alone. The disk is old when it
// is attached again.
func TestOutdatedWithoutADisk(t *testing.T) {
	h := newHost(t, true)
	h.command(replica.DetachCmd{Force: true})
	h.command(replica.Outdate{})
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if v := h.r.View().Volumes[0]; v.Disk != wire.Outdated {
		t.Errorf("attached again, it is %s", v.Disk)
	}
}

// The only good disk refuses a write, and is lost while the write waits to begin anew on a disk that was attached
// meanwhile: the application is answered once.
func TestRefusedWriteIsAnsweredOnce(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('C', dialect)
	h.command(replica.DetachCmd{Force: true})
	var block, meta []uint64
	answers := 0
	hold := func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Send:
			if d, ok := a.Body.(wire.Data); ok {
				block = append(block, d.BlockID)
			}
		case replica.Complete:
			answers++
		case replica.Meta:
			if answers == 0 && len(block) > 0 && h.r.View().Volumes[0].Disk == wire.Inconsistent {
				meta = append(meta, a.ID)
				return true
			}
		}
		return false
	}
	h.run(hold, replica.Request{ID: 1, Op: replica.Write, Sector: 8, Size: 4096, Buf: h.buf()})
	h.run(hold, replica.Command{ID: 300, Do: backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.Flags &^= metadata.Consistent | metadata.WasUpToDate
	})})
	data := func(cmd wire.Command, b wire.Body) {
		h.run(hold, replica.Packet{Sock: wire.DataSocket, Cmd: cmd, Body: b})
	}
	peer := wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Primary)
	data(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
	data(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234})
	data(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.WFBitMapS).WithDisk(wire.UpToDate).WithPdsk(wire.Inconsistent)})
	if len(block) != 1 {
		t.Fatalf("sent %d times", len(block))
	}
	h.run(hold, replica.Packet{Sock: wire.MetaSocket, Cmd: wire.CmdNegAck, Body: wire.BlockAck{Sector: 8, BlockID: block[0], Size: 4096}})
	data(wire.CmdState, wire.StateInfo{State: peer.WithConn(wire.Connected).WithDisk(wire.Failed).WithPdsk(wire.Inconsistent)})
	for i := 0; i < len(meta); i++ {
		h.run(hold, replica.MetaDone{ID: meta[i], OK: true})
	}
	if answers != 1 {
		t.Errorf("%d answers", answers)
	}
}

// A node is outdated without its disk, whose next attach fails. The disk gets the word if it takes a last write, and the
// node keeps it for the attach after that.
func TestOutdateOutlivesAnAttachThatFails(t *testing.T) {
	h := newHost(t, true)
	h.command(replica.DetachCmd{})
	h.command(replica.Outdate{})
	good := true
	h.run(func(a replica.Action) bool {
		switch a := a.(type) {
		case replica.Disk:
			h.todo = append(h.todo, replica.DiskDone{ID: a.ID})
			return true
		case replica.Meta:
			sb, err := metadata.ParseSuperblock(a.Writes[0].Data)
			good = err != nil || sb.Flags.Has(metadata.WasUpToDate)
		}
		return false
	}, replica.Command{ID: 5000, Do: backing(t, replica.DefaultDiskOptions(), func(s *metadata.Superblock, bm *metadata.Bitmap) {
		inSync(s, bm)
		s.Flags |= metadata.PrimaryInd // its data is flushed before that goes
	})})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Diskless || good {
		t.Errorf("the flush fails: %s, good on record: %v", v.Disk, good)
	}
	h.command(backing(t, replica.DefaultDiskOptions(), inSync))
	if v := h.r.View().Volumes[0]; v.Disk != wire.Outdated {
		t.Errorf("attached again it is %s", v.Disk)
	}
}

// With protocol A a write is answered, and both disks fail before the peer has it. The peer's comes back with a new generation,
// and does not replace the only one that has the write.
func TestNewerPeerThatLacksAWriteIsRefused(t *testing.T) {
	h := newHost(t, true)
	h.primaryBy('A', dialect)
	h.step(replica.Request{ID: 999, Op: replica.Write, Size: 4096, Buf: 1<<40 + 1})
	h.command(replica.DetachCmd{Force: true})
	peer := wire.State(0).WithRole(wire.Secondary).WithPeer(wire.Primary).WithConn(wire.Connected)
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithDisk(wire.Diskless).WithPdsk(wire.Diskless)})
	h.command(backing(t, replica.DefaultDiskOptions(), outdatedBy))
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithDisk(wire.Diskless).WithPdsk(wire.Consistent)})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Outdated {
		t.Fatalf("attached again it is %s", v.Disk)
	}
	h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x5678, Bitmap: 0x1234})
	h.hear(wire.CmdState, wire.StateInfo{State: peer.WithDisk(wire.Negotiating).WithPdsk(wire.Consistent)})
	if v := h.r.View().Volumes[0]; v.Conn >= wire.Connected {
		t.Errorf("%s %s/%s", v.Conn, v.Disk, v.Pdsk)
	}
}
