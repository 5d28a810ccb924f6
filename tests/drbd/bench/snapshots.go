//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/drbd/rig"
)

var snapshotPostgresStage = stage{
	part: "snapshots", title: "PostgreSQL with a snapshot on the standby", size: 640 * mib, store: 640 * mib, mirrorsOnly: true,
	needs: postgresStage.needs, prepare: func(p *pair) { startPostgres(p); cycleWAL(p) }, finish: stopPostgres,
	jobs: []job{
		withSnapshot(pgbenchJob("snap-pg-new", "pgbench, 8 clients, right after a snapshot", 8), func(*pair) {}),
		withSnapshot(pgbenchJob("snap-pg-aged", "pgbench, 8 clients, one WAL cycle after a snapshot", 8), cycleWAL),
	},
}

// firstWriteStage has data on both disks, because a chunk of zeroes is not copied. A chunk has 64 KiB.
var firstWriteStage = stage{
	part: "snapshots", title: "the first write to every chunk after a snapshot on the standby", size: 160 * mib, store: 256 * mib, mirrorsOnly: true,
	needs:   []string{"mkfs.ext4"},
	prepare: func(p *pair) { p.fioOnce(writeLarge) },
	jobs: []job{
		firstWriteJob("snap-w4q1", "first 4k write to each chunk, depth 1", iops, "--rw=write:60k --bs=4k --io_size=8M --iodepth=1"),
		firstWriteJob("snap-w4q32", "first 4k write to each chunk, depth 32", iops, "--rw=write:60k --bs=4k --io_size=8M --iodepth=32"),
		firstWriteJob("snap-w1m", "first 1M write to all chunks", megabytes, writeLarge),
	},
}

// storeResyncStage has the disk options that hb_init writes.
var storeResyncStage = stage{
	part: "snapshots", title: "Resync to a node with a store", size: 512 * mib, store: 576 * mib, maxRounds: 3, mirrorsOnly: true,
	diskOptions: "resync-rate 33M; c-max-rate 300M; rs-discard-granularity 262144;", needs: []string{"mkfs.ext4"},
	jobs: []job{{name: "snap-resync", title: "resync in which every block differs", unit: megabytes, yardstick: "no snapshot", run: resyncWithStore}},
}

// resyncWithStore runs two resyncs of new data. For the yardstick, it deletes the safety snapshot first.
func resyncWithStore(p *pair) sample {
	size := p.A.DeviceSize(0)
	resync := func(prepare func()) float64 {
		p.Must(p.disks[0].fill(size))
		p.do(p.B, "drbdadm", "pause-sync", "r0")
		p.invalidate()
		p.Wait(limit, "the safety snapshot exists", func() bool { return len(p.snapshots()) == 1 })
		prepare()
		left, start := float64(size)-p.resynced(), time.Now()
		p.do(p.B, "drbdadm", "resume-sync", "r0")
		p.awaitResync()
		return left / time.Since(start).Seconds() / 1e6
	}
	deleteSnapshot := func() { p.do(p.B, "drbdadm", "snapshot-delete", "r0", p.snapshots()[0].Name) }
	s := sample{yardstick: resync(deleteSnapshot), ops: float64(size) / mib}
	before := p.usage()
	s.value = resync(func() {})
	s.used = p.usage().since(before)
	if used := p.storeUsed(); used < size {
		p.Fatalf("%s: the store has only %d of %d bytes after the resync", p.name, used, size)
	}
	deleteSnapshot()
	return s
}

func (p *pair) snapshots() []control.Snapshot {
	var list control.SnapshotList
	p.Must(json.Unmarshal([]byte(p.do(p.B, "drbdadm", "snapshots", "r0", "--json")), &list))
	return list.Snapshots
}

// prepareStore makes the file system for a node's snapshot store, and returns the options for its drbdd.
func (p *pair) prepareStore(n *rig.Node) []string {
	if p.stage.store == 0 || n != p.B {
		return nil
	}
	p.do(n, "sh", "-ec", "mkfs.ext4 -q -m 0 -b 4096 -E nodiscard,lazy_itable_init=0,lazy_journal_init=0 /dev/sdb1; mkdir /run/store; mount /dev/sdb1 /run/store")
	return []string{fmt.Sprintf("--snapshot-store='r0 /run/store/r0.snap %dM'", p.stage.store/mib)}
}

// withSnapshot runs a job without a snapshot, which is the yardstick, and then with one. before precedes both runs.
func withSnapshot(j job, before func(*pair)) job {
	run := j.run
	j.yardstick = "no snapshot"
	j.run = func(p *pair) sample {
		before(p)
		without := run(p)
		p.do(p.B, "drbdadm", "snapshot", "r0", "bench")
		before(p)
		start, stored := p.usage(), p.storeUsed()
		s := run(p)
		s.yardstick, s.used = without.value, p.usage().since(start)
		s.notes = []note{{"MiB copied", float64(p.storeUsed()-stored) / mib}}
		p.do(p.B, "drbdadm", "snapshot-delete", "r0", "bench") // It fails if the snapshot was lost, which would look fast.
		return s
	}
	return j
}

func (p *pair) storeUsed() int64 {
	status, err := p.B.Status("r0")
	p.Must(err)
	return status[0].Snapshots.Used
}

// cycleWAL writes all segments of the WAL once. A busy database does that in the first minutes after an hourly snapshot.
func cycleWAL(p *pair) {
	args := []string{"-h", pgData}
	for range 12 {
		args = append(args, "-c", "SELECT pg_logical_emit_message(true, 'bench', repeat('x', 16000000))")
	}
	p.postgres("psql", append(args, "-v", "ON_ERROR_STOP=1", "-c", "CHECKPOINT")...)
}

func firstWriteJob(name, title, unit, options string) job {
	return withSnapshot(job{name: name, title: title, unit: unit, run: func(p *pair) sample { return p.fioOnce(options).sample(unit) }}, func(*pair) {})
}

// fioOnce makes one pass over 128 MiB, however long that takes.
func (p *pair) fioOnce(options string) fioReport {
	return p.fio(options + " --size=128M --time_based=0 --runtime=0")[0]
}
