package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// The peer has given the connection up and has this disk outdated, while its handshake still waits here. That would make a disk
// good which was outdated before.
func TestOutdatedWithinTheHandshake(t *testing.T) {
	h := newHostOn(t, replica.DefaultDiskOptions(), 0, outdatedBy)
	h.meet(0x1234)
	h.command(replica.Outdate{})
	if v := h.r.View().Volumes[0]; v.Disk != wire.Outdated || v.Conn != wire.WFConnection {
		t.Errorf("%s, %s; want Outdated, and another connection", v.Disk, v.Conn)
	}
}

// The peer is lost while invalidate-remote waits for its turn. It is not given up unasked, which would end its fencing.
func TestInvalidateOfAPeerThatIsLostMeanwhile(t *testing.T) {
	f := primary(t, replica.ResourceAndStonith)
	f.do(replica.DetachCmd{})
	f.do(replica.InvalidateRemote{})
	f.cut()
	if v := f.r.View(); v.Volumes[0].Pdsk != wire.DUnknown || !v.SuspFen {
		t.Errorf("the peer's disk is %s, I/O is frozen: %v", v.Volumes[0].Pdsk, v.SuspFen)
	}
}

// Nor does a Secondary give up what has become the only copy.
func TestInvalidateWhenThePeerIsLostMeanwhile(t *testing.T) {
	h := newHost(t, true)
	h.meet(0x1234)
	h.state(wire.WFConnection, wire.UpToDate, wire.DUnknown)
	h.command(replica.Verify{})
	h.command(replica.Invalidate{})
	h.step(replica.Down{Cause: wire.NetworkFailure})
	if disk := h.r.View().Volumes[0].Disk; disk != wire.UpToDate {
		t.Errorf("the disk is %s", disk)
	}
}

// A Primary without a disk gets the size of the peer's only if it goes on with that. Else its own still fits.
func TestSizeOfAPeerThatIsRefused(t *testing.T) {
	for uuid, want := range map[uint64]uint64{0x1234: 2 * hostSectors, 0x9876: hostSectors} {
		f := primary(t, replica.DontCare)
		f.do(replica.DetachCmd{Force: true})
		f.cut()
		f.up()
		f.hear(wire.CmdProtocol, wire.Protocol{Protocol: 3})
		f.hear(wire.CmdSizes, wire.Sizes{DSize: 2 * hostSectors, CSize: 2 * hostSectors, MaxBioSize: 1 << 20})
		f.hear(wire.CmdUUIDs, wire.UUIDs{Current: uuid})
		f.says(wire.WFReportParams, wire.UpToDate)
		if v := f.r.View().Volumes[0]; v.Size != want {
			t.Errorf("a peer with %X: %s, %d sectors; want %d", uuid, v.Conn, v.Size, want)
		}
	}
}
