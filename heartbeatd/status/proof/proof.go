// Package proof defines what OK means: each running group has four recent proofs. The package is pure.
//
//	View --> Tracker.Step --> probes --> Tracker.Done --> marks --> Tracker.Show --> GroupView.Proofs --> package health
//	                                                        ^--> reports of the nodes
//
// The active node and the standby each make their part of a proof, and report it to the other as a mark. A proof
// passes only if all its parts have passed recently. No proof starts, stops or moves anything.
package proof

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

// These are the states of a proof. Only Passed and Off allow the status OK.
const (
	Passed  = "passed"
	Off     = "off"     // It does not apply to the group, or the files do not ask for it.
	Missing = "missing" // It has not been made yet.
	Stale   = "stale"
	Failed  = "failed"
)

// states lists them from the best to the worst.
var states = []string{Passed, Off, Missing, Stale, Failed}

// These are the names of the proofs.
const (
	Service   = "service"
	Reachable = "reachable"
	Storage   = "storage"
	Failover  = "failover"
)

// These are their places in the table and in a report.
const (
	service = iota
	reachable
	storage
	failover
	count
)

// maxAge is how long the result of a probe, or the report of a peer, counts as evidence.
const maxAge = 40 * time.Second

var table = [count]struct {
	name          string
	claim, denial string
	without       string // This says why a group has no such proof.
	byStandby     bool   // A standby makes a part of it.
}{
	service:   {Service, "the service works", "the service's check does not pass", "the group has no monitor", false},
	reachable: {Reachable, "clients can reach it", "clients may not reach it", "no TCP port on a virtual IP is known", true},
	storage:   {Storage, "it can store data", "it cannot store data", "the group has no file system to test", false},
	failover:  {Failover, "a failover would work", "it would not survive ", "the group has no standby, or the proof is excluded", true},
}

// These are the kinds of problems that the proofs find.
const (
	KindPending          = "proof_pending"
	KindMissing          = "proof_missing"
	KindNoFailover       = "failover_not_ready"
	KindStopped          = "resource_not_running"
	KindNotListening     = "service_not_listening"
	KindNotAccepting     = "port_not_accepting"
	KindUnreachable      = "port_unreachable"
	KindBlockedOnStandby = "port_blocked_on_standby"
	KindTakenOnStandby   = "port_taken_on_standby"
	KindAlmostFull       = "storage_almost_full"
	KindFull             = "storage_full"
	KindFrozen           = "storage_frozen"
	KindSlow             = "storage_slow"
	KindWriteFailed      = "storage_write_failed"
	KindUnmirrored       = "data_not_mirrored"
	KindMaybeUnmirrored  = "data_maybe_not_mirrored"
	KindUnsynced         = "sync_writes_failed"
	KindDamaged          = "file_system_damaged"
	KindNoRoute          = "default_route_missing"
	KindNoStandbyRoute   = "standby_route_missing"
	KindExpiring         = "certificate_expiring"
	KindExpired          = "certificate_invalid"
	KindOtherVersion     = "database_version_differs"
	KindOwnerUnknown     = "data_owner_unknown"
	KindOwnerMissing     = "data_owner_missing"
	KindOldCollation     = "collation_outdated"
)

// Holds reports whether a proof allows the status OK.
func Holds(p cluster.ProofView) bool { return p.State == Passed || p.State == Off }

// Lacking returns the worst proof of a group, if that does not allow the status OK.
func Lacking(g cluster.GroupView) (worst cluster.ProofView, found bool) {
	for _, p := range g.Proofs {
		if !Holds(p) && (!found || rank(p.State) > rank(worst.State)) {
			worst, found = p, true
		}
	}
	return worst, found
}

func rank(state string) int { return slices.Index(states, state) }

// mark is one node's part of a proof.
type mark struct {
	state string
	at    time.Time // It is zero unless the part has passed.
}

// and returns the worse state and the older time. A part that is off does not count.
func (m mark) and(other mark) mark {
	switch {
	case other.state == Off:
		return m
	case m.state == Off, rank(other.state) > rank(m.state), other.state == m.state && other.at.Before(m.at):
		return other
	}
	return m
}
