//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	mib = 1 << 20
	gib = 1 << 30

	// limit bounds every wait. A full resync of a slow disk takes the longest.
	limit = 5 * time.Minute
)

// stage is a group of jobs that share their disks. All subjects exist at the same time and take turns.
type stage struct {
	part, title string
	size        int64    // bytes of each disk
	filled      int64    // bytes at the start of the Primary's disk that hold data which the peer lacks
	store       int64    // bytes of a snapshot store on the Secondary, which has a disk of its own
	disk        string   // replaces the disk that the command line chose
	createMD    []string // options of drbdmeta create-md
	diskOptions string   // of drbd.conf
	netOptions  string   // of drbd.conf
	needs       []string // programs
	maxRounds   int      // 0 for any number

	streaming bool          // the raw disk gets a second node, and all replication uses TLS
	delay     time.Duration // added to the round trip of the link

	mirrorsOnly bool // the jobs have a yardstick of their own, and need a peer
	singleUse   bool // a job leaves a split brain, so each round gets new nodes

	prepare, finish func(*pair) // may be nil
	jobs            []job
}

// job is a row of the table.
type job struct {
	name, title string
	unit        string // of sample.value
	yardstick   string // empty for the raw disk
	run         func(*pair) sample
	fio         string // the options of a job that is a single fio job
}

// sample is the result of one job on one subject in one round.
type sample struct {
	value     float64
	yardstick float64 // in the unit of value
	ops       float64 // the number of operations, which are MiB if the unit is MB/s; 0 if there are no counters
	notes     []note

	used usage // during the job, except for the memory, which is measured at its end
}

// note is a further figure of a sample.
type note struct {
	name  string
	value float64
}

// row holds the samples of a job on a subject, one for each round.
type row struct {
	job     job
	subject string
	samples []sample
}

var stages = []stage{ioStage, bigStage, largeLogStage, retiredStage, filesStage, postgresStage, streamingStage(0), streamingStage(time.Millisecond),
	snapshotPostgresStage, firstWriteStage, storeResyncStage, syncStages[0], syncStages[1], syncStages[2],
	resyncDefaultsStage, sparseMemoryStage, sparseStage, resyncLatencyStage,
	idleMirrorStage, busyResyncStage, bulkStage(100, 150), bulkStage(1000, 600), failoverStage, unaidedFailoverStage}

// measure runs the jobs of a stage, and removes its nodes.
func (st stage) measure(ctx context.Context, p *plan) ([]row, error) {
	if why := rig.Missing(st.needs...); why != "" {
		return nil, fmt.Errorf("%s", why)
	}
	subjects := slices.DeleteFunc(slices.Clone(p.subjects), func(s subject) bool { return st.mirrorsOnly && !s.mirrored() })
	if len(subjects) == 0 {
		return nil, nil
	}
	var rows []row
	for _, j := range st.jobs {
		for _, s := range subjects {
			rows = append(rows, row{job: j, subject: s.name})
		}
	}
	rounds, uses := p.rounds, 1
	if st.maxRounds > 0 {
		rounds = min(rounds, st.maxRounds)
	}
	if st.singleUse {
		rounds, uses = 1, rounds
	}
	for range uses {
		progress(st.title)
		script := rig.NewScript(func(text string) {
			if ctx.Err() == nil { // The logs of the nodes do not explain a Ctrl-C.
				progress(text)
			}
		})
		err := script.Run(func() {
			var pairs []*pair
			for _, s := range subjects {
				pairs = append(pairs, newPair(ctx, script, p, st, s))
			}
			for round := range rounds {
				st.round(round, pairs, rows)
			}
			for _, pr := range pairs {
				pr.finish()
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// round runs each job on each subject. Another subject goes first in each round.
func (st stage) round(round int, pairs []*pair, rows []row) {
	for i, j := range st.jobs {
		samples := make([]sample, len(pairs))
		for turn := range pairs {
			k := (round + turn) % len(pairs)
			samples[k] = pairs[k].measure(j)
		}
		record(rows[i*len(pairs):], samples)
	}
}

// record adds the samples of one round to the first rows. Unless the job has its own yardstick, the first sample is the yardstick.
func record(rows []row, samples []sample) {
	for k, s := range samples {
		if y := rows[k].job.yardstick; y == "" || y == streamingYardstick {
			s.yardstick = samples[0].value
		}
		rows[k].samples = append(rows[k].samples, s)
	}
}
