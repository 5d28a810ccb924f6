//go:build linux

package main

import (
	"os"
	"strings"
	"testing"
	"time"
)

func wantLine(t *testing.T, tab *table, want string) {
	t.Helper()
	for line := range strings.Lines(tab.String()) {
		if strings.Join(strings.Fields(line), " ") == want {
			return
		}
	}
	t.Errorf("no line %q in:\n%s", want, tab)
}

// The ratio of the medians would be 0.45 here.
func TestRatiosAreTakenWithinEachRound(t *testing.T) {
	j := job{name: "w", title: "write", unit: iops}
	rows := []row{{job: j, subject: "raw"}, {job: j, subject: "C"}}
	used := usage{cpu: time.Millisecond, flushes: [2]int64{10, 20}, resident: [2]int64{30 * mib, 20 * mib}}
	for _, round := range [][2]float64{{100, 90}, {200, 40}, {400, 320}} {
		record(rows, []sample{{value: round[0]}, {value: round[1], ops: 10, used: used}})
	}
	wantLine(t, details(rows), "w C 90.0 IOPS 0.80 (0.20–0.90) 100 1.00 + 2.00 30.0 + 20.0")
	wantLine(t, summary(rows), "w write raw disk 200 IOPS 0.80")
}

func TestJobWithItsOwnYardstick(t *testing.T) {
	j := job{name: "f", title: "failover", unit: "ms", yardstick: "mount"}
	rows := []row{{job: j, subject: "C"}, {job: j, subject: "old"}}
	record(rows, []sample{{value: 150, yardstick: 100}, {value: 800, yardstick: 200}})
	wantLine(t, summary(rows), "f failover mount 100 ms 1.50 4.00")
}

func TestProcessUsage(t *testing.T) {
	if cpu, resident, err := processUsage(os.Getpid()); cpu <= 0 || resident < mib || err != nil {
		t.Errorf("this process has used %v and %d bytes (%v)", cpu, resident, err)
	}
}
