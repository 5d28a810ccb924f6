package sim

import "strconv"

// Tally counts how often each exception of the checkers has applied, by its name in docs/specs/invariants.md.
type Tally map[string]int

// Add adds the counts of other.
func (t Tally) Add(other Tally) {
	for name, n := range other {
		t[name] += n
	}
}

// String returns the sum of the counts.
func (t Tally) String() string {
	sum := 0
	for _, n := range t {
		sum += n
	}
	return strconv.Itoa(sum)
}
