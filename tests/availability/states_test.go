package availability

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/s3test"
	"example.org/classicha.git/tests/kit/testkit"
)

// lack is what a state takes away from the cluster.
type lack int

const (
	aCopy      lack = iota + 1 // Only the active node has the data.
	aLink                      // The standby reaches no clients, or neither the witness nor a BMC.
	aBMC                       // It is the BMC of the node with the state's role.
	theVote                    // The witness is down.
	management                 // The cluster is in maintenance mode.
)

// state is the condition of the cluster before the fault. The zero value is a healthy cluster.
type state struct {
	name    string
	role    role
	effect  effect
	lacks   lack   // A state that lacks nothing and fails over is repaired before the fault.
	reached string // This command succeeds on the active node once the cluster is in the state.

	failsOver     bool // The service moves first. The roles in the cell's fault are those after that move.
	moves         bool // The service may move at any time.
	endsWithFault bool // The state is repaired as soon as the fault has been injected.
}

func (s state) String() string { return cmp.Or(s.name, "fresh") }

// sample has the cells of STATE=sample.
var sample = map[setup][]string{
	"F": {
		"after-monitor:postgres-crashes/active", "active-disk-gone:partition/standby", "outdated:power/active",
		"after-slow-fence:slow-bmc/standby", "after-power:controller-error/active",
	},
	"W": {"active-disk-gone:replication-cable/both", "after-isolation:cords/active", "evicted:cords/standby", "rolling:cords/active"},
	"FW": {
		"maintenance:power/standby", "witness-down:power/standby", "active-bmc-down:all-cables/active", "resync:power/active",
		"after-link:site-standby-returns/both", "preferred-stale:power/active",
	},
}

// states lists the states of a setup.
func states(s setup) []state {
	const (
		noticed    = "! " + isOK
		peerBehind = "drbdadm dstate r0 | grep -E 'UpToDate/(Outdated|Diskless|Inconsistent)'"
		slowResync = "drbdadm disk-options --c-plan-ahead=0 --resync-rate=250k r0 && drbdadm invalidate r0"
	)
	list := []state{
		{},
		{name: "after-switchover", role: active, effect: command("hb_standby", ""), failsOver: true},
		{name: "after-power", role: active, effect: power, failsOver: true},
		{name: "after-isolation", role: active, effect: cables(allCables...), failsOver: true},
		{name: "after-link", role: active, effect: cables(machines.ClientNet), failsOver: true},
		{name: "after-monitor", role: active, effect: crashes, failsOver: true},
		{name: "after-disk", role: active, effect: disk(machines.DiskFails), failsOver: true},
		{name: "maintenance", role: both, effect: command("hb maint on", "hb maint off; sleep 3"), lacks: management, reached: noticed},
		{name: "active-disk-gone", role: active, effect: disk(machines.DiskFails), lacks: aCopy, reached: peerBehind, failsOver: true},
		{name: "standby-disk-gone", role: standby, effect: disk(machines.DiskFails), lacks: aCopy, reached: peerBehind},
		{name: "evicted", role: standby, effect: together(disk(machines.DiskSlow), readmit), lacks: aCopy, reached: "drbdadm status r0 | grep evicted"},
		{name: "resync", role: standby, effect: command(slowResync, "drbdadm adjust r0"), lacks: aCopy, reached: "drbdadm cstate r0 | grep SyncSource"},
		{name: "replication-down", role: both, effect: cables(machines.ReplicationNet), lacks: aCopy, reached: peerBehind},
		{name: "outdated", role: both, effect: cables(machines.ReplicationNet), lacks: aCopy, reached: peerBehind, endsWithFault: true},
		{name: "client-down", role: standby, effect: cables(machines.ClientNet), lacks: aLink, reached: noticed},
		{name: "management-down", role: standby, effect: cables(machines.ManagementNet), lacks: aLink, reached: noticed},
		{name: "rolling", role: both, effect: rolling, moves: true},
	}
	if s.hasWitness() {
		list = append(list, state{name: "witness-down", role: both, effect: witnessPower, lacks: theVote, reached: noticed})
	}
	if s.hasVote() {
		list = append(list, state{name: "preferred-stale", role: both, effect: staleOnPreferred, lacks: aCopy, reached: peerBehind})
	}
	if s.hasBucket() {
		list = append(list, state{name: "witness-down", role: both, effect: storeFault(s3test.Silent, "does not answer within"), lacks: theVote})
	}
	if s.hasFencing() {
		bmc := func(_ *cluster, m *machines.Machine, on bool) error { return m.ConnectBMC(!on) }
		list = append(list,
			state{name: "after-slow-fence", role: active, effect: together(slowBMCs, cables(allCables...)), failsOver: true},
			state{name: "active-bmc-down", role: active, effect: bmc, lacks: aBMC},
			state{name: "standby-bmc-down", role: standby, effect: bmc, lacks: aBMC})
	}
	return list
}

