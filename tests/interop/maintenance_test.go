package interop

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/lab/pair"
)

// TestMaintenance: a real node knows nothing of hb_maint. Ours says so, gives it nothing and takes nothing from it; but
// a stop of heartbeat stops the services, which the real node takes over.
func TestMaintenance(t *testing.T) {
	t.Parallel()
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "real"}, Allow: []string{"no failover from node2"}})
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	if r := p.A.Run("hb_maint", "on", "new disks"); r.Code != 0 || !strings.Contains(r.Out, "node2 does not support maintenance mode") {
		t.Fatalf("hb_maint on: exit %d, %s", r.Code, r.Out)
	}
	p.Must(p.B.Standby("all"))
	p.Stays(pair.Home, 11*time.Second) // it waits for an answer for 10 s
	p.Stop(p.B)
	time.Sleep(3 * time.Second)
	if p.A.Runs("b") || !p.A.Runs("a") {
		t.Errorf("node1 runs a: %v, b: %v; want only a", p.A.Runs("a"), p.A.Runs("b"))
	}
	p.Start(p.B)
	p.Expect(pair.Home, returnLimit)
	p.Stop(p.A)
	p.Expect(pair.AllB, takeoverLimit)
}
