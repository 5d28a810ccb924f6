package simworld

import (
	"io"
	"time"

	"example.org/classicha.git/drbdd/replica"
)

// RunCommits is RunStats with an application that commits like a database or a journal: it flushes after a fixed number
// of writes, and now and then does something else. It never asks for FUA, so every write with FUA is the core's choice.
// Some disks claim to have no volatile cache, and lose its content all the same.
func RunCommits(seed uint64, f Factory, verbose io.Writer) (Stats, error) {
	return newWorld(seed, f, verbose, (*world).commit).result()
}

// CommitsMutations are the faults that RunCommits must detect.
var CommitsMutations = []Mutation{
	{"the peer ignores FUA that the application has not asked for", "D1 D7 D8", peerIgnoresFUA},
}

// commitPatterns are the sequences of requests that such an application repeats.
var commitPatterns = [][]replica.Op{
	{replica.Write, replica.Flush},
	{replica.Write, replica.Flush, replica.Read},
	{replica.Write, replica.Write, replica.Flush, replica.Write, replica.Flush},
}

func (w *world) commit() {
	p := &w.p
	p.pattern = commitPatterns[w.Intn(len(commitPatterns))]
	p.depth, p.think, p.burst = 1+w.Intn(2)*w.Intn(3), 100*time.Millisecond, 0.7
	p.fua, p.chaos = 0, 20*time.Second
	p.extents = min(p.extents, 4)
	if w.Chance(0.3) {
		p.writeThrough = [2]bool{w.Chance(0.8), w.Chance(0.8)}
	}
}

// followPattern makes r the next request of the application's pattern, if it has one. A few requests stay as they were
// drawn, so that some guesses of the core are wrong.
func (a *app) followPattern(r *request) {
	w := a.n.w
	if len(w.p.pattern) == 0 || w.Chance(0.03) {
		return
	}
	r.op, r.unmap = w.p.pattern[a.position[r.vol]%len(w.p.pattern)], false
	a.position[r.vol]++
}
