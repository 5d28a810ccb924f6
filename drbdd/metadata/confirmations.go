package metadata

import (
	"encoding/binary"
	"slices"
)

// Confirmations is what two drbdd remember about each other's disks, to notice one that was reverted to an earlier
// state (drbd-wire 21). The zero value belongs to a disk that has never confirmed anything.
type Confirmations struct {
	Own  Confirmation // the last one of this disk
	Peer Confirmation // the last one that the peer has sent, which it does only when that is on its disk

	// Demotions has a random number for each time that a Primary was demoted with writes that its peer lacked, the latest
	// first. A resync copies the list, so a disk has the writes of every demotion in its list.
	Demotions [32]uint64
	// Settled is the current UUID if the disk has no writes of its own after Demotions[0], and otherwise any other number.
	Settled uint64
}

// Confirmation names a state of a disk.
type Confirmation struct {
	Disk    uint64 // a random number, or 0
	Counter uint64 // nanoseconds since 1970, or more if that is needed to make it grow
}

// BeforeAll is the Counter of a disk that was written directly.
const BeforeAll = 1

// Behind reports whether the disk is from before the peer's last confirmation. Disks that share no number may belong to
// different mirrors, and are left to the UUIDs.
func (c *Confirmations) Behind(peer *Confirmations) bool {
	switch {
	case c.Own.Disk == 0 || peer.Peer.Disk == 0:
		return false
	case c.Own.Disk == peer.Own.Disk: // It is an image of the peer's disk.
		return c.Own.Counter < peer.Own.Counter
	case c.Own.Disk == peer.Peer.Disk:
		return c.Own.Counter < peer.Peer.Counter
	case c.Peer.Disk == peer.Own.Disk: // The peer has confirmed to another disk too, whose counter continues this one.
		return c.Own.Counter < peer.Peer.Counter && c.Peer.Counter < peer.Own.Counter
	}
	return c.Peer.Disk == peer.Peer.Disk && c.Peer.Counter < peer.Peer.Counter // It is an image of the peer's former disk.
}

// ContainedIn reports whether the peer has received all that was written to this disk, whose current UUID is given.
func (c *Confirmations) ContainedIn(peer *Confirmations, current uint64) bool {
	return c.Settled&^1 == current&^1 && (c.Demotions[0] == 0 || slices.Contains(peer.Demotions[:], c.Demotions[0]))
}

// Yield records that the disk has no writes that a resync would have to spare.
func (c *Confirmations) Yield(current uint64) { c.Demotions, c.Settled = [32]uint64{}, current }

// Invalidate records that the operator wants the peer's data, whichever disk was reverted.
func (c *Confirmations) Invalidate(current uint64) {
	if *c != (Confirmations{}) {
		c.Yield(current)
		c.Peer = Confirmation{}
	}
}

// Append appends the fields in their order, big endian.
func (c *Confirmations) Append(b []byte) []byte {
	b, _ = binary.Append(b, binary.BigEndian, c) // it fails only for types without a fixed size
	return b
}

// ParseConfirmations reads what Append has written, and ignores further bytes. It returns false if b is too short.
func ParseConfirmations(b []byte) (c Confirmations, ok bool) {
	_, err := binary.Decode(b, binary.BigEndian, &c)
	return c, err == nil
}
