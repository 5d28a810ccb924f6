package availability

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

// role names the node that a fault hits, by what the node did before the fault.
type role string

const (
	active  role = "active"
	standby role = "standby"
	both    role = "both" // The fault is in neither node. Its effect is called with the active node.
)

// effect injects a fault if on is true, and otherwise repairs it.
type effect func(c *cluster, m *machines.Machine, on bool) error

// fault is one row of the matrix.
type fault struct {
	name   string
	role   role
	effect effect
	lasts  time.Duration // If this is not 0, the fault ends by itself.
	watch  time.Duration // replaces defaultWatch
	heal   time.Duration // replaces defaultHeal
	total  bool          // No node can serve, so the outage counts from the return of the network or the power.
	stays  bool          // A failover fails the cell.
}

func (f fault) String() string { return f.name + "/" + string(f.role) }

var (
	dataCables = []machines.Segment{machines.ClientNet, machines.ReplicationNet}
	allCables  = []machines.Segment{machines.ClientNet, machines.ReplicationNet, machines.ManagementNet}
)

const (
	postgres = "postgresql@$(ls /etc/postgresql)-main"
	briefly  = 15 * time.Second
	slowOff  = 8 * time.Second // A slow BMC needs this time to cut the power.
)

// faults lists the single faults of a setup.
func faults(s setup) []fault {
	list := []fault{{name: "none", role: both, effect: command("true", ""), watch: steady}} // This shows the noise of the host.
	for _, f := range []fault{
		{name: "power", effect: power},
		{name: "cords", effect: cords},
		{name: "reboot", effect: command("systemd-run -q --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot", "")},
		{name: "drbdd-kill", effect: kill("main", "drbdd"), watch: briefly},
		{name: "drbdd-stop", effect: hang("main", "drbdd")},
		{name: "heartbeatd-kill", effect: kill("main", "heartbeat")},
		{name: "heartbeatd-stop", effect: hang("main", "heartbeat")},
		{name: "client-cable", effect: cables(machines.ClientNet), watch: briefly},
		{name: "data-cables", effect: cables(dataCables...)},
		{name: "all-cables", effect: cables(allCables...)},
		{name: "deaf", effect: deaf("ether type ip")},
		{name: "deaf-udp", effect: deaf("ip protocol udp")},
		{name: "pause-30s", effect: pause, lasts: 30 * time.Second, watch: 38 * time.Second},
		{name: "disk-error", effect: disk(machines.DiskFails), watch: briefly, heal: briefly},
		{name: "disk-hang", effect: disk(machines.DiskHangs)},
		{name: "disk-slow", effect: together(disk(machines.DiskSlow), readmit)},
		{name: "controller-error", effect: controller(machines.DiskFails)},
		{name: "controller-hang", effect: controller(machines.DiskHangs)},
		{name: "oom", effect: command(oomKiller, "")},
	} {
		for _, f.role = range []role{standby, active} {
			list = append(list, f)
		}
	}
	if s.hasWitness() {
		list = append(list, shortOutages()...)
		list = append(list, fault{name: "witness-down", role: both, effect: witnessPower},
			fault{name: "rack", role: standby, effect: together(power, witnessPower)}) // The standby's BMC keeps its power.
	}
	if s.hasFencing() {
		list = append(list, fault{name: "slow-bmc", role: standby, effect: together(slowBMCs, partition)})
	}
	if s.hasBucket() {
		list = append(list, bucketFaults()...)
	}
	list = append(list,
		switchOutage("switch", 18, allCables), // The network returns while a fence agent may still be trying.
		switchOutage("switch", 30, allCables),
		switchOutage("data-switch", 30, dataCables),
		fault{name: "replication-cable", role: both, effect: cables(machines.ReplicationNet)},
		fault{name: "partition", role: standby, effect: partition}, // The standby must lose, and may be fenced.
		fault{name: "management-cable", role: active, effect: cables(machines.ManagementNet), watch: briefly},
		fault{name: "client-flaps", role: active, effect: flap, watch: briefly},
		fault{name: "link-lossy", role: both, effect: together(lossyLink, readmit), watch: 45 * time.Second},
		fault{name: "link-64kbit", role: both, effect: together(slowLink, readmit), watch: 45 * time.Second},
		fault{name: "gateway-silent", role: both, effect: drop("ip", "input", "icmp type echo-request")},
		fault{name: "postgres-kill", role: active, effect: kill("all", postgres), watch: briefly},
		fault{name: "postgres-crashes", role: active, effect: crashes},
		fault{name: "postgres-stop", role: active, effect: hang("all", postgres)},
		sitePowerCut("site-both-return", active, standby),
		sitePowerCut("site-active-returns", active),
		sitePowerCut("site-standby-returns", standby),
		fault{name: "fs-full", role: active, effect: fill, watch: briefly},
	)
	if s == classic {
		return cutsOnly(list)
	} else if s.isRented() {
		return rentedFaults(s, list)
	}
	return list
}

