//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/lab"
)

// job is one fio job.
type job struct {
	name string
	args []string
	read bool
	mbs  bool // measured in MB/s, not in I/Os a second
}

var jobs = []job{
	{"4k randwrite, depth 1", []string{"--rw=randwrite", "--bs=4k", "--iodepth=1"}, false, false},
	{"4k randwrite, depth 32", []string{"--rw=randwrite", "--bs=4k", "--iodepth=32"}, false, false},
	{"1M write, depth 4, MB/s", []string{"--rw=write", "--bs=1M", "--iodepth=4"}, false, true},
	{"4k randread, depth 32", []string{"--rw=randread", "--bs=4k", "--iodepth=32"}, true, false},
	{"4k write + fdatasync", []string{"--rw=randwrite", "--bs=4k", "--iodepth=1", "--fdatasync=1"}, false, false},
}

// result is what one run of a job gave: I/Os a second or MB/s, and the processor time of an I/O.
type result struct {
	rate float64
	cpu  time.Duration
}

// results has a value of each round, by subject and job.
type results map[[2]string][]result

func (rs results) of(subject string, j job) []result { return rs[[2]string{subject, j.name}] }

func (rs results) add(subject string, j job, r result) {
	rs[[2]string{subject, j.name}] = append(rs.of(subject, j), r)
}

// io measures all jobs on all subjects, in turn.
func (b *bench) io() {
	got := results{}
	for round := range b.rounds {
		for _, s := range b.on {
			dev := b.device(s)
			progress(fmt.Sprintf("round %d of %d: %s", round+1, b.rounds, s))
			for _, j := range jobs {
				got.add(s, j, b.fio(dev, j))
			}
		}
	}
	fmt.Printf("\nI/Os a second (or MB/s), medians of %d rounds of %v (smallest–largest); ratio to the first;\n"+
		"processor time of an I/O in the programs of both machines\n", b.rounds, b.each)
	got.table(b.on, b.on[0], true).print()
}

// table has medians, spread and the ratio to base, and the processor time if cpu is set.
func (rs results) table(on []string, base string, cpu bool) *table {
	tab := newTable(append([]string{""}, on...)...)
	for _, j := range jobs {
		row, spread, ratios, cost := []string{j.name}, []string{""}, []string{""}, []string{""}
		for _, s := range on {
			v, us := rates(rs.of(s, j)), micros(rs.of(s, j))
			row = append(row, fmt.Sprintf("%.0f", median(v)))
			spread = append(spread, fmt.Sprintf("(%.0f–%.0f)", least(v), most(v)))
			ratios = append(ratios, fmt.Sprintf("%.2f", median(v)/median(rates(rs.of(base, j)))))
			cost = append(cost, fmt.Sprintf("%.0f us", median(us)))
		}
		tab.row(row...)
		tab.row(spread...)
		tab.row(ratios...)
		if cpu {
			tab.row(cost...)
		}
	}
	return tab
}

func rates(rs []result) (v []float64) {
	for _, r := range rs {
		v = append(v, r.rate)
	}
	return v
}

func micros(rs []result) (v []float64) {
	for _, r := range rs {
		v = append(v, float64(r.cpu)/1e3)
	}
	return v
}

// fio runs a job on a device of serv-a.
func (b *bench) fio(dev string, j job) result {
	before := b.used()
	out := b.A.Do(append([]string{"fio", "--output-format=json"}, j.section(b.plan, dev)...)...)
	used := b.used() - before
	b.A.Do("sync", dev) // else the next job that flushes pays for what this one left in caches
	reports, err := parseFio(out, 1)
	if err != nil {
		b.Fatalf("%s: %v", dev, err)
	}
	return j.result(reports[0], used)
}

// section is the job on fio's command line.
func (j job) section(p plan, dev string) []string {
	return append([]string{
		"--name=j", "--filename=" + dev, "--direct=1", "--ioengine=libaio", "--time_based", "--randrepeat=0", "--norandommap",
		fmt.Sprintf("--runtime=%dms", p.each.Milliseconds()), fmt.Sprint("--size=", p.size*3/4),
	}, j.args...)
}

// report is what fio says of a job.
type report struct {
	Read, Write struct {
		IOPS  float64 `json:"iops"`
		BW    float64 `json:"bw_bytes"`
		Total float64 `json:"total_ios"`
	}
}

// parseFio wants n jobs that did something.
func parseFio(out string, n int) ([]report, error) {
	var all struct{ Jobs []report }
	if err := json.Unmarshal([]byte(out[max(strings.Index(out, "{"), 0):]), &all); err != nil {
		return nil, fmt.Errorf("output of fio: %w\n%s", err, out)
	}
	if len(all.Jobs) != n {
		return nil, fmt.Errorf("fio tells of %d jobs, not of %d", len(all.Jobs), n)
	}
	for i, r := range all.Jobs {
		if r.Read.Total+r.Write.Total == 0 {
			return nil, fmt.Errorf("no I/O ended in job %d of fio", i+1)
		}
	}
	return all.Jobs, nil
}

func (j job) result(r report, used time.Duration) result {
	s := r.Write
	if j.read {
		s = r.Read
	}
	res := result{rate: s.IOPS, cpu: time.Duration(float64(used) / s.Total)}
	if j.mbs {
		res.rate = s.BW / 1e6
	}
	return res
}

// used is the processor time of all programs that run on both machines: those that serve the devices.
// What the kernel does in threads of its own is not in it.
func (b *bench) used() (sum time.Duration) {
	for _, n := range []*lab.Node{b.A.Node, b.B.Node} {
		for _, p := range n.Processes() {
			sum += processTime(p.Pid)
		}
	}
	return sum
}

// processTime is what a process has used, also in threads that have ended; 0 if it is gone.
func processTime(pid int) time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|2), &t) != nil { // the number that clock_getcpuclockid(3) makes
		return 0
	}
	return time.Duration(t.Nano())
}
