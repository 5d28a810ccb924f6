package quorum

// This file is a witness after a start. Its file may be missing, restored from a backup, or older than its last vote
// because the disk could not be written, and the witness cannot tell. The nodes can: a node that holds the vote is Alone.
// So the witness gives no vote until one node has claimed it, or both nodes have said that they are not Alone.

// Recovering returns the state of a witness that has just started and whose file names holder.
func Recovering(holder string) Baton { return Baton{Holder: holder, notAlone: map[string]bool{}} }

// Waiting reports whether the witness still has to hear from the nodes before it can vote.
func (b *Baton) Waiting() bool { return b.notAlone != nil }

// recover learns what it can from a request that was made for this incarnation of the witness.
func (b *Baton) recover(r Request) {
	switch {
	case r.Word == Alone.String():
		if r.Do == Take {
			b.Holder, b.notAlone = r.Node, nil
		}
	case r.Word != "", r.Do != Look: // A node that sends no Word sends Take and Free only in the state Both.
		b.notAlone[r.Node] = true
		if len(b.notAlone) == 2 {
			b.notAlone = nil
		}
	}
}

// holderWhileWaiting is the holder that a waiting witness names in its answer to r.
func (b *Baton) holderWhileWaiting(r Request) string {
	switch {
	case r.Word == "" && r.Do == Look && !b.notAlone[r.Node]:
		// This node does not send its state. Named as the holder in the answer to Look, it gains no right, but it
		// sends Free as soon as both nodes take part, and that shows that it is not Alone.
		return r.Node
	case b.Holder == r.Node:
		return "" // The file alone is no vote.
	}
	return b.Holder
}
