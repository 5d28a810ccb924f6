package replica

import (
	"encoding/binary"
	"time"

	"example.org/classicha.git/drbdd/internal/chunksum"
	"example.org/classicha.git/drbdd/wire"
)

// This file has the messages of P_MEDIA and the health record of the super block. Their fields are stored in order,
// big endian and without padding. A later release may append fields and add kinds, which this one ignores.

type mediaKind uint8

const (
	mediaUnreadable mediaKind = iota + 1 // the source of a resync cannot read the range
	mediaProgress                        // a scrubProgress follows
	mediaCompare                         // the leader of a scrub requests the report for a chunk
	mediaReport                          // a chunkReport follows
	mediaCancel                          // the comparison ends without a result
	mediaMatching                        // the source of a resync requests the chunk if it has the checksum that follows
)

type mediaHead struct {
	Kind   mediaKind
	ID     uint64 // of a comparison or a fetch
	Sector uint64
	Size   uint32 // bytes
}

// chunkReport is what a node tells its peer about a chunk.
type chunkReport struct {
	Copy      chunksum.Copy
	Repaired  uint64 // blocks of the sender's disk, since its previous report
	Busy      bool   // applications have used the device during the read
	OutOfSync bool   // the chunk has out-of-sync bits, and is left to a resync
	LastTry   bool   // earlier repairs have not helped, so differences are left to the operator
}

// health is Superblock.Health.
type health struct {
	Counts repairCounts
	Scrub  scrubProgress
}

func appendFields(b []byte, fields any) []byte {
	b, _ = binary.Append(b, binary.BigEndian, fields) // it fails only for types without a fixed size
	return b
}

func (h health) encode() string {
	if h == (health{}) {
		return ""
	}
	return string(appendFields(nil, h))
}

func parseHealth(record string) (h health) {
	_, _ = binary.Decode([]byte(record), binary.BigEndian, &h) // a missing or short record leaves h empty
	return h
}

// timeOf converts nanoseconds since 1970, where 0 means never.
func timeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds)
}

// sendMedia sends a message if the peer understands it. body may be nil.
func (v *volume) sendMedia(head mediaHead, body any) {
	if !v.r.peer.up || !v.peer.media {
		return
	}
	payload := appendFields(nil, head)
	if body != nil {
		payload = appendFields(payload, body)
	}
	v.r.do(Send{Sock: wire.DataSocket, Vol: v.nr, Cmd: wire.CmdMedia, Extra: payload})
}

func (v *volume) gotMedia(payload []byte) {
	take := func(fields any) bool {
		n, err := binary.Decode(payload, binary.BigEndian, fields)
		if payload = payload[n:]; err != nil {
			v.r.protocolError("P_MEDIA is too short")
		}
		return err == nil
	}
	var head mediaHead
	var progress scrubProgress
	var report chunkReport
	var sum chunksum.Sum
	switch {
	case !take(&head):
	case head.Kind == mediaUnreadable:
		v.gotUnreadable(head.Sector, head.Size)
	case head.Kind == mediaMatching && take(&sum):
		v.sendIfMatching(head, sum)
	case v.dsk.gone(): // the peer ends its comparisons when it learns that
	case head.Kind == mediaProgress && take(&progress):
		v.dsk.scrub.gotProgress(progress)
	case head.Kind == mediaCompare:
		v.dsk.scrub.gotCompare(head)
	case head.Kind == mediaReport && take(&report):
		v.dsk.scrub.gotReport(head.ID, &report)
	case head.Kind == mediaCancel:
		v.dsk.scrub.find(head.ID).end()
	}
}
