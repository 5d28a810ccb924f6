//go:build linux

package main

import (
	"slices"
	"strings"
	"testing"
)

func TestChosenFrontsAndJobsInGuests(t *testing.T) {
	p := mustParse(t, "-parts", "guests", "-fronts", "ublk", "-jobs", "w1m,w4sync", "-drbdd", "/bin/sh")
	g := &guests{plan: p, fronts: guestFronts(p), drbdd: "/new"}
	want := []string{
		"DRBDD=/new; up kernel 0 /dev/vda", "DRBDD=/new; connect kernel 0 ipv4:10.88.0.12:7788 ipv4:10.88.0.11:7788",
		"DRBDD=/new; up ublk 1 /dev/vdb", "DRBDD=/new; connect ublk 1 ipv4:10.88.0.12:7789 ipv4:10.88.0.11:7789",
		"DRBDD=/bin/sh; up ublk-2 2 /dev/vdc", "DRBDD=/bin/sh; connect ublk-2 2 ipv4:10.88.0.12:7790 ipv4:10.88.0.11:7790",
	}
	if got := g.setUp(1); !slices.Equal(got, want) {
		t.Errorf("the Secondary runs %q, want %q", got, want)
	}

	// The rate of each fio job is the number of its device plus one, and ten times that for large writes.
	var reports []string
	for _, section := range strings.Split(g.fioLine(0), "--filename=/dev/bench")[1:] {
		rate := string(section[0] + 1)
		if strings.Contains(section, "--bs=1M") {
			reports = append(reports, `{"write": {"total_ios": 1, "bw_bytes": `+rate+`0e6}}`)
		} else {
			reports = append(reports, `{"write": {"total_ios": 1, "iops": `+rate+`}}`)
		}
	}
	rows := g.emptyRows()
	if err := g.recordRound(rows, `{"jobs": [`+strings.Join(reports, ",")+`]}`); err != nil {
		t.Fatal(err)
	}
	wantLine(t, details(rows), "w4sync ublk 2.00 IOPS 2.00 (2.00–2.00)")
	wantLine(t, details(rows), "w1m ublk, build1 30.0 MB/s 3.00 (3.00–3.00)")
}
