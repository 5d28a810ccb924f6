package tracehash

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Sums are the two hashes of one run.
type Sums struct{ Behaviour, Texts string }

// Table holds the hashes of one simulation by seed.
type Table map[uint64]Sums

const header = "# seed, hash of the behaviour, hash of the texts: see docs/internals/simulations.md\n"

// Format returns the table as it is committed, with one line for each seed.
func (t Table) Format() []byte {
	b := []byte(header)
	for _, seed := range slices.Sorted(maps.Keys(t)) {
		b = fmt.Appendf(b, "%d %s %s\n", seed, t[seed].Behaviour, t[seed].Texts)
	}
	return b
}

// Parse reads what Format has written.
func Parse(data []byte) (Table, error) {
	t, number := Table{}, 0
	for line := range bytes.Lines(data) {
		number++
		if line[0] == '#' {
			continue
		}
		var seed uint64
		var s Sums
		if _, err := fmt.Sscanln(string(line), &seed, &s.Behaviour, &s.Texts); err != nil {
			return nil, fmt.Errorf("line %d: %q is not a seed with two hashes", number, strings.TrimSpace(string(line)))
		}
		t[seed] = s
	}
	return t, nil
}

// Compare returns the seeds of t whose behaviour differs from the committed one, and those of which
// only the texts differ, each in ascending order. A seed that is not committed differs in behaviour.
func (t Table) Compare(committed Table) (behaviour, texts []uint64) {
	for _, seed := range slices.Sorted(maps.Keys(t)) {
		switch got, want := t[seed], committed[seed]; {
		case got.Behaviour != want.Behaviour:
			behaviour = append(behaviour, seed)
		case got.Texts != want.Texts:
			texts = append(texts, seed)
		}
	}
	return behaviour, texts
}
