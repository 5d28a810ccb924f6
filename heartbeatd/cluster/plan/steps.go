package plan

import (
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
)

// Plan is what a node does for a change. It first stops Stops from the last to the first. It then starts the absent
// resources of each running line in order, as far as the start gate lets it.
type Plan struct {
	Stops   []Resource
	Lines   []LineState // There is one for each line of the new model.
	From    []int       // Each new line continues the old line of this index, or -1 if it is new.
	Toggled []int       // These new lines have gained or lost their stopped line. Only Change sets it.
}

// Change returns the plan for going from one model to the next, or why that would harm the running cluster.
func Change(old, next Model, s State) (Plan, error) {
	if err := refusal(old, next, s); err != nil {
		return Plan{}, err
	}
	p := Steps(old.Lines, next.Lines, s)
	for i, from := range p.From {
		if was := from >= 0 && old.Lines[from].Disabled; was != next.Lines[i].Disabled {
			p.Toggled = append(p.Toggled, i)
		}
	}
	return p, nil
}

// Steps returns the plan for a change that is already in force.
func Steps(old, next []Line, s State) Plan {
	p := Plan{Lines: make([]LineState, len(next)), From: lineage(old, next)}
	started, origins := survey(old, s)
	kept := map[string]bool{}
	for i, l := range next {
		state := LineState{Due: true, Edited: true}
		if from := p.From[i]; from >= 0 {
			state = successor(old[from], l, s.Lines[from], origins)
		}
		for _, r := range l.Resources {
			kept[r.call()] = kept[r.call()] || state.Runs
		}
		p.Lines[i] = state
	}
	for i, l := range next {
		if p.Lines[i].Runs && p.Lines[i].Edited {
			for _, r := range startedTooEarly(started[p.From[i]], l) {
				delete(kept, r.call())
			}
		}
	}
	up := map[string]bool{}
	for _, resources := range started {
		for _, r := range resources {
			up[r.call()] = true
		}
		p.stopRemoved(resources, kept)
	}
	p.stopRemoved(s.Leftovers, kept)
	for _, r := range p.Stops {
		delete(up, r.call())
	}
	for i, l := range next {
		state := &p.Lines[i]
		for at, r := range l.Resources {
			if state.Runs && !up[r.call()] {
				state.Absent, state.Edited = append(state.Absent, Absent{at, origins[r.ID]}), true
			}
		}
		state.Edited = state.Edited || len(s.Leftovers) > 0
	}
	return p
}

// survey returns the started resources of each old line, and the origin of each identity.
func survey(old []Line, s State) (started [][]Resource, origins map[string]Origin) {
	started, origins = make([][]Resource, len(old)), map[string]Origin{}
	for i, l := range old {
		state := s.Lines[i]
		for at, r := range l.Resources {
			switch a := slices.IndexFunc(state.Absent, func(a Absent) bool { return a.Resource == at }); {
			case !state.Runs:
				origins[r.ID] = Foreign
			case a >= 0:
				origins[r.ID] = state.Absent[a].Origin
			default:
				origins[r.ID], started[i] = Own, append(started[i], r)
			}
		}
	}
	for _, r := range s.Leftovers {
		origins[r.ID] = Own
	}
	origins[""] = Own // Such a resource needs nobody's consent.
	return started, origins
}

// successor returns the state of a line that continues an old one.
func successor(old, l Line, was LineState, origins map[string]Origin) LineState {
	state := LineState{Stopped: was.Stopped, Parked: was.Parked, Edited: !slices.EqualFunc(old.Resources, l.Resources, func(a, b Resource) bool { return a.Word == b.Word })}
	// A part that is split off before it has ever started here may still be a peer's line.
	state.Runs = was.Runs && (old.Key() == l.Key() || slices.ContainsFunc(l.Resources, func(r Resource) bool { return r.ID != "" && origins[r.ID] == Own }))
	state.Due = !state.Runs && !was.Stopped && (was.Due || was.Runs || old.Home != l.Home)
	return state
}

// startedTooEarly returns the services that were started before some storage, and that the line now lists after it.
func startedTooEarly(started []Resource, l Line) (list []Resource) {
	latestStorage := -1
	for _, r := range l.Resources {
		switch at := slices.IndexFunc(started, func(s Resource) bool { return s.call() == r.call() }); {
		case r.Kind.IsStorage():
			latestStorage = max(latestStorage, at)
		case r.Kind == catalog.Service && at >= 0 && at < latestStorage:
			list = append(list, r)
		}
	}
	return list
}

// stopRemoved stops the resources that no running line has any more, and those that may keep data on them.
func (p *Plan) stopRemoved(resources []Resource, kept map[string]bool) {
	storageGoes := false
	for _, r := range resources {
		if gone := !kept[r.call()]; gone || storageGoes && (r.Kind == catalog.Service || r.Kind.IsStorage()) {
			p.Stops = append(p.Stops, r)
			storageGoes = storageGoes || r.Kind.IsStorage()
		}
	}
}

// lineage finds the old line that each new line continues: the one with the same preferred node and key, or else the one
// whose resources would cost the most to move. It depends only on the files, so all nodes get the same result.
func lineage(old, next []Line) []int {
	byName, byID := map[[2]string][]int{}, map[string]int{}
	for i, l := range old {
		name := [2]string{l.Home, l.Key()}
		byName[name] = append(byName[name], i)
		for _, r := range l.Resources {
			byID[r.ID] = i
		}
	}
	delete(byID, "")
	from := make([]int, len(next))
	for i, l := range next {
		name := [2]string{l.Home, l.Key()}
		from[i] = heaviest(l, byID)
		if same := byName[name]; len(same) > 0 {
			at := max(0, slices.Index(same, from[i]))
			from[i] = same[at]
			byName[name] = slices.Delete(same, at, at+1)
		}
	}
	for i, l := range next {
		for o := 0; from[i] < 0 && o < len(old); o++ {
			if old[o].Key() == l.Key() && !slices.Contains(from, o) {
				from[i] = o
			}
		}
	}
	return from
}

func heaviest(l Line, byID map[string]int) int {
	best, weights := -1, map[int]int{}
	for _, r := range l.Resources {
		o, known := byID[r.ID]
		if !known {
			continue
		}
		if weights[o]++; r.Kind != catalog.VirtualIP {
			weights[o] += len(l.Resources) // An address moves in milliseconds.
		}
		if weights[o] > weights[best] {
			best = o
		}
	}
	return best
}

// Describe returns the steps in order, for the operator.
func (p *Plan) Describe(next []Line) (steps []string) {
	for _, r := range slices.Backward(p.Stops) {
		steps = append(steps, "stop "+r.Word)
	}
	for i, l := range p.Lines {
		for _, a := range l.Absent {
			if !next[i].Disabled {
				steps = append(steps, "start "+next[i].Resources[a.Resource].Word)
			}
		}
		if p.From[i] < 0 {
			steps = append(steps, "add group "+next[i].Key())
		}
	}
	for _, i := range p.Toggled {
		switch key := next[i].Key(); {
		case !next[i].Disabled:
			steps = append(steps, "let group "+key+" start again")
		case p.Lines[i].Runs:
			steps = append(steps, "stop group "+key+" and keep it stopped")
		default:
			steps = append(steps, "keep group "+key+" stopped")
		}
	}
	return steps
}

// Preview is a daemon's answer to the question of what a reload would do.
type Preview struct {
	Steps   []string `json:"steps,omitempty"`
	Refusal string   `json:"refusal,omitempty"`
}