func power(_ *cluster, m *machines.Machine, on bool) error {
	if on {
		return m.PowerOff()
	}
	return m.PowerOn()
}

// cords cuts the power of a node and of its BMC.
func cords(c *cluster, m *machines.Machine, on bool) error {
	return errors.Join(m.ConnectBMC(!on), power(c, m, on))
}

func witnessPower(c *cluster, _ *machines.Machine, on bool) error {
	return power(c, c.Machine("witness"), on)
}

func pause(_ *cluster, m *machines.Machine, on bool) error { return m.Pause(on) }

// errNoTarget means that a command found no running machine, process or file system. In a pair, the first fault can cause that.
var errNoTarget = errors.New("the fault was not injected")

func command(inject, repair string) effect {
	return func(_ *cluster, m *machines.Machine, on bool) error {
		if !on {
			_ = shell(m, repair) // The cluster may have ended the process or reset the node.
		} else if err := shell(m, inject); err != nil {
			return fmt.Errorf("%w: %w", errNoTarget, err)
		}
		return nil
	}
}

func signal(name, who, unit string) string {
	return fmt.Sprintf("systemctl kill --signal=%s --kill-who=%s %s", name, who, unit)
}

func kill(who, unit string) effect { return command(signal("KILL", who, unit), "") }

func hang(who, unit string) effect {
	return command(signal("STOP", who, unit), signal("CONT", who, unit))
}

func cables(segments ...machines.Segment) effect {
	return func(_ *cluster, m *machines.Machine, on bool) (err error) {
		for _, segment := range segments {
			err = errors.Join(err, m.PullCable(segment, on))
		}
		return err
	}
}

func disk(state machines.DiskState) effect {
	return func(_ *cluster, m *machines.Machine, on bool) error {
		if on {
			return m.SetDisk(state)
		}
		return m.SetDisk(machines.DiskWorks)
	}
}

// controller hits the system disk and the data disk.
func controller(state machines.DiskState) effect {
	return func(_ *cluster, m *machines.Machine, on bool) error {
		switch {
		case on:
			return errors.Join(m.SetSystemDisk(state), m.SetDisk(state))
		case state == machines.DiskFails: // The operator replaces the controller.
			return errors.Join(m.PowerOff(), m.SetDisk(machines.DiskWorks), m.PowerOn())
		}
		return errors.Join(m.SetSystemDisk(machines.DiskWorks), m.SetDisk(machines.DiskWorks))
	}
}

// oomKiller does the worst that the OOM killer can do to a node: it kills each process of a service that is not exempt.
// On a host without CAP_SYS_RESOURCE, the daemons cannot exempt themselves, and are killed too.
const oomKiller = `for pid in $(find /sys/fs/cgroup/system.slice -name cgroup.procs -exec cat {} +); do
	if read -r score </proc/$pid/oom_score_adj && [ "$score" != -1000 ]; then victims="$victims $pid"; fi
done
kill -KILL $victims || test -n "$victims"`

// crashes kills PostgreSQL after each restart, until the service has moved or does not return.
func crashes(c *cluster, m *machines.Machine, on bool) error {
	for i := 0; on && i < 5 && (i == 0 || c.owns(m)); i++ {
		if err := kill("all", postgres)(c, m, true); err != nil {
			return err
		}
		killed := time.Now().Add(commitInterval)
		if !testkit.Poll(briefly, func() bool { return !c.client.firstAfter(killed).IsZero() && c.client.served(2*time.Second) }) {
			break
		}
	}
	return nil
}

func together(first, second effect) effect {
	return func(c *cluster, m *machines.Machine, on bool) error {
		return errors.Join(first(c, m, on), second(c, m, on))
	}
}

// readmit ends the pause of an evicted peer at the repair. Repeated evictions make that pause long, and disk-hang
// shows that it ends by itself.
func readmit(c *cluster, _ *machines.Machine, on bool) error {
	if !on {
		_ = c.onBoth(func(m *machines.Machine) error { return shell(m, "drbdadm net-options all") }) // A node may be off.
	}
	return nil
}

func slowBMCs(c *cluster, _ *machines.Machine, on bool) error {
	var delay time.Duration
	if on {
		delay = slowOff
	}
	for _, m := range c.Nodes() {
		m.DelayBMC(delay)
	}
	return nil
}

