package mdio_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/metadata/v09"
)

// nineDisk is a disk of DRBD 9 in preparation.
type nineDisk struct {
	index metadata.Index
	size  int64
	ring  metadata.Ring
	shape v09.Shape
	slot  int // of the peer, which has node-id 3; this node has 1
}

func (x nineDisk) String() string {
	return fmt.Sprintf("%v of %d bytes, log %v, bitmap %v, slot %d", x.index, x.size, x.ring, x.shape, x.slot)
}

const agreed = 40000 // sectors, 5000 bits of v08: two activity-log extents and a part of the third ...

// make puts the metadata on a device: bits 40, 41 and 4999 of 4 KiB are set for the peer, others for other slots,
// and a Primary was writing to extent 2 when it crashed.
func (x nineDisk) make(t *testing.T) *memDev {
	t.Helper()
	d := newDev(t, x.size)
	l, err := x.shape.Layout(x.index, x.size, x.ring)
	if err != nil {
		t.Fatal(err)
	}
	n := mdio.NewNine(d, l)
	if err := n.InitLog(); err != nil {
		t.Fatal(err)
	}
	log, err := metadata.NewLog(x.ring, 257)
	if err != nil {
		t.Fatal(err)
	}
	block, at := log.Next(nil, []metadata.SlotUpdate{{Slot: 0, Extent: 2}})
	d.load(block, l.AL+at)
	bit := func(slot int, n uint64) {
		disk := n/32*32*uint64(x.shape.Peers) + uint64(slot)*32 + n%32
		b := d.bytes(l.BM+int64(disk/8), 1)
		d.load([]byte{b[0] | 1<<(disk%8)}, l.BM+int64(disk/8))
	}
	wide := uint64(x.shape.BytesPerBit / 4096)
	for _, n := range []uint64{40, 41, 4999} {
		bit(x.slot, n/wide)
	}
	for other := range int(x.shape.Peers) {
		if other != x.slot {
			bit(other, 1000/wide)
		}
	}
	sb := v09.Create(l, x.shape, 4096)
	sb.LaSizeSect, sb.CurrentUUID, sb.DeviceUUID, sb.NodeID = agreed, 0xa1, 0x77, 1
	sb.Flags = v09.Consistent | v09.WasUpToDate | v09.PrimaryInd | v09.CrashedPrimary | v09.HaveQuorum
	sb.Peers[3] = v09.Peer{BitmapUUID: 0xb0, Flags: v09.PeerOutdated | v09.PeerExists, Slot: int32(x.slot)}
	sb.History[0], sb.History[1] = 0xc0, 0xd0
	if err := n.WriteSuper(sb); err != nil {
		t.Fatal(err)
	}
	return d
}

// wantBits is what must be set afterwards: the peer's bits, with their neighbours where one bit stood for more,
// and those of extent 2.
func (x nineDisk) wantBits() (want []uint64) {
	wide := uint64(x.shape.BytesPerBit / 4096)
	for n := range uint64(5000) {
		switch {
		case n/wide == 40/wide, n/wide == 41/wide, n/wide == 4999/wide, n/metadata.ExtentBits == 2:
			want = append(want, n)
		}
	}
	return want
}

func toV08(d *memDev, x metadata.Index) (*mdio.Store, error) {
	n, _, err := mdio.OpenNine(d, x, d.size)
	if err != nil {
		return nil, err
	}
	s, err := n.AsV08(d.size)
	if err != nil {
		return nil, err
	}
	if _, err := n.ApplyAL(); err != nil {
		return nil, err
	}
	return s, n.Become(s)
}

var nineDisks = []nineDisk{
	{metadata.Internal, 64 << 20, metadata.DefaultRing, v09.Single, 0},
	{metadata.Internal, 64 << 20, metadata.DefaultRing, v09.Shape{Peers: 7, BytesPerBit: 4096}, 4},
	{metadata.Internal, 1 << 30, metadata.Ring{Stripes: 4, Stripe4k: 16}, v09.Shape{Peers: 3, BytesPerBit: 4096}, 2},
	{metadata.Internal, 1 << 30, metadata.DefaultRing, v09.Shape{Peers: 1, BytesPerBit: 1 << 16}, 0},
	{metadata.Internal, 1 << 30, metadata.DefaultRing, v09.Shape{Peers: 31, BytesPerBit: 1 << 20}, 30},
	{metadata.FlexExternal, 8 << 20, metadata.DefaultRing, v09.Shape{Peers: 31, BytesPerBit: 1 << 18}, 0},
	{1, 256 << 20, metadata.DefaultRing, v09.Shape{Peers: 2, BytesPerBit: 4096}, 1},
}

