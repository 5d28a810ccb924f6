package replica_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// startTargetWithDisk starts a full resync to that disk.
func startTargetWithDisk(t *testing.T, d discardDisk, peer wire.Dialect) *script {
	t.Helper()
	s := startWithDisk(t, d, peer, wire.QueueLimits{})
	s.run(`recv P_UUIDS current=0x1239 bitmap=0x1234; recv P_STATE WFConnection Primary UpToDate
		recv P_BITMAP marked=0-4095; recv P_SYNC_UUID 0x1236; expect conn=SyncTarget`)
	return s
}

// Only rs-discard-granularity lets a resync free space. Otherwise it would punch holes into a preallocated file.
func TestZeroesOfAResyncOnEachDisk(t *testing.T) {
	var (
		compared = replica.Disk{Op: replica.Zero, Sparse: replica.SparseCompared}
		written  = replica.Disk{Op: replica.Zero}
		freed    = replica.Disk{Op: replica.Zero, Unmap: true}
	)
	for name, c := range map[string]struct {
		disk discardDisk
		want replica.Disk
	}{
		"file":                           {unmappingDisk, compared},
		"thin volume":                    {thinDisk, compared},
		"disk without discards":          {plainDisk, compared},
		"discard-zeroes-if-aligned no":   {untrustedDisk, written},
		"pool that does not zero chunks": {discardDisk{discards: true, ifAligned: true, unreliableZeroes: true}, written},
		"rs-discard-granularity":         {discardDisk{discards: true, zeroes: true, rsDiscard: 64 << 10}, freed},
		"the same without discards":      {discardDisk{ifAligned: true, rsDiscard: 64 << 10}, compared},
	} {
		t.Run(name, func(t *testing.T) {
			s := startTargetWithDisk(t, c.disk, kernelPeer)
			s.run("expect no send P_RS_DATA_REQUEST; forget")
			q := s.peer.requests[0]
			s.step(packet(wire.CmdRSDeallocated, wire.BlockDesc{Sector: q.Sector, Size: q.Size}))
			s.run("expect 1 disk; expect 1 send P_RS_WRITE_ACK")
			for _, r := range s.history {
				if got, ok := r.action.(replica.Disk); ok {
					if c.want.ID, c.want.Sector, c.want.Size, c.want.Resync = got.ID, q.Sector, q.Size, true; got != c.want {
						t.Errorf("got %+v, want %+v", got, c.want)
					}
				}
			}
		})
	}
}

func TestThinRequestsNeedTheFeature(t *testing.T) {
	for _, peer := range []wire.Dialect{{Version: 101, Features: wire.FeatTrim}, {Version: 100, Features: wire.FeatThinResync}} {
		startTargetWithDisk(t, unmappingDisk, peer).run("expect some send P_RS_DATA_REQUEST; expect no send P_RS_THIN_REQ")
	}
}

// A kernel discards the range of P_RS_DEALLOCATED, and sends P_RS_THIN_REQ only if its operator wants that.
func TestZeroesAreReportedOnlyOnRequest(t *testing.T) {
	s := start(t, "start-primary fencing=resource-and-stonith; become-source; forget")
	s.run("recv P_RS_DATA_REQUEST; expect 1 send P_RS_DATA_REPLY; expect no send P_RS_DEALLOCATED")
	s.step(packet(wire.CmdRSThinReq, wire.BlockReq{Sector: 8, BlockID: wire.IDSyncer, Size: 4096}))
	s.run("expect 1 send P_RS_DATA_REPLY; expect 1 send P_RS_DEALLOCATED")
}
