package proof

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
)

// This file judges the status of the resources that have no monitor, as with classic files. Many old scripts answer
// wrongly, so a finding is only a warning, and restarts nothing.

const (
	statusEvery = 30 * time.Second
	// statusAge is maxAge for a status. A script may take long, and the groups take turns.
	statusAge = 2 * time.Minute
)

// needsStatus leaves out what the daemon watches by itself, and what runs nothing.
func (p *Plan) needsStatus(s catalog.Spec) bool {
	return !slices.Contains([]catalog.Kind{catalog.VirtualIP, catalog.Route, catalog.Stateless}, s.Kind) && !slices.Contains(p.Exclude, statusExclusion(s.Name))
}

func statusExclusion(name string) string { return "status:" + name }

// Statuses is the Result for Group.Unmonitored. It has the names of the first resource of each sort.
type Statuses struct{ Stopped, Unknown string }

func (s Statuses) judge(t *Tracker, p *Probe) finding {
	const text, remedy = "the status of %s in group %s on %s %s", `if its script cannot tell, add "proofs_exclude %s" to haext.cf`
	group := t.groups[p.Group].Label()
	switch {
	case s.Stopped != "":
		return finding{kind: KindStopped, grace: startTime, text: fmt.Sprintf(text, s.Stopped, group, t.node, "says that it is not running"), remedy: fmt.Sprintf(remedy, statusExclusion(s.Stopped))}
	case s.Unknown != "":
		return finding{kind: KindMissing, grace: startTime, text: fmt.Sprintf(text, s.Unknown, group, t.node, "is unknown"), remedy: fmt.Sprintf(remedy, statusExclusion(s.Unknown))}
	}
	return finding{}
}

func (Statuses) pause(_ time.Time, p *Probe) time.Duration {
	switch {
	case p.since.IsZero():
		return statusEvery
	case p.shown:
		return afterPass
	}
	return afterDoubt
}

// statusMark is the part of the proof Service that needs no monitor. Without "proofs yes" the nodes send no reports, so a
// standby knows only of a failure.
func (t *Tracker) statusMark(now time.Time, v *cluster.View, g int) mark {
	if p := t.probe(g, OfStatuses); p != nil {
		return p.mark(now)
	}
	if hasTrouble(v, v.Groups[g], KindStopped) {
		return mark{state: Failed}
	}
	return mark{state: Off}
}

// knownToOlder gives a finding a kind that cannot stop the hb rolling of 0.6.0, for as long as that may be running.
func (t *Tracker) knownToOlder(f finding) finding {
	if f.kind == KindStopped && t.VerbNoted && !t.Current() {
		f.kind = KindMissing
	}
	return f
}