// TestConvert: a disk of DRBD 9 becomes one of drbdd and goes back, also if the power fails after any write.
func TestConvert(t *testing.T) {
	for _, x := range nineDisks {
		before := x.make(t)
		done := false
		for limit := 1; !done; limit++ {
			d := before.clone()
			d.limit = limit
			_, err := toV08(d, x.index)
			if done = err == nil; !done && !errors.Is(err, errPower) {
				t.Fatalf("%v: %v", x, err)
			}
			d = d.clone()
			s, _, err := mdio.Open(d, x.index, d.size)
			if errors.Is(err, metadata.ErrV09) {
				s, err = toV08(d, x.index)
			}
			if err != nil {
				t.Fatalf("%v: after %d writes: %v", x, limit, err)
			}
			if !done && s.Super.Find(false, false).SetAllBits {
				continue // the bitmap does not count
			}
			x.check(t, fmt.Sprintf("%v: after %d writes", x, limit), s)
		}
	}
}

func (x nineDisk) check(t *testing.T, what string, s *mdio.Store) {
	t.Helper()
	const gi = "00000000000000A1:00000000000000B0:00000000000000C0:00000000000000D0:1:1:1:0:0:1:1"
	if got := s.Super.GI(); got != gi || s.Super.NeedApplyAL() || s.Super.LaSizeSect != agreed || s.Super.DeviceUUID != 0x77 || s.Super.LaPeerMaxBioSize != 4096 {
		t.Errorf("%s: %s", what, s.Super.String())
	}
	bm, err := s.ReadBitmap(s.Super.LaSizeSect)
	if err != nil {
		t.Fatal(err)
	}
	want := x.wantBits()
	if bm.Count() != uint64(len(want)) {
		t.Errorf("%s: %d bits are set, want %d", what, bm.Count(), len(want))
	}
	for _, n := range want {
		if !bm.Test(n) {
			t.Fatalf("%s: bit %d is lost", what, n)
		}
	}
	if all, err := s.ReadBitmap(s.Layout.UsableSectors(s.Super.LaSizeSect * 4)); err != nil || all.Count() != bm.Count() {
		t.Errorf("%s: behind the agreed size something is set: %v", what, err)
	}
	n := s.AsNine(3)
	if err := n.WriteSuper(n.Super); err != nil {
		t.Fatal(err)
	}
	back, _, err := mdio.OpenNine(s.Dev, x.index, x.size)
	if err != nil {
		t.Fatalf("%s: and back: %v", what, err)
	}
	if got, want := back.Super.GI(3), gi[:68]+"1:1:1:1:1:0:0:0:1:1:0:1"; got != want {
		t.Errorf("%s: and back: %s\nwant %s", what, got, want)
	}
	if id, slot, err := back.Super.Peer(); id != 3 || slot != 0 || err != nil {
		t.Errorf("%s: and back: peer %d, slot %d, %v", what, id, slot, err)
	}
	if again, err := toV08(s.Dev.(*memDev), x.index); err != nil || again.Super != s.Super {
		t.Errorf("%s: to and fro: %v\n%s\n%s", what, err, again.Super.String(), s.Super.String())
	}
}

// TestConvertRefused: what v08 cannot say is told before anything is written.
func TestConvertRefused(t *testing.T) {
	single := nineDisks[0]
	for _, c := range []struct {
		disk   nineDisk
		change func(*v09.Superblock)
		says   string
	}{
		{nineDisks[1], func(s *v09.Superblock) { s.Peers[5].Slot = 0 }, "it has bitmaps for 2 peers (node-ids 3, 5)"},
		{single, func(s *v09.Superblock) { s.Flags |= 1 << 20 }, "an unknown flag (0x100000)"},
		{single, func(s *v09.Superblock) { s.Peers[3].Flags |= 1 << 7 }, "an unknown flag (0x80)"},
		{nineDisk{metadata.Internal, 1 << 30, metadata.DefaultRing, v09.Shape{Peers: 1, BytesPerBit: 1 << 20}, 0},
			func(s *v09.Superblock) { s.LaSizeSect = 1<<21 - 80 }, "one bit per 1048576 bytes"},
	} {
		d := c.disk.make(t)
		n, _, err := mdio.OpenNine(d, c.disk.index, d.size)
		if err != nil {
			t.Fatal(err)
		}
		sb := n.Super
		c.change(&sb)
		if err := n.WriteSuper(sb); err != nil {
			t.Fatal(err)
		}
		d.writes = 0
		if _, err := toV08(d, c.disk.index); err == nil || !strings.Contains(err.Error(), c.says) || d.writes != 0 {
			t.Errorf("%q: %v, %d writes", c.says, err, d.writes)
		}
	}
}

// TestLocateNine: where DRBD 9 had the disk since, older metadata is not brought back.
func TestLocateNine(t *testing.T) {
	d := nineDisks[0].make(t)
	const was = 32 << 20
	l, err := metadata.NewLayout(metadata.Internal, was, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := mdiotest.Create(d, l, was, metadata.CreateOptions{DeviceUUID: 7}); err != nil {
		t.Fatal(err)
	}
	if f, err := mdio.Locate(d, d.size, metadata.LastKnown{Bytes: was, DeviceUUID: 7}); err != nil || f.Store != nil {
		t.Errorf("found %+v, %v", f, err)
	}
}
