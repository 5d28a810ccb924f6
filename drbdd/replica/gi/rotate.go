package gi

import "example.org/classicha.git/drbdd/metadata"

// SyncOffset is the distance of the identifier of a resync from the bitmap
// identifier that it replaces. It lets the peers see that P_SYNC_UUID was lost.
const SyncOffset = 1 << 48

const primaryBit = 1

// StartAsSource begins a resync to the peer and returns the identifier to send in
// P_SYNC_UUID. random is used if there is no generation to derive it from.
func StartAsSource(own *metadata.UUIDs, random uint64) uint64 {
	x := random
	if own.Bitmap != 0 && own.Bitmap != metadata.JustCreated {
		x = own.Bitmap + SyncOffset
	}
	own.SetBitmap(x)
	return x
}

// SyncUUID makes a random number the identifier of a resync for StartAsSource, one
// that OfSync knows again.
func SyncUUID(own metadata.UUIDs, random uint64) uint64 {
	return random&(SyncOffset-1) | (own.Current+SyncOffset)&^(SyncOffset-1)
}

// OfSync tells whether the bitmap identifier is that of a resync that this node began
// as the source, and not the former current one. Of 65536 others one is taken for it.
func OfSync(own metadata.UUIDs) bool {
	x := own.Bitmap &^ primaryBit
	return x != 0 && (x == own.History0&^primaryBit+SyncOffset || syncsSinceCurrent(own) == 1)
}

// syncsSinceCurrent is how many resyncs began between disks of the current generation, if the bitmap identifier is
// that of the last one. Else it is any number below 65536.
func syncsSinceCurrent(own metadata.UUIDs) uint16 {
	return uint16(own.Bitmap/SyncOffset - own.Current/SyncOffset)
}

// maxUnheardSyncs is how many beginnings in a row a target may miss. To take other identifiers for such costs an entry of
// the history.
const maxUnheardSyncs = 64

// ReplaceCurrent begins the generation x, and leaves the bitmap its base. No other disk has the generation that ends,
// unless resyncs began from it of which the target never heard: then it is kept as history, or that disk would seem
// to have data of its own.
func ReplaceCurrent(own *metadata.UUIDs, x uint64, primary bool) {
	if n := syncsSinceCurrent(*own); own.Bitmap != 0 && n >= 1 && n <= maxUnheardSyncs {
		own.History1, own.History0 = own.History0, own.Current
	}
	own.SetCurrent(x, primary)
}

// StartAsTarget begins a resync from the peer that sent x in P_SYNC_UUID: until it
// is finished this is data of its own kind.
func StartAsTarget(own *metadata.UUIDs, x uint64, primary bool) {
	own.SetCurrent(x, primary)
	own.Bitmap = 0
}

// FinishAsTarget ends a resync without failed blocks: the data is the peer's. own
// becomes the peer's set, with a trace of the resync; peer, what is known of the
// peer, follows as the peer ends it too.
func FinishAsTarget(own, peer *metadata.UUIDs, primary bool) {
	sync := own.Current
	own.Bitmap, own.History0, own.History1 = peer.Bitmap, peer.History0, peer.History1
	own.SetBitmap(sync)
	own.SetCurrent(peer.Current, primary)
	own.ClearBitmap()
	follow(own, peer)
}

// FinishAsSource ends a resync without failed blocks on its source.
func FinishAsSource(own, peer *metadata.UUIDs) {
	own.ClearBitmap()
	follow(own, peer)
}

// follow: both sets are equal now, but for bit 0 of the current one.
func follow(own, peer *metadata.UUIDs) {
	primary := peer.Current&primaryBit != 0
	*peer = *own
	peer.SetCurrent(own.Current, primary)
}

// SkipInitialSync takes the peer's current identifier over: both disks were
// declared to be equal (flag 8 of P_UUIDS on fresh metadata, section 11).
func SkipInitialSync(own *metadata.UUIDs, peerCurrent uint64, primary bool) {
	own.SetCurrent(peerCurrent, primary)
	own.Bitmap = 0
}

// MaySkipInitialSync tells that a connected node with own metadata takes P_UUIDS
// with flag 8 that way. version is the agreed protocol version.
func MaySkipInitialSync(own metadata.UUIDs, version int, peerFlags uint64) bool {
	return version >= 90 && own.Current == metadata.JustCreated && peerFlags&skipFlag != 0
}
