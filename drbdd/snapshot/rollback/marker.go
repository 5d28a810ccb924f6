package rollback

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// MarkerSize is the number of bytes at the start of a volume that the marker replaces.
const MarkerSize = 4096

// These describe a sector of the marker (snapshot-store 8).
const (
	magic       = "DRBDD ROLLBACK 1"
	takenOff    = 16
	flagsOff    = 24
	snapshotOff = 32
	nodeOff     = snapshotOff + nameSize
	nameSize    = 64
	sumOff      = sector - 4
	sector      = 512
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Marker says that a volume holds a mixture of two states.
type Marker struct {
	Node        string // This node has the snapshot.
	Snapshot    string
	Taken       int64 // The snapshot's time in Unix nanoseconds tells it from others of that name.
	WithoutPeer bool  // The operator has allowed the rollback to run without a connection.
}

// Names reports whether the marker belongs to a rollback to s.
func (m Marker) Names(s snapstore.Snapshot) bool {
	return m.Snapshot == s.Name && m.Taken == s.Time.UnixNano()
}

// block repeats the marker in each sector, so that a torn write leaves the volume marked.
func (m Marker) block() []byte {
	b := blockdev.Aligned(MarkerSize)
	copy(b, magic)
	binary.BigEndian.PutUint64(b[takenOff:], uint64(m.Taken))
	if m.WithoutPeer {
		b[flagsOff] = 1
	}
	copy(b[snapshotOff:][:nameSize], m.Snapshot)
	copy(b[nodeOff:][:nameSize], m.Node)
	binary.BigEndian.PutUint32(b[sumOff:], crc32.Checksum(b[:sumOff], castagnoli))
	for off := sector; off < MarkerSize; off += sector {
		copy(b[off:], b[:sector])
	}
	return b
}

// ParseMarker returns the marker in the first bytes of a volume, or nil.
func ParseMarker(head []byte) *Marker {
	for b := range slices.Chunk(head[:min(len(head), MarkerSize)/sector*sector], sector) {
		if string(b[:len(magic)]) != magic || binary.BigEndian.Uint32(b[sumOff:]) != crc32.Checksum(b[:sumOff], castagnoli) {
			continue
		}
		name := func(off int) string { return string(bytes.TrimRight(b[off:][:nameSize], "\x00")) }
		return &Marker{
			Node: name(nodeOff), Snapshot: name(snapshotOff),
			Taken: int64(binary.BigEndian.Uint64(b[takenOff:])), WithoutPeer: b[flagsOff]&1 != 0,
		}
	}
	return nil
}

// ReadMarker returns the marker of a volume, or nil if it has none.
func ReadMarker(volume io.ReaderAt) (*Marker, error) {
	head := blockdev.Aligned(MarkerSize)
	if _, err := volume.ReadAt(head, 0); err != nil {
		return nil, err
	}
	return ParseMarker(head), nil
}

// EraseMarker replaces a marker with zeros. It leaves a volume without a marker unchanged.
func EraseMarker(d Device) error {
	if m, err := ReadMarker(d); m == nil {
		return err
	}
	return writeHead(d, blockdev.Aligned(MarkerSize))
}

func writeHead(d Device, head []byte) error {
	if _, err := d.WriteAt(head, 0); err != nil {
		return err
	}
	return d.Sync()
}
