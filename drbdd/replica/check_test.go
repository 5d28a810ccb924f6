package replica

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/currency"
	"example.org/classicha.git/drbdd/replica/internal/invariants"
	"example.org/classicha.git/drbdd/wire"
)

// This also applies to the tests of package replica_test, which run in the same program.
func init() { invariants.Enabled = true }

// TestBrokenInvariantsPanic damages a healthy Primary in the way that a faulty core would.
func TestBrokenInvariantsPanic(t *testing.T) {
	write := func(v *volume, local, peer currency.Part) *appReq {
		v.count.Application++
		return &appReq{Request: Request{Op: Write, Size: 4096}, v: v, disk: v.dsk, local: local, net: peer, proto: 'C'}
	}
	for _, c := range []struct {
		name, want string
		damage     func(v *volume)
	}{
		{"nothing is damaged", "", func(v *volume) { write(v, currency.Written, currency.Written).answer(OK, 0) }},
		{"a write completes before the peer's answer", "C1", func(v *volume) { write(v, currency.Written, currency.Pending).answer(OK, 0) }},
		{"protocol C accepts a receipt", "C1", func(v *volume) { write(v, currency.Written, currency.Received).answer(OK, 0) }},
		{"a write completes during a hold", "C2", func(v *volume) {
			v.newCurrent()
			write(v, currency.Written, currency.Failed).answer(OK, 0)
		}},
		{"a hold is released before the new UUID is on disk", "C3", func(v *volume) {
			v.newCurrent()
			v.held.release(currency.NewUUIDNotOnDisk)
			write(v, currency.Written, currency.Failed).answer(OK, 0)
		}},
		{"a write that failed locally completes while the disk claims to be up to date", "C3", func(v *volume) {
			write(v, currency.Failed, currency.Written).answer(OK, 0)
		}},
		{"a request is held without a reason", "C4", func(v *volume) { v.held.requests = []*appReq{write(v, currency.Written, currency.Failed)} }},
		{"a hold waits for a write that was never started", "C4", func(v *volume) { v.data.Hold(currency.NewUUIDNotOnDisk) }},
		{"a fact is recorded without deriving the flags", "C5", func(v *volume) { v.data.Detaching(true) }},
		{"PeerOutdated is set beside an UpToDate peer", "C5", func(v *volume) { v.dsk.meta.SetFlags(v.dsk.meta.Flags() | metadata.PeerOutdated) }},
		{"the flags are derived but not written", "C6", func(v *volume) {
			v.data.Detaching(true)
			v.dsk.deriveFlags()
		}},
		{"a resync exists while the nodes are in sync", "C7", func(v *volume) { newSyncTarget(v) }},
		{"a target requests blocks before its super block is written", "C8", func(v *volume) {
			newSyncTarget(v).ask(0, 4096)
			v.st.Conn, v.st.Disk = wire.SyncTarget, wire.Inconsistent
			v.dsk.persistState()
		}},
		{"the disk has failed without a change of the state", "C9", func(v *volume) { v.dsk.failed = true }},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := connectedVolume(t, wire.Primary, wire.Secondary)
			defer func() {
				p := recover()
				if (p == nil) != (c.want == "") || (p != nil && !strings.Contains(fmt.Sprint(p), "invariant "+c.want)) {
					t.Errorf("the panic is %v, want that of invariant %q", p, c.want)
				}
			}()
			c.damage(v)
			v.r.Step(v.r.sched.Now(), Tick{})
		})
	}
}
