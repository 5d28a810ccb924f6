//go:build linux

package main

import (
	"strings"
	"testing"
)

const fioOutput = `note: a warning
{"jobs": [{"error": 0, "write": {"iops": 5, "bw_bytes": 7e6, "total_ios": 4, "clat_ns": {"percentile": {"99.000000": 1350000}}}}]}
`

func TestParseFio(t *testing.T) {
	reports, err := parseFio(fioOutput, 1)
	if err != nil {
		t.Fatal(err)
	}
	for unit, want := range map[string]float64{iops: 5, megabytes: 7} {
		if got := reports[0].sample(unit); got.value != want || got.ops != 4 {
			t.Errorf("got %+v, want %v %s in 4 operations", got, want, unit)
		}
	}
	if got := reports[0].Write.Latency.Percentile["99.000000"]; got != 1350000 {
		t.Errorf("p99 is %v ns, want 1350000", got)
	}
	for out, n := range map[string]int{
		fioOutput:        2,
		"no device":      1,
		`{"jobs": [{}]}`: 1,
		strings.Replace(fioOutput, `"error": 0`, `"error": 5`, 1): 1,
	} {
		if _, err := parseFio(out, n); err == nil {
			t.Errorf("%q was accepted as %d successful jobs", out, n)
		}
	}
}

const pgbenchOutput = `pgbench (15.10 (Debian 15.10-0+deb12u1))
transaction type: <builtin: simple update>
duration: 2 s
number of transactions actually processed: 1070
number of failed transactions: 0 (0.000%)
latency average = 1.869 ms
initial connection time = 2.519 ms
tps = 535.125000 (without initial connection time)
`

func TestParsePgbench(t *testing.T) {
	if got, err := parsePgbench(pgbenchOutput); err != nil || got.value != 535.125 || got.ops != 1070 {
		t.Errorf("got %+v, %v; want 535.125 TPS in 1070 transactions", got, err)
	}
	for _, out := range []string{"pgbench: error: connection to server failed", strings.Replace(pgbenchOutput, "1070", "0", 1)} {
		if _, err := parsePgbench(out); err == nil {
			t.Errorf("%q was accepted", out)
		}
	}
}

// FuzzParseOutput: an accepted result has operations, because the table divides by their number.
func FuzzParseOutput(f *testing.F) {
	f.Add(fioOutput)
	f.Add(pgbenchOutput)
	f.Fuzz(func(t *testing.T, out string) {
		if reports, err := parseFio(out, 1); err == nil && reports[0].sample(iops).ops <= 0 {
			t.Error("a fio job without I/O was accepted")
		}
		if s, err := parsePgbench(out); err == nil && s.ops <= 0 {
			t.Error("a pgbench run without transactions was accepted")
		}
	})
}
