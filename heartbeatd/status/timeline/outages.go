package timeline

import (
	"regexp"
	"slices"
	"time"
)

// Outage is how long a group was away.
type Outage struct {
	Group string // It is empty if the resources have no named group.
	Away  time.Duration
	Since bool // See Episode.
}

var scriptDone = regexp.MustCompile(`^(.*) done\. RC=(0$)?`)

// stepPlace finds a step whose episode may still grow.
type stepPlace struct {
	episode *Episode
	index   int
}

func (p stepPlace) step() *Step { return &p.episode.Steps[p.index] }

// finishExactly ends the step that a line names. With groups that start at the same time, that need not be the last one.
func (b *builder) finishExactly(r Record) {
	if m := scriptDone.FindStringSubmatch(r.Text); m != nil {
		key := [2]string{r.Node, "Running " + m[1]}
		if p, running := b.running[key]; running {
			if p.step().failed = m[2] == ""; r.Fine {
				p.step().Took = r.At.Sub(p.step().At)
			}
		}
		delete(b.running, key)
	}
}

func (s Step) started() bool { return s.Op == "start" && !s.failed }

// ready returns when the resource of a start began to serve.
func (s Step) ready() time.Time {
	if s.recovered.After(s.end()) {
		return s.recovered
	}
	return s.end()
}

// Outages has an entry for each group that was lost and is back. The caller must have named the groups of the steps.
func (e *Episode) Outages() (list []Outage) {
	groups, list := groupsIn(e.Steps), slices.Clone(e.reported)
	if len(groups) <= 1 && e.Lost && e.Ended {
		return append(list, Outage{append(groups, "")[0], e.Away, e.Since})
	}
	for _, group := range groups {
		own := slices.DeleteFunc(slices.Clone(e.Steps), func(s Step) bool { return s.Group != group })
		last, gone, since := own[len(own)-1], e.gone, e.Since
		if own[0].Op == "stop" && group != groups[0] {
			gone, since = own[0].At, false
		}
		wasLost := own[0].Op == "stop" || e.Steps[0].Op == "start"
		if len(groups) > 1 && e.Lost && wasLost && last.started() && !last.recovering {
			list = append(list, Outage{group, slices.MaxFunc(own, func(a, b Step) int { return a.ready().Compare(b.ready()) }).ready().Sub(gone), since})
		}
	}
	return list
}

// groupsIn returns the groups in the order of their first steps.
func groupsIn(steps []Step) (groups []string) {
	for _, s := range steps {
		if s.Group != "" && !slices.Contains(groups, s.Group) {
			groups = append(groups, s.Group)
		}
	}
	return groups
}
