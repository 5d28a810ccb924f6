package quorum

// This file says what a node may do while its disk cannot be written. A reboot takes such a node back to the last state
// that reached the disk, and also stops its services. So a node may act on a state that is only in memory as long as the
// state on the disk gives it no right that it has given up since.

// Harmless reports whether a node that boots with this state on its disk runs nothing without its peer or the witness.
func (m Mind) Harmless() bool { return !m.Keeps() }

// MayPrecedeDisk reports whether a node in state m may act on next before next is on its disk. harmless says that every
// state that may be on the disk, counting writes that failed or hang, is Harmless.
//
// A goodbye is excepted: the peer goes on without a vote when it reads Out there, so that state must be on the disk.
func (m Mind) MayPrecedeDisk(next Mind, harmless bool) bool {
	if next.Level != m.Level || next.Number != m.Number {
		return false // After a reboot the node would use the number again, for another level.
	}
	return next.Word == Alone || m.Word == Both || harmless && next.Level == Decides
}
