//go:build linux

package main

import (
	"fmt"
	"time"
)

const (
	resyncWindow = 10 * time.Second
	linkSpeed    = 125 // MB/s, which is 1 Gbit/s
	bytesPerBit  = 4096

	unlimited = "c-plan-ahead 0; resync-rate 4G; c-max-rate 4G;"
)

// The disk is larger than what the default c-max-rate allows within resyncWindow.
var resyncDefaultsStage = stage{
	part: "resync", title: "Resync of a full disk with default settings", size: 1152 * mib, filled: 1150 * mib,
	maxRounds: 1, mirrorsOnly: true,
	jobs: []job{{
		name: "resync-defaults", title: "resync with defaults, first 10 s", unit: megabytes, yardstick: "c-max-rate", run: resyncStart,
	}},
}

// The source must read the empty space too, so the disk's bandwidth limits the first of these rows: to 3.2 with -disk ssd.
// The second row shows the limit of drbdd.
var (
	sparseStage       = sparseResync("resync-sparse", "resync of a disk that is 10% full", "")
	sparseMemoryStage = sparseResync("resync-sparse-mem", "resync of a disk in memory that is 10% full", "sparse-mem")
)

func sparseResync(name, title, disk string) stage {
	return stage{
		part: "resync", title: "Over 1 Gbit/s, without a rate limit: " + title, size: 512 * mib, filled: 51 * mib,
		disk: disk, diskOptions: unlimited, needs: []string{"tc"}, maxRounds: 3, mirrorsOnly: true,
		prepare: func(p *pair) { p.limitLink(1000) },
		jobs:    []job{{name: name, title: title, unit: megabytes, yardstick: "1 Gbit/s", run: fullResync}},
	}
}

var resyncLatencyStage = stage{
	part: "resync", title: "4k writes at depth 1 during a resync at 100 MiB/s", size: 512 * mib, filled: 510 * mib,
	diskOptions: "c-plan-ahead 0; resync-rate 100M; c-min-rate 0;", maxRounds: 3, mirrorsOnly: true,
	prepare: func(p *pair) { p.touchExtents(128 * mib / extent) },
	jobs: []job{{
		name: "resync-latency", title: "write latency during a resync, p99", unit: "ms", yardstick: "p50", run: writeDuringResync,
	}},
}

func (p *pair) limitLink(mbit int) {
	for _, n := range p.nodes() {
		p.do(n, "tc", "qdisc", "add", "dev", link, "root", "tbf", "rate", fmt.Sprint(mbit, "mbit"), "burst", "256k", "latency", "20ms")
	}
}

// invalidate starts a full resync to B.
func (p *pair) invalidate() {
	p.do(p.B, "drbdsetup", "invalidate", "0")
}

// resynced is the number of bytes that B no longer lacks after invalidate.
func (p *pair) resynced() float64 {
	v := p.B.Volume(0)
	return float64(v.Size)*512 - float64(v.OOS)*bytesPerBit
}

func (p *pair) awaitResync() {
	p.expect(p.B, secondaryInSync)
	p.expect(p.A, primaryInSync)
}

// hurryResync lets the rest of a resync run at full speed, and then restores the options of drbd.conf.
func (p *pair) hurryResync() {
	options := p.B.Volume(0).Options
	p.do(p.B, "drbdsetup", "disk-options", "0", "--c-plan-ahead=0", "--resync-rate=4G", "--c-max-rate=4G")
	p.awaitResync()
	p.do(p.B, "drbdadm", "adjust", "r0")
	if got := p.B.Volume(0).Options; got != options {
		p.Fatalf("%s: the disk options are %+v after drbdadm adjust, want %+v", p.name, got, options)
	}
}

func resyncStart(p *pair) sample {
	maxRate := float64(p.B.Volume(0).Options.MaxRate) * 1024
	before, start := p.usage(), time.Now()
	p.invalidate()
	for time.Since(start) < resyncWindow && p.B.State(0) != secondaryInSync {
		p.sleep(min(100*time.Millisecond, resyncWindow-time.Since(start)))
	}
	done, took := p.resynced(), time.Since(start)
	s := sample{value: done / took.Seconds() / 1e6, yardstick: maxRate / 1e6, ops: done / mib, used: p.usage().since(before)}
	s.notes = []note{{"MiB", done / mib}}
	p.hurryResync()
	return s
}

func fullResync(p *pair) sample {
	size, start := float64(p.A.DeviceSize(0)), time.Now()
	p.invalidate()
	p.awaitResync()
	return sample{value: size / time.Since(start).Seconds() / 1e6, yardstick: linkSpeed, ops: size / mib}
}

func writeDuringResync(p *pair) sample {
	p.invalidate()
	before, start := p.resynced(), time.Now()
	// The duration is fixed, because the job must end before the resync does.
	latency := p.fio(writeDepth1 + " --size=128M --ramp_time=300ms --runtime=2s")[0].Write.Latency.Percentile
	rate := (p.resynced() - before) / time.Since(start).Seconds()
	if p.B.State(0) == secondaryInSync {
		p.Fatalf("%s: the resync ended before the writes did", p.name)
	}
	p50, p99 := latency["50.000000"]/1e6, latency["99.000000"]/1e6
	if p50 <= 0 || p99 <= 0 {
		p.Fatalf("%s: fio reports no latency percentiles", p.name)
	}
	p.hurryResync()
	return sample{value: p99, yardstick: p50, notes: []note{{"p50", p50}, {"MB/s of the resync", rate / 1e6}}}
}
