package storage

import (
	"strings"

	"example.org/classicha.git/drbdd/metadata"
)

// The drbd.conf of hb_init sets al-extents to its maximum, because that file must not depend on the machine that writes
// it. The size of the activity log then follows from the disk: DRBD limits al-extents to what the metadata has room
// for, and a log never holds more extents than the disk has.
const (
	// largeLog is enough for the maximum of 65534 extents, which needs 292 KiB. It is a power of two, because the
	// kernel's DRBD loses its place in any other ring when the transaction number wraps.
	largeLog = "--al-stripes=1 --al-stripe-size-kB=512"
)

// defaultLogCovers is the largest mirror for which the 32 KiB that create-md gives the log are enough, beside the records of drbdd.
var defaultLogCovers = int64(metadata.Ring{Stripes: 1, Stripe4k: metadata.DefaultRing.Blocks() - 1}.MaxExtents()) << 22

// LargeRing is largeLog.
var LargeRing = metadata.Ring{Stripes: 1, Stripe4k: 128}

// Room returns how much data a disk holds beside internal metadata with that activity log.
func Room(disk int64, ring metadata.Ring) int64 {
	layout, err := metadata.NewLayout(metadata.Internal, disk, ring)
	if err != nil {
		return 0
	}
	return int64(layout.UsableSectors(0)) * metadata.SectorSize
}

// MetadataOptions returns the options of drbdmeta for a mirror of that many bytes.
func MetadataOptions(size int64) []string {
	if size > defaultLogCovers {
		return strings.Fields(largeLog)
	}
	return nil
}

// createMetadataCommand returns the command that creates the metadata for a mirror of that many bytes.
func (s Slot) createMetadataCommand(size int64) string {
	options := MetadataOptions(size)
	if len(options) == 0 {
		return "drbdadm create-md " + s.Resource()
	}
	return "drbdadm -- " + strings.Join(options, " ") + " create-md " + s.Resource()
}

// MirrorSize returns the size of the smaller disk.
func (s *State) MirrorSize() int64 {
	return min(s.Facts[0].Disk.Size, s.Facts[len(s.Facts)-1].Disk.Size)
}
