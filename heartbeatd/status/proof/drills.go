package proof

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/wording"
)

// drillFacts are what the nodes exchange for the standby drills of a group.
type drillFacts struct {
	settings uint32    // cSTAMP covers the settings in the owner's file systems.
	verb     bool      // v says that a verb of hb runs on the node.
	tested   time.Time // tAGE is the standby's last drill, if that has passed and still applies.
}

func (f drillFacts) append(text []byte, now time.Time) []byte {
	if f.settings != 0 {
		text = fmt.Appendf(text, ",c%d", f.settings)
	}
	if f.verb {
		text = append(text, ",v"...)
	}
	if !f.tested.IsZero() {
		text = fmt.Appendf(text, ",t%d", max(now.Sub(f.tested), 0)/time.Second)
	}
	return text
}

func parseDrillFacts(fields []string, now time.Time) (f drillFacts) {
	for _, field := range fields {
		switch n, err := strconv.ParseUint(field[min(len(field), 1):], 10, 32); {
		case field == "v":
			f.verb = true
		case err != nil:
		case field[0] == 'c':
			f.settings = uint32(n)
		case field[0] == 't':
			f.tested = now.Add(-time.Duration(n) * time.Second)
		}
	}
	return f
}

func (t *Tracker) ownDrillFacts(v *cluster.View, g int) drillFacts {
	f := drillFacts{verb: t.VerbRuns, tested: v.DrillOf(v.Groups[g]).Tested}
	if !slices.ContainsFunc(t.probes[g], func(p *Probe) bool { return p.Dir != "" && p.settings == 0 }) {
		for _, p := range t.probes[g] {
			f.settings += p.settings
		}
	}
	return f
}

// OwnerFacts returns the stamp of the settings in the file systems of group g, or 0, and whether its owner runs a verb.
func (t *Tracker) OwnerFacts(now time.Time, g int) (settings uint32, verbRuns bool) {
	if g >= len(t.own) {
		return 0, false
	}
	e := t.entryOf(now, t.groups[g].Owner, g)
	return e.drill.settings, e.drill.verb
}

// basis says how a failover is known to work.
func basis(now, tested time.Time) string {
	if tested.IsZero() {
		return " (predicted)"
	}
	return " (tested " + wording.Age(max(now.Sub(tested), 0)) + " ago)"
}
