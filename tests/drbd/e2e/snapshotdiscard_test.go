package e2e

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// A discard of more data than the store can hold leaves the snapshot, the connection and room for writes.
func TestDiscardKeepsSnapshots(t *testing.T) {
	for name, c := range map[string]struct {
		onPrimary          bool
		whenFull, protocol string
	}{
		"Primary":    {true, "drop", "C"},
		"hold":       {false, "hold", "C"},
		"protocol A": {false, "drop", "A"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 16M when-full="+c.whenFull)
			n := p.B
			if c.onPrimary {
				n = p.A
			}
			sum := p.take(n, "kept")
			p.A.Do("drbdadm", "net-options", "--protocol="+c.protocol, "r0")
			p.A.Run("blkdiscard", "-f", "/dev/drbd0") // Whether a refusal is reported depends on the kernel.
			p.A.Do("cmp", "-n", "2M", "/dev/drbd0", "/dev/zero")
			p.A.Do("blkdiscard", "-f", "--zeroout", "-o", "18M", "-l", "1M", "/dev/drbd0")
			p.A.Do("cmp", "-n", "1M", "/dev/drbd0", "/dev/zero", "18M")
			p.overwrite(p.A, 20, 2)
			p.Wait(soon, "the disks are equal", func() bool { return content(p.Rig, p.A) == content(p.Rig, p.B) })
			p.holds(n, "kept", sum)
		})
	}
}
