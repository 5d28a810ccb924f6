package wire

// UUIDMedia is a flag of P_UUIDS that only drbdd sends, and only to another drbdd. It announces that the sender
// understands CmdMedia. drbdd 0.6.0 still tests it.
const UUIDMedia uint64 = 1 << 59
