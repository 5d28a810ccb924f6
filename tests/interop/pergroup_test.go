package interop

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/pair"
)

// TestPerGroupBesideHeartbeat: "failover per-group" is not enforced beside Heartbeat 3.0.6, and hb_mon says so.
func TestPerGroupBesideHeartbeat(t *testing.T) {
	t.Parallel()
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "real"}})
	notEnforced(p, "node2 runs Heartbeat 3.0.6")
}

// notEnforced gives only node1 the setting. Switchover, failover and failback must work as they do without it.
func notEnforced(p *pair.Pair, why string) {
	p.T.Helper()
	if r := p.A.Run("sh", "-c", "echo failover per-group >/etc/ha.d/haext.cf"); r.Code != 0 {
		p.T.Fatal(r.Out)
	}
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	p.Must(testkit.Wait(moveLimit, "hb_mon says that "+why, func() bool {
		return strings.Contains(p.A.Run("hb_mon", "-1").Out, "failover per-group is not enforced: "+why)
	}))
	settle(p)
	p.Must(p.B.Standby("all"))
	p.Expect(pair.AllA, moveLimit)
	settle(p)
	p.Must(p.A.Standby("LabRsc::b")) // It is the only group of its preferred node.
	p.Expect(pair.Home, moveLimit)

	// Alone, node1 places single groups. It must go back to whole classes when its peer appears.
	settle(p)
	p.Stop(p.B)
	p.Stop(p.A)
	p.Start(p.A)
	p.Expect(pair.AllA, bootLimit)
	p.Start(p.B)
	p.Expect(pair.Home, returnLimit)
	settle(p)
	p.Cut(p.A)
	p.Expect(pair.AllB, takeoverLimit)
	p.Start(p.A)
	p.Expect(pair.Home, returnLimit)
}
