//go:build linux

// Command pair measures the waits that heartbeatd and drbdd add to a failover, a switchover and a fence. The group is
// drbddisk, Filesystem (ext4, 1 GiB), IPaddr2 and a web server; keepalive is 1 s, and deadtime is 3 s.
//
//	go run ./tests/bench/pair [-runs 5] [-parts failover,classic,per-group,stall] [-trace]
//
// The part failover cuts the power of the active node. The parts classic and per-group switch the group over in four
// ways. The part stall has the standby fenced while the active node writes.
//
// It prints tables and judges nothing. Root is needed.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/figures"
)

var (
	runs        = flag.Int("runs", 5, "how often each figure is measured")
	parts       = flag.String("parts", "failover,classic,per-group,stall", "what to measure")
	trace       = flag.Bool("trace", false, "print the logs of both nodes for each measured event")
	pingTimeout = flag.Int("ping-timeout", 5, "ping-timeout of drbd.conf, in tenths of a second")
)

var benchmarks = map[string]func(){
	"failover":  failover,
	"classic":   func() { switchover("classic", "") },
	"per-group": func() { switchover("failover per-group", perGroup) },
	"stall":     stall,
}

func main() {
	rig.Isolate()
	flag.Parse()
	if why := rig.Missing("mkfs.ext4", "mount"); why != "" {
		fail(why)
	}
	if *runs < 1 {
		fail("-runs must be at least 1")
	}
	names := strings.Split(*parts, ",")
	for _, name := range names {
		if benchmarks[name] == nil {
			fail(fmt.Sprintf("unknown part %q; the parts are %s", name, flag.Lookup("parts").DefValue))
		}
	}
	for _, name := range names {
		benchmarks[name]()
	}
	rig.Cleanup()
}

func fail(why any) {
	fmt.Fprintln(os.Stderr, "bench:", why)
	rig.Cleanup()
	os.Exit(1)
}

// table collects measurements in rows, which keep the order of their first use.
type table struct {
	rows  []string
	times map[string][]time.Duration
}

func (t *table) add(row string, d time.Duration) {
	if t.times == nil {
		t.times = map[string][]time.Duration{}
	}
	if t.times[row] == nil {
		t.rows = append(t.rows, row)
	}
	t.times[row] = append(t.times[row], d)
	slices.Sort(t.times[row])
}

func (t *table) median(row string) time.Duration { return t.times[row][len(t.times[row])/2] }

func (t *table) print(title string) {
	fmt.Printf("%s: %d runs, ms\n", title, *runs)
	fmt.Printf("  %-62s %7s %7s %7s\n", "", "min", "median", "max")
	for _, row := range t.rows {
		d := t.times[row]
		fmt.Printf("  %-62s %7d %7d %7d\n", row, d[0].Milliseconds(), t.median(row).Milliseconds(), d[len(d)-1].Milliseconds())
		figures.RecordTimes(d, "pair", strings.Split(title, ", from")[0], row)
	}
}
