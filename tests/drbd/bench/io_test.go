//go:build linux

package main

import (
	"os"
	"slices"
	"testing"
)

func TestParseFio(t *testing.T) {
	const one = `note: a warning` + "\n" + `{"jobs": [{"write": {"iops": 5, "bw_bytes": 7e6, "total_ios": 4}}]}`
	reports, err := parseFio(one, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := (job{mbs: true}).result(reports[0], 8), (result{rate: 7, cpu: 2}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	for out, n := range map[string]int{one: 2, "no device": 1, `{"jobs": [{}]}`: 1} {
		if _, err := parseFio(out, n); err == nil {
			t.Errorf("%q counts as %d jobs that ran", out, n)
		}
	}
}

func TestRatiosAreOfMediansToTheBase(t *testing.T) {
	got := results{}
	for _, j := range jobs {
		for _, rate := range []float64{1, 100, 3} {
			got.add("ublk", j, result{rate: rate})
			got.add("kernel", j, result{rate: 4})
		}
	}
	row := got.table([]string{"ublk", "kernel"}, "kernel", false).rows[3]
	if want := []string{"", "0.75", "1.00"}; !slices.Equal(row, want) {
		t.Errorf("ratios %q, want %q", row, want)
	}
}

func TestProcessTime(t *testing.T) {
	if used := processTime(os.Getpid()); used <= 0 {
		t.Errorf("this process has used %v", used)
	}
}