// partition drops all packets between the nodes. Both still reach the clients, the BMCs and the witness.
func partition(c *cluster, m *machines.Machine, on bool) error {
	return drop("bridge", "forward", fmt.Sprintf(`iifname { %s, %s } oifname { %[1]s, %[2]s }`, portsOf(m), portsOf(c.peer(m))))(c, m, on)
}

func portsOf(m *machines.Machine) string {
	return fmt.Sprintf("%q, %q, %q", m.Port(allCables[0]), m.Port(allCables[1]), m.Port(allCables[2]))
}

// drop makes the switch or the gateway drop the packets that match an nftables expression.
func drop(family, hook, match string) effect {
	return func(c *cluster, _ *machines.Machine, on bool) error {
		table := fmt.Sprintf("%s fault%x", family, crc32.ChecksumIEEE([]byte(match)))
		if !on {
			return c.Shell(fmt.Sprintf("nft 'add table %s; delete table %[1]s'", table)) // The faults of a pair may share the table.
		}
		return c.Shell(fmt.Sprintf(`nft 'add table %s; add chain %[1]s lose { type filter hook %s priority 0; };
			add rule %[1]s lose %[3]s drop'`, table, hook, match))
	}
}

// deaf drops the matching packets to a node, as its firewall might. The node can still send.
func deaf(match string) effect {
	return func(c *cluster, m *machines.Machine, on bool) error {
		return drop("bridge", "postrouting", "oifname { "+portsOf(m)+" } "+match)(c, m, on)
	}
}

// flap pulls the client cable for less than a port needs to renegotiate, until the service has moved or a minute has passed.
func flap(c *cluster, m *machines.Machine, on bool) (err error) {
	for end := time.Now().Add(time.Minute); on && !c.owns(c.peer(m)) && time.Now().Before(end); time.Sleep(time.Second) {
		err = errors.Join(err, m.PullCable(machines.ClientNet, true))
		time.Sleep(3500 * time.Millisecond)
		err = errors.Join(err, m.PullCable(machines.ClientNet, false))
	}
	return err
}

func lossyLink(c *cluster, m *machines.Machine, on bool) error {
	ports := fmt.Sprintf("iifname { %q, %q }", m.Port(machines.ReplicationNet), c.peer(m).Port(machines.ReplicationNet))
	return drop("bridge", "forward", ports+" numgen random mod 100 < 20")(c, m, on)
}

func slowLink(c *cluster, _ *machines.Machine, on bool) error {
	return c.onBoth(func(m *machines.Machine) error {
		port := m.Port(machines.ReplicationNet)
		if on && m.On() {
			return c.Shell("tc qdisc add dev " + port + " root tbf rate 64kbit burst 4k latency 300ms")
		}
		return c.Shell("tc qdisc del dev " + port + " root || :") // A reset removes the port.
	})
}

func fill(c *cluster, m *machines.Machine, on bool) error {
	if !on {
		_ = c.onBoth(func(m *machines.Machine) error { return shell(m, "rm -f /var/lib/postgresql/filler") }) // A node may be off.
	} else if out, code := c.Run(time.Minute, "fill", m.Name(), "/var/lib/postgresql"); code != 0 {
		return fmt.Errorf("%w: %s", errNoTarget, out)
	}
	return nil
}

// shortOutages end before, during and after the pause and the stop time.
func shortOutages() (list []fault) {
	for _, seconds := range []int{2, 4, 7, 10, 13} {
		list = append(list, switchOutage("switch", seconds, allCables))
	}
	return list
}

func switchOutage(name string, seconds int, segments []machines.Segment) fault {
	return fault{
		name: fmt.Sprintf("%s-%ds", name, seconds), role: both, total: true, stays: true, lasts: time.Duration(seconds) * time.Second, watch: briefly,
		effect: func(c *cluster, _ *machines.Machine, on bool) error {
			return c.onBoth(func(m *machines.Machine) error { return cables(segments...)(c, m, on) })
		},
	}
}

// sitePowerCut cuts the power of both nodes and their BMCs, but not of the witness. Some nodes return after 10 s.
func sitePowerCut(name string, returning ...role) fault {
	return fault{name: name, role: both, total: true, watch: steady, effect: func(c *cluster, wasActive *machines.Machine, on bool) error {
		c.setSlowBoot(false)
		return c.onBoth(func(m *machines.Machine) error {
			if err := cords(c, m, on); err != nil || !on || !slices.Contains(returning, roleOf(m, wasActive)) {
				return err
			}
			time.Sleep(10 * time.Second)
			return cords(c, m, false)
		})
	}}
}

func roleOf(m, wasActive *machines.Machine) role {
	if m == wasActive {
		return active
	}
	return standby
}
