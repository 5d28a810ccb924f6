//go:build linux

package main

import (
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/tests/internal/modeldisk"
)

// These stages have the options that hb init writes.
const (
	initDisk = "al-extents 65534; resync-rate 33M; c-max-rate 300M; rs-discard-granularity 262144;"
	initNet  = "verify-alg sha256; " + encrypted

	rateWindow = 2 * time.Second
)

var idleMirrorStage = stage{
	part: "redundancy", title: "An idle mirror that is nearly empty", size: 1024 * mib, filled: 16 * mib,
	diskOptions: initDisk, netOptions: initNet, maxRounds: 3, mirrorsOnly: true,
	jobs: []job{
		wholeDiskJob("full-sync", "full sync", func(p *pair) { p.invalidate() }),
		wholeDiskJob("scrub", "scrub", func(p *pair) { p.do(p.A, "drbdadm", "scrub", "r0") }),
		wholeDiskJob("verify", "verify", func(p *pair) { p.do(p.A, "drbdadm", "verify", "r0") }),
	},
}

var busyResyncStage = stage{
	part: "redundancy", title: "Resync of a full disk beside PostgreSQL", size: 2304 * mib, filled: 2300 * mib,
	diskOptions: initDisk, netOptions: initNet, maxRounds: 3, mirrorsOnly: true, needs: postgresStage.needs,
	prepare: startPostgres, finish: stopPostgres,
	jobs: []job{
		busyResyncJob("resync-commits", "resync beside 100 commits a second", "--client=2", "--rate=100"),
		busyResyncJob("resync-pgbench", "resync beside pgbench with 8 clients", "--client=8"),
	},
}

func wholeDiskJob(name, title string, start func(*pair)) job {
	return job{name: name, title: title + " of an idle mirror", unit: megabytes, yardstick: "read rate of the SSD", run: func(p *pair) sample {
		idle := func(v replica.VolumeView) bool { return !v.Scrub.Running && v.Progress == nil }
		size, began := float64(p.A.DeviceSize(0)), time.Now()
		start(p)
		p.Wait(limit, title+" has ended", func() bool {
			p.sleep(20 * time.Millisecond)
			return idle(p.A.Volume(0)) && p.B.State(0) == secondaryInSync
		})
		return sample{value: size / time.Since(began).Seconds() / 1e6, yardstick: modeldisk.SSD.Bandwidth / 1e6, ops: size / mib}
	}}
}

// busyResyncJob compares the resync with its idle rate, and notes what part of its own rate pgbench keeps.
func busyResyncJob(name, title string, options ...string) job {
	return job{name: name, title: title, unit: megabytes, yardstick: "idle", run: func(p *pair) sample {
		pgbench := func() float64 {
			s, err := parsePgbench(p.postgres("pgbench", append([]string{"-h", pgData, "--no-vacuum", "--protocol=prepared", "--skip-some-updates",
				fmt.Sprintf("--time=%.0f", rateWindow.Seconds()), "postgres"}, options...)...))
			p.Must(err)
			return s.value
		}
		rate := func(meanwhile func()) float64 {
			before, began := p.resynced(), time.Now()
			meanwhile()
			return (p.resynced() - before) / time.Since(began).Seconds() / 1e6
		}
		alone, beside := pgbench(), 0.0
		p.invalidate()
		p.sleep(1200 * time.Millisecond) // A resync does not yield in its first second.
		idle := rate(func() { p.sleep(rateWindow) })
		busy := rate(func() { beside = pgbench() })
		if p.B.State(0) == secondaryInSync {
			p.Fatalf("%s: the resync ended before pgbench did", p.name)
		}
		p.hurryResync()
		return sample{value: busy, yardstick: idle, notes: []note{{"TPS", beside}, {"% of the TPS without a resync", 100 * beside / alone}}}
	}}
}

// bulkStage measures the longest commit while another program writes for about as many seconds as the link needs.
func bulkStage(mbit, mebibytes int) stage {
	title := fmt.Sprintf("longest commit beside a bulk writer, %d Mbit/s", mbit)
	return stage{
		part: "redundancy", title: title, size: 1024 * mib, diskOptions: initDisk, netOptions: initNet,
		needs: []string{"tc", "mkfs.ext4"}, maxRounds: 3, mirrorsOnly: true, finish: unmount,
		prepare: func(p *pair) {
			makeFileSystem(p)
			p.limitLink(mbit)
		},
		jobs: []job{{name: fmt.Sprint("bulk-", mbit), title: title, unit: "s", yardstick: "the bulk write", run: func(p *pair) sample {
			var r bulkResult
			p.inNode(p.A, &r, "bulk", mountPoint, fmt.Sprint(mebibytes))
			return sample{value: r.Longest.Seconds(), yardstick: r.Took.Seconds(), notes: []note{{"MB/s", float64(mebibytes) * mib / 1e6 / r.Took.Seconds()}}}
		}}},
	}
}
