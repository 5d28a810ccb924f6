package mdio

import (
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/v09"
)

// The two formats have their super blocks at the same place, so the last write of a conversion decides which
// of them the disk has. Before it the activity log must have been applied.

// AsV08 is what the metadata says in format v08, not written yet. An error means that something would be lost.
func (n *Nine) AsV08(size int64) (*Store, error) {
	l, err := metadata.NewLayout(n.area.Layout.Index, size, n.area.Layout.Ring)
	if err != nil {
		return nil, err
	}
	sb, err := n.Super.ToV08(l)
	if err != nil {
		return nil, err
	}
	if most := l.UsableSectors(metadata.MaxSectors); sb.LaSizeSect > most {
		return nil, fmt.Errorf("the bitmap has one bit per %d bytes, but v08 needs one per 4096; the larger bitmap would leave only %d of %d sectors for the data",
			n.Super.Shape.BytesPerBit, most, sb.LaSizeSect)
	}
	return &Store{Dev: n.area.Dev, Layout: l, Super: sb}, nil
}

// Become writes what AsV08 made.
func (n *Nine) Become(s *Store) error {
	if n.Super.Shape == v09.Single { // the bitmap is the same
		return s.WriteSuper(s.Super)
	}
	_, slot, err := n.Super.Peer()
	if err != nil {
		return err
	}
	bm, err := n.readSlot(slot, s.Super.LaSizeSect)
	if err != nil {
		return err
	}
	// The new bitmap overwrites the old one. After a power cut in between it does not count.
	final, first := s.Super, s.Super
	first.Flags = first.Flags.Unreliable()
	if err := s.WriteSuper(first); err != nil {
		return err
	}
	room := s.Layout.BMSize
	if s.Layout.Index != metadata.Internal { // it may be as long as a disk, of which the rest is zero
		room = min(room, n.Super.Shape.Bytes(n.Super.LaSizeSect))
	}
	if err := s.ZeroBitmap(room); err != nil {
		return err
	}
	if _, err := s.WriteBitmap(bm); err != nil {
		return err
	}
	if err := s.sync(); err != nil {
		return err
	}
	return s.WriteSuper(final)
}

// AsNine is what the metadata says in format v09, not written yet. peer is the node-id of the peer.
func (s *Store) AsNine(peer int) *Nine {
	n := &Nine{area: Store{Dev: s.Dev, Layout: s.Layout}}
	n.took(v09.FromV08(&s.Super, s.Layout, peer))
	return n
}
