package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// TestNetworkComesLate: after a power cut both machines start heartbeat before their interfaces have
// an address, and one gets it later than the other. Nobody is taken for dead, whatever initdead
// says, no service runs twice, and both end in service.
func TestNetworkComesLate(t *testing.T) {
	t.Parallel()
	for _, media := range []string{"bcast", "ucast", "mcast"} {
		t.Run(media, func(t *testing.T) {
			t.Parallel()
			oursOnly(t, "does not start without a network")
			p := pair.New(t, pair.Config{Roles: roles(t), Media: media, Initdead: "3"})
			nodes := []*lab.Node{p.A, p.B}
			address := map[*lab.Node]string{}
			begin := time.Now()
			for _, n := range nodes {
				out := n.Run("ip", "-4", "-o", "addr", "show", "dev", "eth0").Out
				if f := strings.Fields(out); len(f) > 3 {
					address[n] = f[3]
				}
				if r := n.Run("ip", "-4", "addr", "flush", "dev", "eth0"); r.Code != 0 || address[n] == "" {
					t.Fatalf("address %q: %s", out, r.Out)
				}
			}
			p.Start(nodes...)
			for i, n := range nodes {
				if _, err := n.WaitLog(begin, "no heartbeat link has a network yet", bootLimit); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Duration(4*(1-i)) * time.Second) // longer than initdead
			}
			for _, n := range nodes {
				if r := n.Run("ip", "addr", "add", address[n], "brd", "+", "dev", "eth0"); r.Code != 0 {
					t.Fatal(r.Out)
				}
				time.Sleep(time.Second)
			}
			p.Expect(pair.Home, bootLimit)
			for _, n := range nodes {
				p.Quiet(n, begin, "is dead")
			}
		})
	}
}
