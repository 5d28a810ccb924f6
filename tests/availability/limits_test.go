package availability

import (
	"slices"
	"strings"
	"time"
)

func (f fault) is(names ...string) bool { return slices.Contains(names, f.name) }

func (f fault) returnsAlone() bool { return f.is("site-active-returns", "site-standby-returns") }

// silences reports whether the nodes stop hearing each other, so that only a fence device, a vote or a lease can decide.
func (f fault) silences() bool {
	return f.is("power", "cords", "rack", "all-cables", "partition", "slow-bmc", "deaf", "deaf-udp", "pause-30s", "heartbeatd-stop", "controller-error", "controller-hang")
}

// needsStandby reports whether the active node cannot continue to serve by itself.
func (f fault) needsStandby() bool {
	return f.is("site-standby-returns") ||
		f.role == active && !f.is("drbdd-kill", "drbdd-stop", "heartbeatd-kill", "management-cable", "postgres-kill", "postgres-stop")
}

func (c cell) canVote() bool { return c.setup.hasVote() && c.state.lacks != theVote && !c.is("rack") }

// canFence reports whether the node that the fault hits can be fenced. After "rack", that would need the vote.
func (c cell) canFence() bool {
	return c.setup.hasFencing() && !c.is("cords", "rack") && c.state.lacks != management && (c.state.lacks != aBMC || c.state.role != c.role)
}

// needsLease reports whether the active node must wait for the end of failover_lease, which only the setup F has.
func (c cell) needsLease() bool {
	return c.role == standby && c.silences() && !c.setup.hasVote() && !c.canFence()
}

// needsBoot reports whether the standby must power on the only node that has the data. That boot is not delayed.
func (c cell) needsBoot() bool {
	return c.state.lacks == aCopy && c.is("power") && c.role == active && c.canFence()
}

// racesBlindly reports whether the exception unmeasuredFenceTime of docs/specs/invariants.md applies. Such a cell fails,
// and runs only if STATE names it.
func (c cell) racesBlindly() bool {
	return c.is("slow-bmc") && !c.canVote() && c.state.name != "after-slow-fence"
}

// exempt reports whether only safety is required.
func (c cell) exempt() bool {
	switch {
	case c.second != nil:
		return true
	case c.setup == classic: // Nothing watches the client link, and silence is proof.
		return c.role == active && c.is("client-cable", "data-cables")
	case c.setup == plain && c.role == active && c.is("data-cables"): // These are all of its heartbeat links.
		return true
	case c.is("fs-full"): // Both copies are full.
		return true
	case c.state.lacks == management && (c.role == active || strings.HasPrefix(c.name, "site-")): // The operator has forbidden any start.
		return true
	case c.needsStandby() && (c.state.lacks == aCopy || c.state.lacks == aLink): // The standby lacks the data, the clients or any proof.
		return !c.needsBoot()
	case c.returnsAlone(): // The missing node may have continued alone.
		return !c.canVote()
	}
	return c.silences() && !c.canVote() && !c.canFence() && !c.needsLease() // The survivor cannot distinguish this from its own isolation.
}

// limit returns the longest acceptable outage.
func (c cell) limit() time.Duration {
	switch {
	case c.role == active && c.setup.isRented() && c.is("client-cable", "client-drops"):
		return 20*time.Second + c.setup.checkInterval()
	case c.role == active && c.state.name == "" && (c.setup == "W" || c.setup == "FW" || c.setup == rented) && !c.is("client-lossy") && !c.is("postgres-stop"):
		return 25 * time.Second
	case c.role == active, strings.HasPrefix(c.name, "site-"):
		return 45 * time.Second
	case c.needsLease() && c.setup.hasFencing():
		return 30 * time.Second
	case c.is("slow-bmc") && !c.canVote():
		return 15*time.Second + slowOff
	}
	return 15 * time.Second
}
