package availability

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// These setups follow docs/how-to/rented-servers.md. eth0 is the private network, and eth2 the public one, on which the
// nodes reach the witness and their gateway, but not each other. The client machine is the load balancer.
const (
	rented     setup = "R"
	rentedRare setup = "R-rare" // The balancer checks every 15 s, and its firewall drops everything but the service.
)

func (s setup) isRented() bool { return s == rented || s == rentedRare }

func (s setup) serviceAddress() string {
	if s.isRented() {
		return "192.0.2.100"
	}
	return virtualIP
}

func (s setup) checkInterval() time.Duration {
	if s == rentedRare {
		return 15 * time.Second
	}
	return 500 * time.Millisecond
}

const (
	rentedInit = `hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --service=postgresql --size=192M --vip=none --set='metrics 9664' --apply -y`

	rentedNetworks = `cd /etc/systemd/network
printf '[Link]\nActivationPolicy=always-down\n' >>eth1.network
sed -i /^Gateway/d eth0.network
sed -i s,/24,/32, eth2.network
printf '[Route]\nDestination=` + witnessAddress + `\n[Route]\nGateway=203.0.113.100\nGatewayOnLink=yes\n' >>eth2.network
networkctl reload
timeout 20 sh -c 'until ip route | grep -q "^default via 203"; do sleep 0.2; done'`

	balancerConfig = `cat >/root/balancer.cfg <<'END'
defaults
    timeout connect 1s
    timeout check 1s
    timeout client 1h
    timeout server 1h
listen postgresql
    bind :5432
    option httpchk GET /active/postgresql
    default-server check port 9664 inter %dms fall %d rise 1 on-marked-down shutdown-sessions
    server serv-a 192.0.2.11:5432
    server serv-b 192.0.2.12:5432
END`
	startBalancer = "systemd-run -q --collect -u balancer -p DefaultDependencies=no haproxy -db -f /root/balancer.cfg"
	closeBalancer = `nft 'add table ip closed; add chain ip closed in { type filter hook input priority 0; };
		add rule ip closed in iifname eth0 ip protocol icmp drop; add rule ip closed in iifname eth0 tcp flags & (syn | ack) == syn tcp dport != 5432 drop'`
)

// rent rebuilds the networks, and starts the load balancer.
func (c *cluster) rent() {
	for _, m := range c.Nodes() {
		c.run(m.Name(), rentedNetworks)
	}
	fall := 3
	if c.installed == rentedRare {
		fall = 1
		c.run("client", closeBalancer)
	}
	c.run("client", fmt.Sprintf(balancerConfig, c.installed.checkInterval().Milliseconds(), fall))
	c.run("client", startBalancer)
}

// saysActive sends the load balancer's check from the node itself.
func saysActive(m *machines.Machine) bool {
	conn, err := m.Dial(m.Address(machines.ClientNet)+":9664", time.Second)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	_, _ = io.WriteString(conn, "GET /active/postgresql HTTP/1.0\r\n\r\n")
	answer, _ := io.ReadAll(conn)
	return strings.HasPrefix(string(answer), "HTTP/1.0 200")
}

// rentedFaults replaces the faults of the parts that a rented server lacks.
func rentedFaults(s setup, list []fault) []fault {
	list = slices.DeleteFunc(list, func(f fault) bool {
		return f.is("data-cables", "disk-error", "disk-hang", "disk-slow", "replication-cable", "link-lossy", "link-64kbit", "client-flaps")
	})
	for _, r := range []role{standby, active} {
		list = append(list, fault{name: "client-drops", role: r, effect: losePackets(100), watch: briefly})
	}
	if s == rentedRare {
		return slices.DeleteFunc(list, func(f fault) bool { return f.role != active || !f.is("client-cable", "client-drops") })
	}
	return append(list,
		fault{name: "client-flaps", role: active, effect: flapOnlyCable, watch: briefly},
		fault{name: "client-lossy", role: standby, effect: together(losePackets(30), readmit)},
		fault{name: "client-lossy", role: active, effect: together(losePackets(30), together(followAdvice, readmit)), total: true},
		fault{name: "balancer-off", role: both, effect: stopBalancer, total: true, stays: true, lasts: defaultWatch, watch: steady},
		fault{name: "apply", role: both, effect: applyAnEdit, stays: true, watch: steady},
		fault{name: "maintenance-stop", role: both, stays: true, watch: briefly,
			effect: command("hb maint on -y && systemctl stop heartbeat", "systemctl start heartbeat && sleep 5 && hb maint off -y")})
}

// losePackets drops a share of a node's packets on the private network, in both directions. The carrier stays.
func losePackets(percent int) effect {
	return func(c *cluster, m *machines.Machine, on bool) error {
		match := func(side string) string {
			return fmt.Sprintf("%s %q numgen random mod 101 <= %d", side, m.Port(machines.ClientNet), percent)
		}
		return together(drop("bridge", "prerouting", match("iifname")), drop("bridge", "postrouting", match("oifname")))(c, m, on)
	}
}

// flapOnlyCable lets the node boot before its peer has taken over. The limit of the outage would not show that there is no
// failover, because a commit may fall between two flaps.
func flapOnlyCable(c *cluster, m *machines.Machine, on bool) error {
	c.setSlowBoot(false)
	if err := flap(c, m, on); err != nil || !on || c.owns(c.peer(m)) {
		return err
	}
	return fmt.Errorf("the service has not left the node whose cable flaps:\n%s", c.status())
}

// lossyRemedy is that of the runbook for a lossy active node, first for the standby. The test reads it there.
var lossyRemedy = regexp.MustCompile("(?s)\n## A node loses packets\n.*?On the standby, run `(.*?)`.*?```text\n(.*?)```")

// followAdvice waits until the standby is outdated. It then holds the clients back, lets the mirror catch up, and takes
// the lossy node off the network.
func followAdvice(c *cluster, m *machines.Machine, on bool) error {
	if !on {
		_ = c.onBoth(func(m *machines.Machine) error { return shell(m, "drbdadm adjust all") }) // A node may be booting.
		return shell(m, "ip link set eth0 up")
	}
	for _, sign := range []string{"hb status -v | grep -q a-node-loses-packets", "drbdadm dstate all | grep -q /Outdated"} {
		if !testkit.Poll(time.Minute, func() bool { return shell(m, sign) == nil }) {
			return fmt.Errorf("%q fails on the lossy node:\n%s", sign, c.status())
		}
	}
	runbook, err := os.ReadFile("../../docs/recovery/runbook.md")
	must(c.t, err)
	must(c.t, stopBalancer(c, m, true))
	remedy, began := lossyRemedy.FindStringSubmatch(string(runbook)), time.Now()
	c.run(c.peer(m).Name(), remedy[1])
	if out, code := c.Run(15*time.Minute, m.Name(), "sh", "-c", remedy[2]); code != 0 {
		return fmt.Errorf("the remedy has ended with %d after %v: %s", code, time.Since(began), out)
	}
	c.t.Logf("the remedy took %v", time.Since(began))
	return stopBalancer(c, m, false)
}

func stopBalancer(c *cluster, _ *machines.Machine, on bool) error {
	return command("systemctl stop balancer", startBalancer)(c, c.Machine("client"), on)
}

// applyAnEdit makes both daemons restart in place.
func applyAnEdit(c *cluster, _ *machines.Machine, on bool) error {
	if on {
		c.run("serv-a", fmt.Sprintf("echo 'env EDITED=%d' >>/etc/ha.d/ha.cf; hb apply -y", time.Now().Unix()))
	}
	return nil
}
