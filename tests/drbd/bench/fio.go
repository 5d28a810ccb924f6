//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	iops      = "IOPS"
	megabytes = "MB/s"

	writeDepth1  = "--rw=randwrite --bs=4k --iodepth=1"
	writeDepth32 = "--rw=randwrite --bs=4k --iodepth=32"
	writeLarge   = "--rw=write --bs=1M --iodepth=4"

	extent = 4 * mib // of the activity log
)

// ioJobs stay within extents that are in the activity log.
var ioJobs = []job{
	fioJob("w4sync", "4k write + fdatasync", iops, writeDepth1+" --fdatasync=1 --ioengine=psync", "128M"),
	fioJob("w4q1", "4k random write, depth 1", iops, writeDepth1, "128M"),
	fioJob("w4q32", "4k random write, depth 32", iops, writeDepth32, "128M"),
	fioJob("w1m", "1M write inside the activity log", megabytes, writeLarge, "128M"),
	fioJob("r4q32", "4k random read, depth 32", iops, "--rw=randread --bs=4k --iodepth=32", "128M"),
}

var ioStage = stage{
	part: "io", title: "fio on 128 MiB, inside the activity log", size: 160 * mib,
	prepare: func(p *pair) { p.touchExtents(128 * mib / extent) },
	jobs:    ioJobs,
}

var bigStage = stage{
	part: "big", title: "fio on 100 GiB, with the default activity log", size: 100 * gib,
	prepare: fillActivityLog,
	jobs: []job{
		{name: "big-w1m", title: "1M write outside the activity log", unit: megabytes, run: writeColdExtents},
		fioJob("big-w4q1", "100 GiB random write, depth 1, default log", iops, writeDepth1, "99G"),
		fioJob("big-w4q32", "100 GiB random write, depth 32, default log", iops, writeDepth32, "99G"),
		{name: "hot", title: "write to a hot extent beside a random writer", unit: iops, run: writeHotExtent},
	},
}

var largeLogStage = stage{
	part: "big", title: "fio on 100 GiB, with an activity log that holds the whole disk", size: 100 * gib,
	createMD:    []string{"--al-stripes", "1", "--al-stripe-size-kB", "320"},
	diskOptions: "al-extents 65534;",
	prepare:     fillActivityLog,
	jobs: []job{
		fioJob("large-w4q1", "100 GiB random write, depth 1, large log", iops, writeDepth1, "99G"),
		fioJob("large-w4q32", "100 GiB random write, depth 32, large log", iops, writeDepth32, "99G"),
	},
}

// retiredStage begins with an empty log, which is what remains when all extents have retired.
var retiredStage = stage{
	part: "retired", title: "fio on 100 GiB, with a large activity log that is empty at first", size: 100 * gib,
	createMD: largeLogStage.createMD, diskOptions: largeLogStage.diskOptions, maxRounds: 1,
	jobs: []job{
		{name: "first-minute", title: "100 GiB random write, depth 1, the first minute", unit: iops, run: func(p *pair) sample {
			if p.raw {
				return p.fio(writeDepth1 + " --size=99G")[0].sample(iops)
			}
			return p.fio(writeDepth1 + " --size=99G --runtime=60s")[0].sample(iops)
		}},
		{name: "later", title: "100 GiB random write, depth 1, with all extents in the log", unit: iops, run: func(p *pair) sample {
			fillActivityLog(p)
			return p.fio(writeDepth1 + " --size=99G")[0].sample(iops)
		}},
	},
}

// fioJob is a job that runs fio with some options on the first size bytes of the device.
func fioJob(name, title, unit, options, size string) job {
	return job{name: name, title: title, unit: unit, fio: options, run: func(p *pair) sample {
		return p.fio(options + " --size=" + size)[0].sample(unit)
	}}
}

// fillActivityLog brings the log into the state that it has after some time of use.
func fillActivityLog(p *pair) {
	if !p.raw {
		p.touchExtents(min(int(p.A.Volume(0).Options.ALExtents)+64, 99*gib/extent))
	}
}

// touchExtents writes a block to each of the first n extents.
func (p *pair) touchExtents(n int) {
	p.do(p.A, "fio", "--name=touch", "--filename="+p.device, "--direct=1", "--ioengine=libaio", "--iodepth=64", "--end_fsync=1",
		"--rw=write:4092k", "--bs=4k", fmt.Sprint("--size=", n*extent), fmt.Sprint("--io_size=", n*4096))
}

// writeColdExtents writes in sequence to a region that no recent job has written in sequence.
func writeColdExtents(p *pair) sample {
	return p.fio(fmt.Sprintf("%s --offset=%dG --size=8G", writeLarge, 8*(1+p.runs%11)))[0].sample(megabytes)
}

// writeHotExtent measures a writer that stays in one extent while another writer misses the log.
func writeHotExtent(p *pair) sample {
	r := p.fio(writeDepth1+" --size=4M", writeDepth1+" --size=99G")
	s := r[0].sample(iops)
	s.ops += r[1].Write.Count
	s.notes = []note{{"IOPS of the random writer", r[1].Write.IOPS}}
	return s
}

// fio runs jobs at the same time on the device.
func (p *pair) fio(jobs ...string) []fioReport {
	args := slices.Clone(fioCommand)
	for _, options := range jobs {
		args = append(args, fioSection(p.device, p.each, options)...)
	}
	reports, err := parseFio(p.do(p.A, args...), len(jobs))
	if err != nil {
		p.Fatalf("%s: %v", p.name, err)
	}
	return reports
}

var fioCommand = []string{"fio", "--output-format=json", "--thread"}

// fioSection is one job on fio's command line. fio includes the final flush in the time of the job.
func fioSection(device string, d time.Duration, options string) []string {
	return append([]string{
		"--name=j", "--filename=" + device, "--direct=1", "--ioengine=libaio", "--time_based", "--randrepeat=0", "--norandommap",
		"--end_fsync=1", fmt.Sprintf("--runtime=%dms", d.Milliseconds()),
	}, strings.Fields(options)...)
}

// fioReport is the result of one fio job.
type fioReport struct {
	Error       int
	Read, Write fioDirection
}

type fioDirection struct {
	IOPS      float64 `json:"iops"`
	Bandwidth float64 `json:"bw_bytes"`
	Count     float64 `json:"total_ios"`
	Latency   struct {
		Percentile map[string]float64
	} `json:"clat_ns"`
}

// parseFio expects n jobs, each of which has completed some I/O without an error.
func parseFio(out string, n int) ([]fioReport, error) {
	var all struct{ Jobs []fioReport }
	if err := json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&all); err != nil {
		return nil, fmt.Errorf("output of fio: %w\n%s", err, out)
	}
	if len(all.Jobs) != n {
		return nil, fmt.Errorf("fio reports %d jobs, want %d", len(all.Jobs), n)
	}
	for i, r := range all.Jobs {
		if r.Error != 0 {
			return nil, fmt.Errorf("job %d of fio failed with error %d", i+1, r.Error)
		}
		if r.Read.Count <= 0 && r.Write.Count <= 0 {
			return nil, fmt.Errorf("job %d of fio completed no I/O", i+1)
		}
	}
	return all.Jobs, nil
}

func (r fioReport) sample(unit string) sample {
	d := r.Write
	if r.Read.Count > 0 {
		d = r.Read
	}
	if unit == megabytes {
		return sample{value: d.Bandwidth / 1e6, ops: d.Count}
	}
	return sample{value: d.IOPS, ops: d.Count}
}
