package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

const promoteBesidePeer = `recv P_UUIDS; recv P_STATE WFReportParams Secondary UpToDate
	recv P_STATE Connected Secondary/Secondary UpToDate/UpToDate; promote`

// announcements returns what a node with that cost sends in a handshake.
func announcements(t *testing.T, c replica.DiscardCost, peer wire.Dialect) (cost wire.DelayProbe, limits wire.QueueLimits) {
	t.Helper()
	s := startWithDisk(t, unmappingDisk, peer, wire.QueueLimits{})
	s.step(c)
	s.step(replica.Down{Cause: wire.BrokenPipe})
	s.run("wait 20s; forget")
	first := len(s.history)
	s.run("handshake")
	for _, r := range s.history[first:] {
		sent, _ := r.action.(replica.Send)
		switch b := sent.Body.(type) {
		case wire.DelayProbe:
			cost = b
		case wire.Sizes:
			return cost, b.Limits
		}
	}
	t.Fatal("no P_SIZES was sent")
	return cost, limits
}

func (s *script) refuses(q replica.Request) bool {
	first := len(s.history)
	s.postRequest("request", q)
	s.settle()
	return outcomeOf(s.history[first:]) == discardOutcome{err: replica.ENOTSUP}
}

func TestDiscardsNeedRoomInBothStores(t *testing.T) {
	full := replica.DiscardCost{Store: true, Snapshots: true, RoomMiB: 1, PieceMiB: 2}
	roomy, empty := full, full
	roomy.RoomMiB, empty.Snapshots = 2, false
	for name, c := range map[string]struct {
		own, peer replica.DiscardCost
		refused   bool
	}{
		"room":         {roomy, roomy, false},
		"no snapshots": {empty, empty, false},
		"own store":    {own: full, refused: true},
		"peer's store": {peer: full, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			cost, _ := announcements(t, c.peer, drbddPeer)
			s := startWithDisk(t, unmappingDisk, drbddPeer, wire.QueueLimits{Discard: 1, DiscardZeroes: 1})
			s.run(promoteBesidePeer)
			s.step(c.own)
			s.step(packet(wire.CmdDelayProbe, cost))
			for i, q := range []replica.Request{{Op: replica.Discard}, {Op: replica.Zero, Unmap: true, Hole: true}} {
				if q.Sector, q.Size = uint64(i)*4096, 2<<20; s.refuses(q) != c.refused {
					t.Errorf("%+v: want refused %v", q, c.refused)
				}
			}
			if s.refuses(replica.Request{Op: replica.Zero, Unmap: true, Sector: 8192, Size: 2 << 20}) {
				t.Error("write-zeroes was refused")
			}
			if got := s.volume().DiscardPiece; got != 2<<20 {
				t.Errorf("a piece has %d bytes, want 2 MiB", got)
			}
		})
	}
}

func TestDiscardsWithoutThePeerUseUpItsRoom(t *testing.T) {
	cost, _ := announcements(t, replica.DiscardCost{Store: true, RoomMiB: 2}, drbddPeer)
	s := startWithDisk(t, unmappingDisk, drbddPeer, wire.QueueLimits{Discard: 1, DiscardZeroes: 1})
	s.run(promoteBesidePeer)
	s.step(packet(wire.CmdDelayProbe, cost))
	s.step(replica.Down{Cause: wire.BrokenPipe})
	q := replica.Request{Op: replica.Discard, Size: 1 << 20}
	for i, want := range []bool{false, false, true} {
		if s.refuses(q) != want {
			t.Errorf("discard %d: want refused %v", i, want)
		}
	}
	s.run("wait 20s; forget; handshake")
	if s.refuses(q) {
		t.Error("a discard is refused although the peer has come back without a store")
	}
}

func TestStoreDoesNotHideDiscards(t *testing.T) {
	store := replica.DiscardCost{Store: true}
	if _, limits := announcements(t, store, drbddPeer); limits.Discard != 1 || limits.DiscardZeroes != 1 {
		t.Errorf("drbdd gets %+v", limits)
	}
	if cost, limits := announcements(t, store, kernelPeer); cost != (wire.DelayProbe{}) || limits.Discard != 1 {
		t.Errorf("a kernel gets %v and %+v", cost, limits)
	}
}

func TestRefusalIsLoggedOnceAmongAcceptedDiscards(t *testing.T) {
	s := startWithDisk(t, unmappingDisk, drbddPeer, wire.QueueLimits{Discard: 1, DiscardZeroes: 1})
	s.run(promoteBesidePeer + "; forget")
	s.step(replica.DiscardCost{Store: true, Snapshots: true, RoomMiB: 1})
	for i, size := range []uint32{2 << 20, 4096, 2 << 20} {
		s.refuses(replica.Request{Op: replica.Discard, Sector: uint64(i) * 4096, Size: size})
	}
	lines := 0
	for _, r := range s.history {
		if _, ok := r.action.(replica.Log); ok {
			lines++
		}
	}
	if lines != 1 {
		t.Errorf("%d lines were logged, want 1", lines)
	}
}

func TestStoreDoublesTheResyncWindow(t *testing.T) {
	window := func(peer wire.Dialect) (bytes uint32) {
		s := startWithDisk(t, unmappingDisk, peer, wire.QueueLimits{})
		s.step(replica.DiscardCost{Store: true})
		s.run(`recv P_UUIDS current=0x1239 bitmap=0x1234; recv P_STATE WFConnection Primary UpToDate
			recv P_BITMAP marked=0-4095; recv P_SYNC_UUID 0x1236; wait 9s`)
		for _, r := range s.history {
			if sent, _ := r.action.(replica.Send); sent.Cmd == wire.CmdRSThinReq {
				bytes += sent.Body.(wire.BlockReq).Size
			}
		}
		return bytes
	}
	if kernel, drbdd := window(kernelPeer), window(drbddPeer); kernel > 4<<20 || drbdd < 7<<20 {
		t.Errorf("%d bytes are requested from a kernel and %d from drbdd, want 4 and 8 MiB", kernel, drbdd)
	}
}
