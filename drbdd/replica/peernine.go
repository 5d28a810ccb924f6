package replica

import (
	"example.org/classicha.git/drbdd/replica/gi"
	"example.org/classicha.git/drbdd/wire"
)

// Where a DRBD 9 that speaks the old protocol decides otherwise than 8.4.

// nineTakesNoDisk: it would never say what the disk is worth, and I/O waits for that.
const nineTakesNoDisk = "the peer runs DRBD 9, which compares disks only when it connects; on this node, run drbdadm secondary, disconnect, attach and connect, in that order"

const nineLeftAtOnce = "the peer runs DRBD 9 and disconnected before sending its state; DRBD 9 does this if the resource has a second connection, so remove that connection from the peer's drbd.conf"

// outranksNine is called with the outcome of a handshake. Of two disks of one generation 8.4 takes that of a Primary
// that crashed for the source, and DRBD 9 that of the survivor, by a flag that it does not send. Both agree
// on a newer generation: so this node begins one, and they meet again.
func (v *volume) outranksNine(d gi.Decision) bool {
	r := v.r
	crash := d.Compare.Rule == 40 || d.Compare.Rule == 41
	if !r.peer.dialect.Nine || !crash || d.Conn != wire.WFBitMapS || v.st.Conn >= wire.Connected {
		return false
	}
	v.meetNineAgain()
	return true
}

// meetNineAgain makes this node the source for a DRBD 9, which begins no resync because the peer has.
func (v *volume) meetNineAgain() {
	v.reconnectAsSource("the peer runs DRBD 9, which accepts the out-of-sync blocks only from a newer data generation; reconnecting")
}
