package arbiter_test

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/seeds"
)

var horizon = flag.Uint("seconds", 2, "how many seconds pass in an exploration; the lease lasts one")

var setups = map[string]struct{ witness, devices bool }{"F": {false, true}, "W": {true, false}, "FW": {true, true}}

// explore visits every reachable state. It returns the shortest way to one that breaks a promise, if there is one.
func explore(start state) (way string, states int) {
	type entry struct {
		state
		from int
		step string
	}
	last := instant(1 + *horizon)
	if start.witness {
		last-- // Without a lease, time only orders a claim and its answer.
	}
	queue, seen := []entry{{state: start}}, map[state]bool{start: true}
	for i := 0; i < len(queue); i++ {
		s := queue[i].state
		if broken := s.violation(); broken != "" {
			lines := []string{broken}
			for ; i > 0; i = queue[i].from {
				lines = append(lines, queue[i].step)
			}
			slices.Reverse(lines)
			return strings.Join(lines, "\n"), len(queue)
		}
		add := func(step string, to *state) {
			if !seen[*to] {
				seen[*to], queue = true, append(queue, entry{*to, i, step})
			}
		}
		s.next(0, add)
		if s.now++; s.now <= last {
			add("a second passes", &s)
		}
	}
	return "", len(queue)
}

func TestNoStateLosesAWriteOrHasTwoOwners(t *testing.T) {
	seeds.SkipIfQuick(t, "HB")
	for _, name := range []string{"F", "FW"} { // FW includes the runs in which no agent ever acts.
		setup := setups[name]
		way, states := explore(healthy(setup.witness, setup.devices, sound))
		if t.Logf("%s: %d states", name, states); way != "" {
			t.Errorf("%s:\n%s", name, way)
		}
	}
}

func TestEachRuleIsNeeded(t *testing.T) {
	seeds.SkipIfQuick(t, "HB")
	for f := sound + 1; f <= resumeAfterDefeat; f++ {
		witness := f >= anyAnswerCounts
		if way, states := explore(healthy(witness, !witness, f)); way == "" {
			t.Errorf("flaw %d does no harm in %d states", f, states)
		}
	}
}

// settle returns the states that the working parts can reach before the next second, and can then not leave for good.
func settle(from []state, missing part) (final []state) {
	reach := func(start ...state) ([]state, map[state]bool) {
		seen := map[state]bool{}
		var list []state
		add := func(_ string, s *state) {
			if !seen[*s] {
				seen[*s], list = true, append(list, *s)
			}
		}
		for _, s := range start {
			add("", &s)
		}
		for i := 0; i < len(list); i++ {
			s := list[i]
			s.next(missing, add)
		}
		return list, seen
	}
	all, _ := reach(from...)
	onward := map[state]map[state]bool{}
	for _, s := range all {
		_, onward[s] = reach(s)
	}
	return slices.DeleteFunc(slices.Clone(all), func(s state) bool {
		return slices.ContainsFunc(all, func(o state) bool { return onward[s][o] && !onward[o][s] })
	})
}

// After any one fault some node serves, in whatever order the working parts take their steps within each second.
func TestSomeNodeServesAfterEachFault(t *testing.T) {
	const links = heartbeats | replication
	for name, missing := range map[string]part{
		"the standby's drbdd or the replication link": replication | silence,
		"all disks of the standby":                    replication | standbyDisk | silence,
		"the standby and its BMC":                     standbyNode | links,
		"all cables of the standby":                   standbyUplink | links,
		"the active node":                             activeNode | links,
		"all cables of the active node":               activeUplink | links,
	} {
		for kind, setup := range setups {
			s := healthy(setup.witness, setup.devices, sound)
			if s.connected = false; missing&activeNode != 0 {
				s.powerOff()
			}
			states := []state{s}
			for range 3 {
				states = settle(states, missing|fault)
				for i := range states {
					states[i].now++
				}
			}
			if len(states) == 0 || slices.ContainsFunc(states, func(s state) bool { return !s.serves() }) {
				t.Errorf("%s: after the loss of %s, no node serves in one of these states: %+v", kind, name, states)
			}
		}
	}
}
