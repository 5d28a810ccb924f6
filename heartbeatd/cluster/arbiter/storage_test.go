package arbiter

import (
	"testing"
	"time"
)

func TestStorageDecide(t *testing.T) {
	// The verdicts are for a peer that is fit, one that is doubtful, one that cannot replace this node, and none.
	type verdicts [4]StorageVerdict
	reset := verdicts{GiveWay, GiveWay}
	for _, c := range []struct {
		name string
		Storage
		want verdicts
		wait time.Duration
	}{
		{"healthy", Storage{}, verdicts{}, 0},
		{"only the system disk", Storage{Unwritable: true}, verdicts{}, 0},
		{"a disk that will be evicted", Storage{DiskHangs: true}, verdicts{}, 0},
		{"an ordinary restart", Storage{Recovering: true}, verdicts{}, 0},
		{"no disk", Storage{NoCopy: true}, verdicts{SwitchOver, Stay, SwitchOver}, storageSettle},
		{"no disk, but writes work", Storage{NoCopy: true, Unwritable: true}, verdicts{SwitchOver, Stay, SwitchOver}, storageSettle},
		{"no data", Storage{NoCopy: true, Disconnected: true}, verdicts{SwitchOver, SwitchOver, SwitchOver}, 0},
		{"no data, suspended", Storage{NoCopy: true, Disconnected: true, Suspended: true}, reset, storageSettle},
		{"the controller fails", Storage{NoCopy: true, Unrecorded: true}, reset, storageSettle},
		{"the controller hangs", Storage{DiskHangs: true, Unwritable: true}, reset, storageSettle},
		{"a demotion hangs", Storage{RoleHangs: true}, reset, storageSettle},
		{"a restart without a system disk", Storage{Recovering: true, Unwritable: true}, reset, recoveryLimit},
	} {
		for i, peer := range [][3]bool{{true, true, true}, {true, false, true}, {true, true, false}, {}} {
			c.PeerTakes, c.PeerFit, c.PeerReplaces = peer[0], peer[1], peer[2]
			d, wait := c.Decide()
			if d.Verdict != c.want[i] || d.Verdict != Stay && (wait != c.wait || d.Reason == "") {
				t.Errorf("%s, peer %d: got %+v after %s, want verdict %d after %s", c.name, i, d, wait, c.want[i], c.wait)
			}
		}
	}
}
