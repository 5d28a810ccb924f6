package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// The disk of a second volume, whose peer was outdated long ago, is attached while the
// Primary waits for the peer to be fenced: for the first volume it was not yet.
func TestAttachDoesNotFenceOtherVolumes(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.cut()
	f.do(replica.NewMinor{Vol: 1, Minor: 1})
	o := replica.DefaultDiskOptions()
	o.Fencing = replica.ResourceAndStonith
	second := backing(t, o, func(s *metadata.Superblock, bm *metadata.Bitmap) {
		s.UUIDs.Current, s.LaSizeSect = 0x5678, hostSectors
		s.Flags |= metadata.Consistent | metadata.WasUpToDate | metadata.PeerOutdated
	})
	second.Vol = 1
	f.do(second)
	if v := f.r.View().Volumes[1]; v.Disk != wire.UpToDate || v.Pdsk != wire.Outdated {
		t.Fatalf("volume 1 is %s/%s", v.Disk, v.Pdsk)
	}
	if got := f.writes(); got != unanswered || !f.r.View().SuspFen {
		t.Fatalf("a write to volume 0 ended with %d", got)
	}
	f.ends(4)
	f.wait(time.Second)
	if f.got != replica.OK || f.r.View().SuspFen {
		t.Errorf("after the peer was fenced it ended with %d", f.got)
	}
}

// The peer was away while I/O was suspended by command. Nothing was written meanwhile, and both disks are in
// sync still: a new generation here would be one too many when this disk is lost next.
func TestPeerWasAwayWhileSuspended(t *testing.T) {
	for _, returns := range []bool{true, false} {
		h := newHost(t, true)
		h.primaryBy('C', dialect)
		h.command(replica.SuspendIO{On: true})
		h.step(replica.Down{Cause: wire.NetworkFailure})
		if returns {
			h.meet(0x1234)
			h.hear(wire.CmdState, secondary(wire.WFReportParams))
			h.hear(wire.CmdState, secondary(wire.Connected))
		}
		h.command(replica.SuspendIO{})
		if u := h.r.View().Volumes[0].UUIDs; (u.Bitmap == 0) != returns {
			t.Errorf("the peer returned: %v; the identifiers are %+v", returns, u)
		}
	}
}

// A disk of which nobody knows whether it is the newest meets a Primary that has marked blocks and waits with its
// I/O. Before the resync begins that one is lost: this disk may lack what was acknowledged there.
func TestMeetsASuspendedPrimary(t *testing.T) {
	for _, c := range []struct {
		marks   uint64
		frozen  bool
		becomes wire.DiskState
	}{{5, true, wire.Consistent}, {0, true, wire.UpToDate}, {5, false, wire.UpToDate}} {
		o := replica.DefaultDiskOptions()
		o.Fencing = replica.ResourceAndStonith
		h := newHostWith(t, true, o)
		h.meet(0)
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, DirtyBits: c.marks})
		s := wire.State(0).WithRole(wire.Primary).WithConn(wire.WFReportParams).WithDisk(wire.UpToDate).WithPdsk(wire.DUnknown)
		h.hear(wire.CmdState, wire.StateInfo{State: s.With(wire.SuspFen, c.frozen)})
		if v := h.r.View().Volumes[0]; v.Conn != wire.Connected || v.Disk != wire.UpToDate {
			t.Fatalf("%+v: it is %s, %s", c, v.Conn, v.Disk)
		}
		h.step(replica.Down{Cause: wire.NetworkFailure})
		if v := h.r.View().Volumes[0]; v.Disk != c.becomes {
			t.Errorf("%+v: alone it is %s", c, v.Disk)
		}
	}
}

// The peer returns from a crash while this Primary waits for its fencing. It gets what it may have lost, and
// I/O goes on; it cannot become better than Consistent by itself.
func TestConsistentPeerReturnsWhileFrozen(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.ev(replica.Request{ID: 998, Op: replica.Write, Size: 4096, Buf: 1<<40 + 2}) // not answered by the peer
	f.cut()
	f.ends(20)
	f.shakes()
	f.says(wire.WFReportParams, wire.Consistent)
	if v := f.r.View().Volumes[0]; v.Conn != wire.WFBitMapS || v.UUIDs.Bitmap == 0 {
		t.Errorf("it is %s, %s/%s, with the identifiers %+v", v.Conn, v.Disk, v.Pdsk, v.UUIDs)
	}
}

// A Primary was demoted while it waited for its peer, which crashed: what it has marked may be missing there. It syncs
// that, whoever breaks ties; if both have marks that one does.
func TestMarksOfTwoSecondaries(t *testing.T) {
	for _, c := range []struct {
		resolve bool
		marks   uint64
		want    wire.ConnState
	}{{false, 0, wire.WFBitMapS}, {true, 0, wire.WFBitMapS}, {false, 3, wire.Connected}, {true, 3, wire.WFBitMapS}} {
		h := newHostOn(t, replica.DefaultDiskOptions(), 0, func(s *metadata.Superblock, bm *metadata.Bitmap) {
			inSync(s, bm)
			bm.Set(5, 1)
		})
		h.step(replica.Up{Dialect: dialect, Resolve: c.resolve})
		h.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		h.hear(wire.CmdSizes, wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20})
		h.hear(wire.CmdUUIDs, wire.UUIDs{Current: 0x1234, DirtyBits: c.marks})
		h.hear(wire.CmdState, secondary(wire.WFReportParams))
		if v := h.r.View().Volumes[0]; v.Conn != c.want {
			t.Errorf("%+v: it is %s", c, v.Conn)
		}
	}
}

// A peer that crashed as Primary returns to a frozen one, whose writes go on before the resync begins. Without a new
// generation the peer would be the source when they meet next as Secondaries.
func TestCrashedPrimaryReturnsWhileFrozen(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.cut()
	f.ends(20)
	f.ev(replica.Up{Dialect: wire.Dialect{Version: 101, Features: wire.AllFeatures}},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdProtocol, Body: wire.Protocol{Protocol: 3}},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdSizes, Body: wire.Sizes{DSize: hostSectors, CSize: hostSectors, MaxBioSize: 1 << 20}},
		replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdUUIDs, Body: wire.UUIDs{Current: 0x1234, Flags: wire.UUIDCrashedPrimary}})
	f.says(wire.WFReportParams, wire.Outdated)
	if v := f.r.View().Volumes[0]; v.Conn != wire.WFBitMapS || f.r.View().SuspFen || v.UUIDs.Bitmap == 0 {
		t.Errorf("it is %s, frozen %v, with the identifiers %+v", v.Conn, f.r.View().SuspFen, v.UUIDs)
	}
}
