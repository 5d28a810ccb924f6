package design

import (
	"slices"
	"time"
)

// Stage is a part of a Difference that must be in effect on all nodes before the next part begins.
//
// The nodes reload one after the other, so they are up to one stage apart. The daemons make that safe within a stage: each
// node is declared dead by the deadtime that it has announced, and its peer waits for the stop time that it has promised.
type Stage int

// These are the stages in their order.
const (
	Prepare Stage = iota // The cluster stops relying on a protection that will go, and gets what a new one needs.
	Protect              // Protections come and go.
	Rely                 // The cluster relies on the new protections, and loses the lines that have no effect any more.
	Drbdd                // drbdd.cf is last, because evict-after needs track_copies.
	Stages               // This is their number.
)

// Stage returns the changes of one stage.
func (d Difference) Stage(s Stage) []Change {
	next := d.present.clone()
	for _, c := range d.Changes {
		next[c.Key] = c.Value
	}
	return slices.DeleteFunc(slices.Clone(d.Changes), func(c Change) bool { return d.stageOf(c, next) != s })
}

// stageOf takes the values that the cluster has after all changes.
func (d Difference) stageOf(c Change, next Values) Stage {
	timings, losesWitness := Rely, d.present[witnessKey] != "" && next[witnessKey] == ""
	if next.time("deadtime") > d.present.time("deadtime") {
		timings = Prepare
	}
	switch {
	case c.File == DrbddCF:
		return Drbdd
	case c.Name == "respawn", c.Name == "initdead" && losesWitness && next.time(c.Name) > d.present.time(c.Name):
		return Prepare
	case c.Name == "keepalive" && d.present.time("keepalive") > time.Second: // A peer that answers rarely would look dead.
		return Prepare
	case slices.Contains(timingNames, c.Name), slices.Contains(timeoutNames, c.Name), c.Name == "initdead", c.Name == "ping-timeout":
		return timings
	case timingsOf(next) != timingsOf(d.present) && (c.Resource != "" || c.Key == noQuorumKey && c.Time() > 0 && c.Have != "" && Setting{Value: c.Have}.Time() > 0):
		return timings // After an interruption, a value of the other timings would count as the operator's.
	case c.Name == "failover_lease" && c.Value != "" && !c.off(): // The parser compares it with the timings and stonith_delay.
		if c.Time() > duration(c.Have) {
			return Prepare
		}
		return Rely
	case slices.Contains(BootWaits, c.Name) && losesWitness, c.Name == "failover_lease" && c.Value == "" && timings == Prepare:
		return Prepare
	case slices.Contains(BootWaits, c.Name) && c.Value == bootWait, c.Name == "failover_lease" && c.Value != "":
		return Rely
	case c.Key == witnessKey && next[noQuorumKey] == "freeze": // Beside a witness, that policy would still use it.
		return Protect
	case losesWitness && c.Name != "no_quorum" && c.Name != "no_quorum_pause": // The witness line shows that the removal is not finished.
		return Rely
	}
	return Protect
}
