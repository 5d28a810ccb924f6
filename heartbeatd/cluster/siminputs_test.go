package cluster

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// simInputs records what the simulator has delivered to one incarnation of a daemon. The checkers take their exceptions
// from it, so that a core with a wrong belief cannot excuse itself.
type simInputs struct {
	stopRequested bool
	jobs          map[uint64]Run        // These are the jobs that the daemon has started.
	failed        map[int]model.JobKind // The last start or stop of these groups has failed.
	heard         map[string]simStatus  // This is the newest status from each node.
	// mustFence has the nodes against which an agent was started, until an input arrives that may end the operation.
	mustFence map[string]bool
}

// simStatus is what a node has announced on the wire.
type simStatus struct {
	generation, sequence uint64
	deadtime             time.Duration
}

// restart begins the record of a new incarnation, which inherits the failed stops that are in its saved state.
func (in *simInputs) restart(groups []model.Group, saved model.Saved) {
	*in = simInputs{jobs: map[uint64]Run{}, failed: map[int]model.JobKind{}, heard: map[string]simStatus{}, mustFence: map[string]bool{}}
	for g, group := range groups {
		if slices.ContainsFunc(saved.Stuck, func(s model.SavedStuck) bool { return s.Group == group.Key }) {
			in.failed[g] = model.Release
		}
	}
}

func (in *simInputs) record(n *simNode, ev Event) {
	switch ev := ev.(type) {
	case Stop:
		in.stopRequested = true
	case Maintain, IsOff:
		clear(in.mustFence)
	case FenceDone:
		delete(in.mustFence, ev.Node)
	case Packet:
		in.recordFrame(n, ev.Frame)
	case JobDone:
		job := in.jobs[ev.Job]
		if job.Kind != model.Acquire && job.Kind != model.Release {
			return
		}
		for _, g := range job.Groups {
			delete(in.failed, g)
		}
		for _, g := range ev.Failed {
			in.failed[g] = job.Kind
		}
	}
}

// recordFrame notes the two messages that announce a generation: a status, and the answer to a replay challenge.
// Any message may end a fence operation against its sender.
func (in *simInputs) recordFrame(n *simNode, frame []byte) {
	m, _, err := n.w.reader.parse(frame, n.w.keys)
	if err != nil {
		return
	}
	delete(in.mustFence, m.Get("src"))
	t := m.Get("t")
	if t != "status" && (t != "respond-cstatus" || m.Get("dest") != n.name) {
		return
	}
	generation, _ := transport.HexField(m, "hg")
	sequence, _ := transport.HexField(m, "seq")
	s := in.heard[m.Get("src")]
	if generation > s.generation {
		s = simStatus{generation: generation}
	}
	if t == "status" && generation == s.generation && sequence > s.sequence {
		ms, _ := transport.HexField(m, "dt")
		s.sequence, s.deadtime = sequence, time.Duration(ms)*time.Millisecond
	}
	in.heard[m.Get("src")] = s
}

// hasFailed reports whether the last start or stop of group g was of this kind, and has failed.
func (in *simInputs) hasFailed(kind model.JobKind, g int) bool {
	last, failed := in.failed[g]
	return failed && last == kind
}
