package replica_test

import (
	"io"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/replica"
)

// internalDisk is a backing device with internal metadata, and the record of its last known size.
type internalDisk struct {
	memory
	record metadata.LastKnown
}

const (
	mib   = 1 << 20
	small = 4 * mib
)

func (d *internalDisk) ReadAt(p []byte, off int64) (int, error) {
	if off+int64(len(p)) > int64(len(d.memory)) {
		return 0, io.ErrUnexpectedEOF
	}
	return d.memory.ReadAt(p, off)
}

// resize makes the disk larger, or smaller.
func (d *internalDisk) resize(size int) {
	m := make(memory, size)
	copy(m, d.memory)
	d.memory = m
}

// store carries out a write of metadata, or of the last known size.
func (d *internalDisk) store(t *testing.T, a replica.Action) {
	switch a := a.(type) {
	case replica.Meta:
		for _, w := range a.Writes {
			if w.Off+int64(len(w.Data)) > int64(len(d.memory)) {
				t.Fatalf("a write of metadata at %d+%d, the disk has %d bytes", w.Off, len(w.Data), len(d.memory))
			}
			copy(d.memory[w.Off:], w.Data)
		}
	case replica.Remember:
		d.record.Bytes, d.record.Also = int64(a.Sectors)*512, int64(a.Also)*512
	}
}

// attached is a node alone with a disk in use, some blocks of which are out of sync.
func (d *internalDisk) attached(t *testing.T) (*script, metadata.UUIDs) {
	l, err := metadata.NewLayout(metadata.Internal, int64(len(d.memory)), metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	s, err := mdiotest.Create(d, l, int64(len(d.memory)), metadata.CreateOptions{DeviceUUID: 7})
	if err != nil {
		t.Fatal(err)
	}
	usable := l.UsableSectors(uint64(len(d.memory)) / 512)
	s.Super.UUIDs = metadata.UUIDs{Current: 0x20, Bitmap: 0x10}
	s.Super.Flags |= metadata.Consistent | metadata.WasUpToDate
	s.Super.LaSizeSect = usable
	bm, err := s.ReadBitmap(usable)
	if err != nil {
		t.Fatal(err)
	}
	bm.Set(5, 3)
	if _, err := s.WriteBitmap(bm); err != nil {
		t.Fatal(err)
	}
	if err := s.WriteSuper(s.Super); err != nil {
		t.Fatal(err)
	}
	d.record = metadata.LastKnown{Bytes: int64(len(d.memory)), DeviceUUID: 7, Kept: true}
	h := newScript(t)
	h.replaceHost(replica.Config{Name: "r0"})
	h.onFinish = func(a replica.Action) { d.store(t, a) }
	h.run("new-minor")
	h.postCommand("attach", replica.Attach{Options: replica.DefaultDiskOptions(), Super: s.Super, Layout: s.Layout, Bitmap: bm,
		Backing: uint64(len(d.memory)) / 512, Usable: usable, MaxBioSize: mib, Name: "disk"})
	h.settle()
	h.run("expect disk=UpToDate oos=3")
	return h, s.Super.UUIDs
}

// TestResizePowerCut: the power fails after each of the writes of a resize, and the disk may grow once
// more before the next start. Its metadata is found, and knows what is out of sync.
func TestResizePowerCut(t *testing.T) {
	hashCores(t)
	for _, to := range []int{small + 4096, small + 40960, small + 65536, 2 * small, small - mib} {
		for _, later := range []int{0, mib} {
			ended := false
			for n := 0; !ended; n++ {
				d := &internalDisk{memory: make(memory, small)}
				h, uuids := d.attached(t)
				d.resize(to)
				l, err := metadata.NewLayout(metadata.Internal, int64(to), metadata.DefaultRing)
				if err != nil {
					t.Fatal(err)
				}
				c := replica.Resize{Backing: uint64(to) / 512, Usable: l.UsableSectors(uint64(to) / 512), Layout: l}
				if to < small {
					c.Size = 2048
				}
				h.run("hold meta|remember")
				h.postCommand("resize", c)
				h.settle()
				for i := 0; i < n && len(h.held) > 0; i++ {
					h.run("finish meta|remember")
				}
				ended = h.facts()["resize"] == "Success"
				d.resize(to + later)
				f, err := mdio.Locate(d, int64(to+later), d.record)
				if err != nil || f.Store == nil {
					if to < small && n < 2 {
						continue // it was cut off with the disk, and not written anew yet
					}
					t.Fatalf("%d to %d bytes, then %d more, power off after %d writes: nothing is found, record %+v: %v", small, to, later, n, d.record, err)
				}
				bm, err := f.Store.ReadBitmap(f.Store.Super.LaSizeSect)
				if err != nil {
					t.Fatal(err)
				}
				if u := f.Store.Super.UUIDs; u.Current&^1 != uuids.Current || u.Bitmap != uuids.Bitmap ||
					!f.Store.Super.Flags.Has(metadata.FullSync) && (!bm.Test(5) || !bm.Test(7)) {
					t.Errorf("%d to %d bytes, power off after %d writes: %s, %d blocks out of sync", small, to, n, f.Store.Super.String(), bm.Count())
				}
				if _, err := f.Store.ApplyAL(); err != nil {
					t.Errorf("%d to %d bytes, power off after %d writes: %v", small, to, n, err)
				}
				if n > 60 {
					t.Fatal("never ends")
				}
				if !ended || later != 0 {
					continue
				}
				if s, _, err := mdio.Open(d, metadata.Internal, small); err == nil && f.Size != small && s.Layout.Super != f.Store.Layout.Super {
					t.Errorf("%d to %d bytes: the old super block is left", small, to)
				}
				if d.record.Bytes != int64(to) || d.record.Also != 0 {
					t.Errorf("%d to %d bytes: record %+v", small, to, d.record)
				}
			}
		}
	}
}

// The peer connects while a resize moves the metadata, and both nodes agree on what their disks have now.
// The device keeps that size when the metadata is at its new place.
func TestPeerComesWhileTheMetadataMoves(t *testing.T) {
	hashCores(t)
	d := &internalDisk{memory: make(memory, small)}
	s, _ := d.attached(t)
	d.resize(2 * small)
	const sectors = 2 * small / 512
	layout, err := metadata.NewLayout(metadata.Internal, 2*small, metadata.DefaultRing)
	if err != nil {
		t.Fatal(err)
	}
	usable := layout.UsableSectors(sectors)
	s.run("connect; hold remember size=%d", sectors)
	s.postCommand("resize", replica.Resize{Backing: sectors, Usable: usable, Layout: layout})
	s.settle()
	s.run(`expect held 1 remember
		link-up; recv P_PROTOCOL; recv P_SIZES capacity=%[2]d size=%[2]d
		release remember size=%[1]d
		expect size=%[2]d`, sectors, usable)
}
