package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// provisional tells that the disk is called UpToDate only thanks to a peer that is there. It is recorded as what it
// is without, and is that again when the peer is lost.
type provisional struct {
	source wire.DiskState // before it met a peer that has not agreed yet to be synced from it; 0: that is over
	was    wire.DiskState // before it met a Primary whose I/O is frozen, and which may have newer blocks; 0: that is over
}

// flags are those of the super block while the node is not Primary.
func (p provisional) flags(f metadata.Flags) metadata.Flags {
	if p.source != 0 {
		f &^= metadata.PeerOutdated
	}
	if p.source == wire.Outdated || p.was == wire.Outdated {
		f &^= metadata.WasUpToDate
	}
	return f
}

// withoutPeersDisk is what the disk is again when the frozen Primary has lost its own before it took this one for good: what it
// had marked was never sent. 0: that is not so.
func (p provisional) withoutPeersDisk(self, peer state.State) wire.DiskState {
	if self.Role == wire.Primary || self.Disk != wire.UpToDate || peer.Disk > wire.Failed || peer.PDisk == wire.UpToDate {
		return 0
	}
	return p.was
}

// endProvisional is called when the peer is lost.
func (v *volume) endProvisional() {
	alone := v.st.Role != wire.Primary && !v.dsk.gone()
	if v.provisional.source != 0 && alone {
		v.apply(state.Join(state.SetDisk(v.provisional.source), state.SetPDisk(wire.DUnknown)), true)
	}
	if v.provisional.was != 0 && alone && v.st.Disk == wire.UpToDate {
		v.apply(state.SetDisk(v.provisional.was), true)
	}
	v.provisional = provisional{}
}
