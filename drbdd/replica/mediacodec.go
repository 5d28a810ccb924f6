package replica

import (
	"encoding/binary"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/wire"
)

// This file has the messages of P_MEDIA and the health record of the super block. Their fields are stored in order,
// big endian and without padding. A later release may append fields and add kinds, which this one ignores.

// uuidHistories is a flag of P_UUIDS. Without it, drbdd 0.6.0 would correct no block in a scrub.
const uuidHistories uint64 = 1 << 56

type mediaKind uint8

const (
	mediaUnreadable mediaKind = iota + 1 // the source of a resync cannot read the range
	mediaProgress                        // a scrubProgress follows
	mediaCompare                         // the leader of a scrub requests the report for a chunk
	mediaReport                          // a chunkReport follows
	mediaCancel                          // the comparison ends without a result
	mediaMatching                        // a repair requests the range if it has the checksum that follows
	mediaStored                          // the target of a resync has the checksum that follows, and requests the chunk next
	mediaConfirmed                       // the source's chunk matches that checksum
	mediaDispute                         // the source's chunk does not match; its chunkReport follows
	mediaRuling                          // the target answers with its chunkReport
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
	History   chunksum.History
	Counted   bool   // the scrub knows in how many chunks the disks differ, so it may correct this one
	Ruling    ruling // of mediaRuling
}

// progressTail is the size of the fields of scrubProgress that a record of drbdd 0.2.0 lacks.
const progressTail = 8

// health is Superblock.Health.
type health struct {
	Counts repairCounts
	Scrub  scrubProgress
	// Synchronous says that no write was acknowledged without the peer while the nodes were connected.
	Synchronous bool
}

func (b *backing) health() health {
	return health{b.media.counts, b.scrub.progress, b.scrub.progress.Number > 0 && b.v.r.peerSeesAllWrites()}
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
	padded := append([]byte(record), make([]byte, progressTail+1)...) // drbdd 0.2.0 writes neither of the last two fields
	_, _ = binary.Decode(padded, binary.BigEndian, &h)                // a missing or short record leaves h empty
	return h
}

// timeOf converts nanoseconds since 1970, where 0 means never.
func timeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds)
}

// chunkHead returns the head of a message about a whole chunk.
func (v *volume) chunkHead(kind mediaKind, id, chunk uint64) mediaHead {
	sector, size := v.blockRange(chunk*chunksum.Blocks, chunksum.Blocks)
	return mediaHead{kind, id, sector, size}
}

// sendMedia sends a message if the peer understands it. body may be nil.
func (v *volume) sendMedia(head mediaHead, body any) {
	if !v.r.peer.up || !v.peer.extended {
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
	case head.Kind == mediaStored && take(&sum):
		v.source.gotStored(head, sum)
	case head.Kind == mediaConfirmed:
		v.target.gotConfirmed(head)
	case head.Kind == mediaDispute && take(&report):
		v.gotDispute(head, &report)
	case head.Kind == mediaRuling && take(&report):
		v.source.gotRuling(head, &report)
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
