package tracehash

import (
	"maps"
	"slices"
	"testing"
	"time"
)

func sum(values ...any) string {
	var h Hash
	h.Add(values...)
	return h.String()
}

func TestDifferentValuesDiffer(t *testing.T) {
	type send struct {
		to, from int
		data     []byte
		body     any
		last     bool
	}
	type free struct{ to int }
	seen := map[string]int{}
	for i, values := range [][]any{
		{}, {nil}, {send{}}, {free{}}, {send{}, send{}}, {send{to: 1}}, {send{from: 1}}, {send{to: -1}}, {free{to: 1}},
		{send{data: []byte{0}}}, {send{data: []byte{1}}}, {send{body: free{}}}, {send{body: &free{to: 1}}}, {send{body: &free{to: 2}}},
		{send{last: true}}, {"ab", "c"}, {"a", "bc"}, {[]uint16{1, 2}}, {[]uint16{2, 1}},
		{map[int]int{1: 2}}, {map[int]int{2: 1}}, {map[int]int{1: 2, 2: 1}}, {time.Unix(1, 0)}, {time.Unix(2, 0)}, {time.Unix(1, 1)},
	} {
		if other, ok := seen[sum(values...)]; ok {
			t.Errorf("rows %d and %d have the same hash", other, i)
		}
		seen[sum(values...)] = i
	}
}

func TestUnusedFieldsAndAddressesDoNotCount(t *testing.T) {
	before := func() any {
		type send struct{ To *int }
		return send{To: new(7)}
	}()
	type send struct {
		Peer  *int
		Extra []byte
	}
	if a, b := sum(before), sum(send{Peer: new(7), Extra: []byte{}}); a != b {
		t.Errorf("the hashes are %s and %s, want them equal", a, b)
	}
}

func TestMapOrderAndTimeZoneDoNotCount(t *testing.T) {
	at := time.Unix(1700000000, 5)
	utc, east := map[int]time.Time{}, map[int]time.Time{}
	for i := range 100 {
		utc[i], east[99-i] = at.UTC(), at.In(time.FixedZone("east", 3600))
	}
	if a, b := sum(utc), sum(east); a != b {
		t.Errorf("the hashes are %s and %s, want them equal", a, b)
	}
}

func TestCompare(t *testing.T) {
	committed := Table{1: {"a", "x"}, 2: {"b", "y"}, 3: {"c", "z"}, 5: {"e", "v"}}
	behaviour, texts := Table{1: {"a", "x"}, 2: {"b", "new"}, 3: {"new", "new"}, 4: {"d", "w"}}.Compare(committed)
	if !slices.Equal(behaviour, []uint64{3, 4}) || !slices.Equal(texts, []uint64{2}) {
		t.Errorf("the behaviour differs in %v and the texts in %v, want [3 4] and [2]", behaviour, texts)
	}
}

func TestParseRefusesAMergeConflict(t *testing.T) {
	_, err := Parse([]byte(header + "1 a b\n<<<<<<< HEAD\n"))
	if want := `line 3: "<<<<<<< HEAD" is not a seed with two hashes`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(Table{1: {"0a", "0b"}, 20: {"1c", "1d"}}.Format())
	f.Fuzz(func(t *testing.T, data []byte) {
		table, err := Parse(data)
		if err != nil {
			return
		}
		if again, err := Parse(table.Format()); err != nil || !maps.Equal(again, table) {
			t.Errorf("%v is read back as %v, %v", table, again, err)
		}
	})
}
