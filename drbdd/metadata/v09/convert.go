package v09

import (
	"fmt"
	"strings"

	"example.org/classicha.git/drbdd/metadata"
)

// PeersError tells that the disk has bitmaps for several peers.
type PeersError struct{ NodeIDs []int }

func (e *PeersError) Error() string {
	ids := strings.Trim(fmt.Sprint(e.NodeIDs), "[]")
	return fmt.Sprintf("it has bitmaps for %d peers (node-ids %s), but v08 supports only one; remove the others with 'drbdadm forget-peer' of DRBD 9",
		len(e.NodeIDs), strings.ReplaceAll(ids, " ", ", "))
}

// FlagError tells that the disk has a flag whose meaning is not known here.
type FlagError struct{ Bits uint32 }

func (e *FlagError) Error() string {
	return fmt.Sprintf("it has an unknown flag (0x%X) that the conversion would lose", e.Bits)
}

// Peer returns the node-id of the only peer, and the slot of its bitmap. Before DRBD has met a peer, the first
// slot tracks all writes for whoever comes; what it is relative to stands with the node-ids that nobody
// has, or with the one for which set-gi said it. The last of them counts: old kernels wrote into the first ones.
func (s *Superblock) Peer() (id, slot int, err error) {
	var with []int
	id = none
	for i, p := range s.Peers {
		switch {
		case p.Slot != none:
			with = append(with, i)
		case int32(i) != s.NodeID && (id == none || p.BitmapUUID != 0 || s.Peers[id].BitmapUUID == 0):
			id = i
		}
	}
	switch {
	case len(with) > 1:
		return 0, 0, &PeersError{with}
	case len(with) == 1:
		return with[0], int(s.Peers[with[0]].Slot), nil
	}
	return id, 0, nil
}

// ToV08 says the same in format v08 (section 9.4), for a disk whose activity log was applied. l is the layout
// that it gets. An error means that something would be lost.
func (s *Superblock) ToV08(l metadata.Layout) (metadata.Superblock, error) {
	id, _, err := s.Peer()
	if err != nil {
		return metadata.Superblock{}, err
	}
	p := s.Peers[id]
	if f := uint32(s.Flags&^known) | uint32(p.Flags&^knownOfPeer); f != 0 {
		return metadata.Superblock{}, &FlagError{f}
	}
	to := l.Create(metadata.CreateOptions{PeerMaxBioSize: s.LaPeerMaxBioSize, DeviceUUID: s.DeviceUUID})
	to.LaSizeSect, to.ALExtents = s.LaSizeSect, s.ALExtents
	to.UUIDs = metadata.UUIDs{Current: s.CurrentUUID, Bitmap: p.BitmapUUID, History0: s.History[0], History1: s.History[1]}

	to.Flags |= metadata.Flags(s.Flags & (Consistent | WasUpToDate | CrashedPrimary))
	if s.Flags.Has(PrimaryInd | CrashedPrimary) { // alone PRIMARY_IND tells of a Secondary, whose log is applied
		to.Flags |= metadata.PrimaryInd
	}
	if p.Flags.Has(PeerFullSync) || s.Flags.Has(PrimaryInd|CrashedPrimary|ALDisabled) {
		to.Flags |= metadata.FullSync
	}
	if p.Flags.Has(PeerConnected) {
		to.Flags |= metadata.ConnectedInd
	}
	if p.Flags.Has(PeerOutdated) {
		to.Flags |= metadata.PeerOutdated
	}
	return to, nil
}

// FromV08 says in format v09 what a super block of v08 says, whose activity log was applied. peer is the
// node-id of the peer; that of this node is given by the configuration when DRBD attaches the disk.
func FromV08(from *metadata.Superblock, l metadata.Layout, peer int) Superblock {
	s := Create(l, Single, from.LaPeerMaxBioSize)
	s.LaSizeSect, s.DeviceUUID, s.ALExtents = from.LaSizeSect, from.DeviceUUID, from.ALExtents
	s.CurrentUUID = from.UUIDs.Current
	s.History[0], s.History[1] = from.UUIDs.History0, from.UUIDs.History1

	found := from.Find(false, false)
	s.Flags |= Flags(from.Flags & (metadata.Consistent | metadata.WasUpToDate | metadata.PrimaryInd))
	if found.CrashedPrimary {
		s.Flags |= CrashedPrimary
	}
	p := Peer{BitmapUUID: from.UUIDs.Bitmap}
	if found.SetAllBits {
		p.Flags |= PeerFullSync
	}
	if from.Flags.Has(metadata.ConnectedInd) {
		p.Flags |= PeerConnected
	}
	if from.Flags.Has(metadata.PeerOutdated) {
		p.Flags |= PeerOutdated
	}
	if from.LaSizeSect != 0 {
		// Without PeerFencing DRBD 9 calls the disk UpToDate before it has asked anybody. Whether fencing is
		// configured is not known here; DRBD corrects the flag when it runs.
		p.Flags |= PeerDeviceSeen | PeerExists | PeerFencing
	}
	s.Peers[peer] = p
	return s
}
