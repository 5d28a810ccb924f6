package daemon

import (
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
)

func TestRangeQueue(t *testing.T) {
	var started []*blockdev.Request
	var results []error
	q := rangeQueue{limit: func() int64 { return 2 << 20 }, start: func(r *blockdev.Request) { started = append(started, r) }}
	for _, mib := range []int64{1, 1, 8, 2, 2} {
		r := &blockdev.Request{Op: blockdev.Discard, Len: mib << 20, Done: func(_ *blockdev.Request, err error) { results = append(results, err) }}
		r.Start()
		q.submit(r)
	}
	want := []error{nil, blockdev.ErrUnsupported, blockdev.ErrIO, blockdev.ErrIO, blockdev.ErrIO}
	for i, n := range []int{2, 2, 3} {
		if len(started) != n {
			t.Fatalf("%d requests have started after %d completions, want %d", len(started), i, n)
		}
		started[i].Complete(want[i])
	}
	if len(started) != 3 || q.flying != 0 || !slices.Equal(results, want) {
		t.Errorf("%d requests have started, %d bytes are in flight, and the results are %v", len(started), q.flying, results)
	}
}
