package v09

import (
	"encoding/binary"
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
)

// Limits of the format.
const (
	Nodes    = 32        // node-ids, and identifiers of the history
	MaxPeers = Nodes - 1 // bitmap slots
)

// Offsets in the super block (section 9.1).
const (
	peersAt   = 112
	peerSize  = 32
	historyAt = peersAt + Nodes*peerSize
)

// Superblock is the super block. The zero value is not valid; Create makes a new one.
type Superblock struct {
	LaSizeSect       uint64 // last agreed size in sectors, 0 = never
	CurrentUUID      uint64
	Members          uint64 // nodes that formed the last quorum; bit n is node-id n
	DeviceUUID       uint64
	Flags            Flags
	MdSizeSect       uint32
	ALOffset         int32
	ALExtents        uint32
	BMOffset         int32
	LaPeerMaxBioSize uint32
	Shape            Shape
	NodeID           int32 // of this node; none: DRBD gives it one when it attaches
	ALStripes        uint32
	ALStripeSize4k   uint32
	Peers            [Nodes]Peer   // by node-id
	History          [Nodes]uint64 // youngest first
}

// Peer is what a disk knows of one node.
type Peer struct {
	BitmapUUID uint64
	Dagtag     uint64 // position in the stream of writes that the bitmap UUID belongs to
	Flags      PeerFlags
	Slot       int32 // of the bitmap, or none
}

// none is a node-id or a slot that was not given yet.
const none = -1

// Append appends the 4096 bytes of s.
func (s *Superblock) Append(b []byte) []byte {
	n, be := len(b), binary.BigEndian
	for _, v := range [...]uint64{s.LaSizeSect, s.CurrentUUID, s.Members, 0, 0, 0, s.DeviceUUID} {
		b = be.AppendUint64(b, v)
	}
	for _, v := range [...]uint32{
		uint32(s.Flags), metadata.MagicV09, s.MdSizeSect, uint32(s.ALOffset), s.ALExtents, uint32(s.BMOffset), s.Shape.BytesPerBit,
		s.LaPeerMaxBioSize, s.Shape.Peers, uint32(s.NodeID), s.ALStripes, s.ALStripeSize4k, 0, 0,
	} {
		b = be.AppendUint32(b, v)
	}
	for _, p := range s.Peers {
		b = be.AppendUint64(b, p.BitmapUUID)
		b = be.AppendUint64(b, p.Dagtag)
		b = be.AppendUint32(b, uint32(p.Flags))
		b = be.AppendUint32(b, uint32(p.Slot))
		b = be.AppendUint64(b, 0)
	}
	for _, h := range s.History {
		b = be.AppendUint64(b, h)
	}
	return append(b, make([]byte, metadata.SuperSize-(len(b)-n))...)
}

// Parse reads a super block. What it accepts has numbers that DRBD 9 accepts, too; whether the offsets
// fit the device is up to metadata.Layout.
func Parse(b []byte) (Superblock, error) {
	var s Superblock
	be := binary.BigEndian
	if len(b) < metadata.SuperSize || be.Uint32(b[60:]) != metadata.MagicV09 {
		return s, metadata.ErrNoMetadata
	}
	s.LaSizeSect, s.CurrentUUID, s.Members = be.Uint64(b), be.Uint64(b[8:]), be.Uint64(b[16:])
	s.DeviceUUID = be.Uint64(b[48:])
	s.Flags = Flags(be.Uint32(b[56:]))
	s.MdSizeSect = be.Uint32(b[64:])
	s.ALOffset = int32(be.Uint32(b[68:]))
	s.ALExtents = be.Uint32(b[72:])
	s.BMOffset = int32(be.Uint32(b[76:]))
	s.LaPeerMaxBioSize = be.Uint32(b[84:])
	s.Shape = Shape{Peers: be.Uint32(b[88:]), BytesPerBit: be.Uint32(b[80:])}
	s.NodeID = int32(be.Uint32(b[92:]))
	s.ALStripes, s.ALStripeSize4k = be.Uint32(b[96:]), be.Uint32(b[100:])
	for i := range s.Peers {
		p := b[peersAt+i*peerSize:]
		s.Peers[i] = Peer{be.Uint64(p), be.Uint64(p[8:]), PeerFlags(be.Uint32(p[16:])), int32(be.Uint32(p[20:]))}
	}
	for i := range s.History {
		s.History[i] = be.Uint64(b[historyAt+8*i:])
	}
	return s, s.check()
}

func (s *Superblock) check() error {
	if err := s.Shape.Check(); err != nil {
		return err
	}
	if s.NodeID < none || s.NodeID >= Nodes {
		return fmt.Errorf("v09 device node-id value %d out of bounds", s.NodeID)
	}
	for i, p := range s.Peers {
		if p.Slot < none || p.Slot >= int32(s.Shape.Peers) {
			return fmt.Errorf("v09 peer device %d bitmap slot %d out of bounds", i, p.Slot)
		}
	}
	return nil
}

// Ring is the shape of the activity log.
func (s *Superblock) Ring() metadata.Ring {
	eight := metadata.Superblock{ALStripes: s.ALStripes, ALStripeSize4k: s.ALStripeSize4k}
	return eight.Ring()
}

// NeedApplyAL tells whether the activity log must be applied before use.
func (s *Superblock) NeedApplyAL() bool { return !s.Flags.Has(ALClean) }

// DState is the disk state that the flags promise, as drbdmeta's dstate prints it: with several peers nobody
// can say more than Consistent.
func (s *Superblock) DState() string {
	return metadata.Flags(s.Flags & (Consistent | WasUpToDate)).DState()
}

// Create returns the super block of new metadata. l was made for the shape.
func Create(l metadata.Layout, shape Shape, maxBioSize uint32) Superblock {
	s := Superblock{CurrentUUID: metadata.JustCreated, Flags: ALClean, ALExtents: metadata.DefaultALExtents, LaPeerMaxBioSize: maxBioSize, NodeID: none}
	for i := range s.Peers {
		s.Peers[i].Slot = none
	}
	s.place(l, shape)
	return s
}

func (s *Superblock) place(l metadata.Layout, shape Shape) {
	s.MdSizeSect, s.ALOffset, s.BMOffset, s.Shape = l.MdSizeSect, l.ALOffset, l.BMOffset, shape
	s.ALStripes, s.ALStripeSize4k = l.Ring.Stripes, l.Ring.Stripe4k
}
