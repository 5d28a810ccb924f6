package wire

// UUIDWriteThrough is a flag of P_UUIDS that only drbdd sends, and only to another drbdd. It announces that the sender's
// disk has no volatile write cache, so that FUA costs nothing there. It is a hint and promises nothing: a write without
// FUA still needs a barrier.
const UUIDWriteThrough uint64 = 1 << 60