// staleOnPreferred leaves the service on serv-b, and serv-a with a disk that only heartbeatd knows to be out of date.
func staleOnPreferred(c *cluster, _ *machines.Machine, on bool) error {
	a, b := c.Machine("serv-a"), c.Machine("serv-b")
	if !on {
		return cables(machines.ReplicationNet)(c, a, false)
	}
	c.setSlowBoot(false)
	if err := errors.Join(cords(c, a, true), cables(machines.ReplicationNet)(c, a, true)); err != nil {
		return err
	}
	return errors.Join(
		testkit.Wait(time.Minute, "serv-b serves alone", func() bool {
			return b.HasAddress(virtualIP) && shell(b, "drbdadm dstate r0 | grep UpToDate/Outdated") == nil
		}),
		cords(c, a, false),
		testkit.Wait(time.Minute, "serv-a is back", func() bool { return shell(a, "grep stale /var/lib/heartbeat/hb_copies") == nil }))
}

// rolling starts hb rolling, and returns when it patches the standby. The switchover is due three seconds later.
// The verb runs on serv-a, which has the ssh key.
func rolling(c *cluster, m *machines.Machine, on bool) error {
	mark := fmt.Sprint("/run/patched-", time.Now().Unix())
	start := "systemd-run --collect -u rolling -p User=root hb rolling -y 'touch " + mark + "; sleep 3'"
	if err := command(start, "systemctl stop rolling")(c, c.Machine("serv-a"), on); err != nil || !on {
		return err
	}
	return testkit.Wait(time.Minute, "hb rolling patches the standby", func() bool { return shell(c.peer(m), "test -e "+mark) == nil })
}

// enter brings a healthy cluster into a state.
func (t *trial) enter(s state) {
	if s.effect == nil {
		return
	}
	t.setSlowBoot(true)
	t.inject(fault{name: s.name, role: s.role, effect: s.effect})
	if s.lacks == aBMC {
		t.damaged = nil
	}
	if s.failsOver {
		must(t.t, testkit.Wait(time.Minute, "the service moves in the state "+s.name, t.hasMoved))
	}
	must(t.t, testkit.Wait(time.Minute, "the cluster serves in the state "+s.name, func() bool {
		owners := t.owners()
		return len(owners) == 1 && shell(owners[0], s.reached) == nil && t.client.served(2*time.Second)
	}))
	repaired := s.failsOver && s.lacks == 0
	if repaired {
		t.setSlowBoot(false)
		must(t.t, t.repairs[0]())
		t.await(defaultHeal, isRedundant)
		must(t.t, t.restore())
	}
	t.recordResets()
	for i := range t.result.resets {
		t.result.resets[i] += " before the fault"
	}
	if repaired {
		t.repairs, t.damaged = nil, nil
	}
	if s.failsOver || s.lacks == aCopy && t.hasMoved() {
		t.wasActive = t.peer(t.wasActive)
	}
}

func TestSampleRequiresTheService(t *testing.T) {
	for s, names := range sample {
		for _, name := range names {
			if cells := cellsOf(name, []setup{s}); len(cells) != 1 || cells[0].exempt() {
				t.Errorf("%s in %s selects %v, want one cell that is not exempt", name, s, cells)
			}
		}
	}
}
