package reload

import (
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/node/state"
)

// Save returns what the next incarnation must know: what runs here, and the lines by which it was started.
// leftovers are those that Resume has returned.
func Save(lines []plan.Line, s model.Saved, leftovers []plan.Resource) state.Held {
	h := state.Held{Class: s.Held.String(), Took: s.Took.String(), Groups: s.Groups, Idle: s.Idle, Dead: s.Dead,
		PerGroup: s.PerGroup, Pinned: s.Pinned, Away: s.Away, Found: s.Found, Down: s.Down, Lost: s.Lost, Single: s.Single,
		StopTimeExtended: s.StopTimeExtended}
	for i, l := range lines {
		line := state.HeldGroup{Home: l.Home, Runs: slices.Contains(s.Groups, l.Key()), Resources: SaveResources(l.Resources)}
		if s.Lines != nil {
			line.Runs, line.Stopped, line.Due, line.Absent = s.Lines[i].Runs, s.Lines[i].Stopped, s.Lines[i].Due, s.Lines[i].Absent
			line.Parked = s.Lines[i].Parked
		}
		if i := slices.IndexFunc(s.Stuck, func(x model.SavedStuck) bool { return x.Group == l.Key() }); i >= 0 {
			line.Stuck = &state.HeldFailure{Time: s.Stuck[i].Time, Reason: s.Stuck[i].Reason}
		}
		h.Lines = append(h.Lines, line)
	}
	if s.Leftovers {
		h.Leftovers = SaveResources(leftovers)
	}
	for _, v := range s.Services {
		h.Services = append(h.Services, state.HeldService{Group: v.Group, Resource: v.Resource, Starts: v.Memory.Starts, Failures: v.Memory.Failures,
			Pauses: v.Memory.Pauses, Reason: v.Reason, Marked: v.Marked, Stopped: v.Stopped, Failing: v.Failing})
	}
	for _, f := range s.FailedStops {
		h.FailedStops = append(h.FailedStops, state.HeldStop{Node: f.Node, Group: f.Group, HeldFailure: state.HeldFailure{Time: f.Time, Reason: f.Reason}})
	}
	for _, f := range s.FailedStarts {
		h.FailedStarts = append(h.FailedStarts, state.HeldStop{Group: f.Group, HeldFailure: state.HeldFailure{Time: f.Time, Reason: f.Reason}})
	}
	return h
}

// SaveResources returns the stored form of resources.
func SaveResources(list []plan.Resource) (held []state.HeldResource) {
	for _, r := range list {
		held = append(held, state.HeldResource{Word: r.Word, Script: r.Script, Args: r.Args, ID: r.ID})
	}
	return held
}

func loadResources(held []state.HeldResource) (list []plan.Resource) {
	for _, r := range held {
		list = append(list, plan.Resource{Word: r.Word, Script: r.Script, Args: r.Args, ID: r.ID, Kind: catalog.Describe(r.Script, r.Args, nil).Kind})
	}
	return list
}

// loadLines returns the lines of the previous incarnation and their state.
func loadLines(h *state.Held) (lines []plan.Line, s plan.State) {
	identified := false
	for _, l := range h.Lines {
		lines = append(lines, plan.Line{Home: l.Home, Resources: loadResources(l.Resources)})
		s.Lines = append(s.Lines, plan.LineState{Runs: l.Runs, Stopped: l.Stopped, Parked: l.Parked, Due: l.Due, Absent: l.Absent})
		identified = identified || slices.ContainsFunc(l.Resources, func(r state.HeldResource) bool { return r.ID != "" })
	}
	if s.Leftovers = loadResources(h.Leftovers); identified {
		return lines, s
	}
	for _, l := range lines {
		for i, r := range l.Resources {
			l.Resources[i].ID = catalog.Describe(r.Script, r.Args, nil).ID
		}
	}
	plan.Identify(lines)
	return lines, s
}

// Resume translates what Save has returned to the present lines. The leftovers must be stopped, from the last to the first.
func Resume(h state.Held, lines []plan.Line) (s model.Saved, leftovers []plan.Resource) {
	s = model.Saved{Found: h.Found, Dead: h.Dead, PerGroup: h.PerGroup, Down: h.Down, Lost: h.Lost, Single: h.Single, StopTimeExtended: h.StopTimeExtended}
	s.Held, _ = model.ParseClass(h.Class)
	s.Took, _ = model.ParseClass(h.Took)
	if len(h.Lines) == 0 && len(h.Groups) > 0 { // An earlier release has saved only the keys.
		h.Lines = Save(lines, model.Saved{Groups: h.Groups}, nil).Lines
	}
	old, was := loadLines(&h)
	p := plan.Steps(old, lines, was)
	s.Lines, s.Leftovers = p.Lines, len(p.Stops) > 0
	for _, r := range p.Stops {
		s.LeftoverIDs = append(s.LeftoverIDs, r.ID)
	}
	for i, l := range lines {
		if p.From[i] < 0 {
			s.New = append(s.New, l.Key())
			continue
		}
		from := h.Lines[p.From[i]]
		inherit(&s, &h, from.Key(), l.Key())
		if p.Lines[i].Due {
			s.Moved = append(s.Moved, l.Key())
		}
		if !p.Lines[i].Runs {
			continue
		}
		if s.Groups = append(s.Groups, l.Key()); len(p.Lines[i].Absent) > 0 {
			s.Changed = append(s.Changed, l.Key())
		}
		if from.Stuck != nil {
			s.Stuck = append(s.Stuck, model.SavedStuck{Group: l.Key(), Time: from.Stuck.Time, Reason: from.Stuck.Reason})
		} else if from.Interrupted {
			s.Interrupted = append(s.Interrupted, l.Key())
		}
	}
	return s, p.Stops
}

// inherit gives the group with the key all that was known about the group with the old key.
func inherit(s *model.Saved, h *state.Held, old, key string) {
	if slices.Contains(h.Idle, old) {
		s.Idle = append(s.Idle, key)
	}
	if slices.Contains(h.Away, old) {
		s.Away = append(s.Away, key)
	}
	if slices.Contains(h.Pinned, old) {
		s.Pinned = append(s.Pinned, key)
	}
	for _, v := range h.Services {
		if v.Group == old {
			s.Services = append(s.Services, model.SavedService{Group: key, Resource: v.Resource, Reason: v.Reason, Marked: v.Marked, Stopped: v.Stopped,
				Failing: v.Failing, Memory: monitor.Memory{Starts: v.Starts, Failures: v.Failures, Pauses: v.Pauses}})
		}
	}
	for _, f := range h.FailedStops {
		if f.Group == old {
			s.FailedStops = append(s.FailedStops, model.SavedFailedStop{Node: f.Node, SavedStuck: model.SavedStuck{Group: key, Time: f.Time, Reason: f.Reason}})
		}
	}
	for _, f := range h.FailedStarts {
		if f.Group == old {
			s.FailedStarts = append(s.FailedStarts, model.SavedStuck{Group: key, Time: f.Time, Reason: f.Reason})
		}
	}
}
