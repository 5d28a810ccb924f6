package wire

// Extensions for blocks that an online verify marked. Only drbdd sends them, and only to another drbdd. The flags of P_UUIDS
// are far above those that DRBD 8.4 and 9 define.
const (
	// UUIDKeepsUndecided announces that the sender understands the other extensions. drbdd 0.6.0 still tests it.
	UUIDKeepsUndecided uint64 = 1 << 62
	// UUIDDecided announces that the operator has chosen the direction on the sender, and that the resync which the
	// sender starts next copies the blocks that verify marked.
	UUIDDecided uint64 = 1 << 61

	// IDUndecided is the block ID of a P_RS_DATA_REQUEST for one block that verify marked, and that was not written on the
	// target since. If the same holds on the source, it answers P_RS_IS_IN_SYNC with this ID, and both nodes keep their copy.
	// Otherwise it answers as if the ID were IDSyncer.
	IDUndecided = IDSyncer - 1
	// OVNotCompared is the block ID of a P_OV_RESULT that follows the abort of a verify or a read error. OVSame would make the
	// peer forget that an earlier verify marked the block, and OVDiffers would make it undecided.
	OVNotCompared = IDSyncer - 2
)
