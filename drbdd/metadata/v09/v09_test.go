package v09

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

func layout(t testing.TB) metadata.Layout {
	l, err := metadata.NewLayout(metadata.Internal, 64<<20, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// TestThereAndBack: whatever the flags of v08 say to who attaches the disk, they say after the way through v09.
func TestThereAndBack(t *testing.T) {
	l := layout(t)
	for flags := range metadata.Flags(1 << 9) {
		s := l.Create(metadata.CreateOptions{PeerMaxBioSize: 4096, DeviceUUID: 9})
		s.Flags, s.LaSizeSect, s.ALExtents = flags|metadata.ALClean, 1000, 1237
		s.UUIDs = metadata.UUIDs{Current: 1, Bitmap: 2, History0: 3, History1: 4}
		nine := FromV08(&s, l, 1)
		back, err := nine.ToV08(l)
		if err != nil {
			t.Fatal(err)
		}
		want, got := s, back
		want.Flags, got.Flags = 0, 0
		if got != want {
			t.Fatalf("%v:\ngot  %s\nwant %s", flags, got.String(), want.String())
		}
		connected := metadata.ConnectedInd
		if back.Find(false, false) != s.Find(false, false) || back.Flags&connected != s.Flags&connected || back.NeedApplyAL() {
			t.Errorf("%v became %v, with %+v instead of %+v", s.Flags, back.Flags, back.Find(false, false), s.Find(false, false))
		}
	}
}

// TestFromNine: what the flags of DRBD 9 mean to drbdd.
func TestFromNine(t *testing.T) {
	l := layout(t)
	const good = Consistent | WasUpToDate
	for _, c := range []struct {
		what  string
		flags Flags
		peer  PeerFlags
		want  metadata.Flags
	}{
		{"down, with its peer", good | HaveQuorum, PeerDeviceSeen | PeerExists | PeerFencing, metadata.Consistent | metadata.WasUpToDate},
		{"a Secondary that crashed with the peer Primary", good | PrimaryInd, PeerConnected, metadata.Consistent | metadata.WasUpToDate | metadata.ConnectedInd},
		{"a Primary that crashed alone", good | PrimaryInd | CrashedPrimary, PeerOutdated,
			metadata.Consistent | metadata.WasUpToDate | metadata.PrimaryInd | metadata.CrashedPrimary | metadata.PeerOutdated},
		{"a Primary that crashed without a log", good | PrimaryInd | CrashedPrimary | ALDisabled, 0,
			metadata.Consistent | metadata.WasUpToDate | metadata.PrimaryInd | metadata.CrashedPrimary | metadata.FullSync},
		{"down, without a log", good | ALDisabled, 0, metadata.Consistent | metadata.WasUpToDate},
		{"a Primary that crashed, was there again, and went down", good | CrashedPrimary, 0, metadata.Consistent | metadata.WasUpToDate | metadata.CrashedPrimary},
		{"outdated", Consistent, 0, metadata.Consistent},
		{"in the middle of a sync", 0, PeerFullSync, metadata.FullSync},
	} {
		s := Create(l, Single, 0)
		s.Flags, s.Peers[0] = c.flags, Peer{Flags: c.peer, Slot: 0}
		got, err := s.ToV08(l)
		if want := c.want | metadata.ALClean; err != nil || got.Flags != want {
			t.Errorf("%s: %v, want %v (%v)", c.what, got.Flags, want, err)
		}
	}
}

// TestPeer: whose bitmap it is.
func TestPeer(t *testing.T) {
	s := Create(layout(t), Shape{Peers: 3, BytesPerBit: 4096}, 0)
	check := func(what string, id, slot int) {
		t.Helper()
		if i, n, err := s.Peer(); err != nil || i != id || n != slot {
			t.Errorf("%s: node-id %d, slot %d, %v; want %d, %d", what, i, n, err, id, slot)
		}
	}
	check("new", 31, 0)
	s.NodeID = 31
	check("not this node", 30, 0)
	s.Peers[1].BitmapUUID, s.Peers[2].BitmapUUID = 5, 6
	check("what it is relative to", 2, 0)
	s.Peers[7].Slot = 2
	check("one peer", 7, 2)
	s.Peers[8].Slot = 1
	if _, _, err := s.Peer(); !errors.As(err, new(*PeersError)) {
		t.Errorf("two peers: %v", err)
	}
}

// FuzzSuperblock: what is read is written again, stays within the device, and can be said in v08 or not.
func FuzzSuperblock(f *testing.F) {
	const usedOfDisk = historyAt + 8*Nodes
	l := layout(f)
	for _, shape := range []Shape{Single, {Peers: 31, BytesPerBit: 1 << 20}} {
		s := Create(l, shape, 4096)
		f.Add(s.Append(nil)[:usedOfDisk], int64(64<<20))
		s.Peers[3] = Peer{BitmapUUID: 5, Flags: PeerExists, Slot: 0}
		s.LaSizeSect = 1000
		f.Add(s.Append(nil)[:usedOfDisk], int64(8<<20))
	}
	f.Fuzz(func(t *testing.T, head []byte, size int64) {
		b := make([]byte, metadata.SuperSize)
		copy(b, head)
		s, err := Parse(b)
		if err != nil {
			return
		}
		again, err := Parse(s.Append(nil))
		if err != nil || again != s {
			t.Fatalf("does not encode to the same: %v", err)
		}
		_ = s.ShowGI(3)
		s.LaSizeSect = min(s.LaSizeSect, 1<<20)
		zeros := func(int) io.Reader { return bytes.NewReader(make([]byte, 1<<20)) }
		if err := s.WriteDump(io.Discard, metadata.DumpHeader{}, l, zeros); err != nil {
			t.Fatal(err)
		}
		at, err := s.Shape.Layout(metadata.Internal, size, s.Ring())
		if err != nil {
			return
		}
		if at.BM < 0 || at.BM+at.BMSize > at.AL || at.Super+metadata.SuperSize > size {
			t.Fatalf("a layout outside the device: %+v", at)
		}
		if n := s.Shape.UsableSectors(at, metadata.MaxSectors); s.Shape.Bytes(n) > at.BMSize {
			t.Fatalf("no room for the bits of %d sectors in %d bytes", n, at.BMSize)
		}
		if eight, err := s.ToV08(l); err == nil && eight.UUIDs.Current != s.CurrentUUID {
			t.Fatal("another generation")
		}
	})
}
