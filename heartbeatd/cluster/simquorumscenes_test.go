package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
)

// Random faults need tens of thousands of seeds to notice these mutations, and a seed that does notice one stops doing so
// when the core sends one packet more. So each has a scene of its own, which is played on top of the random faults.
var quorumScenes = map[mutation.Rule]func(w *simWorld, chaos time.Duration){
	// A node hangs after it was cut off, and before it has begun to stop its groups.
	mutation.WatchdogAsUsual: func(w *simWorld, chaos time.Duration) {
		w.After(chaos/3, func() {
			w.isolate(w.nodes[0], chaos)
			w.After(w.base.Deadtime+2*time.Second, func() { w.nodes[0].pause(time.Minute) })
		})
	},
	// A virtual machine resumes after the failover.
	mutation.TrustTheClock: func(w *simWorld, chaos time.Duration) {
		w.After(chaos/3, func() { w.nodes[0].pauseWithClock(25*time.Second, true) })
	},
	// A node in maintenance mode keeps its groups behind a cut, and the daemon of its peer restarts.
	mutation.ForgetPromises: func(w *simWorld, chaos time.Duration) {
		w.After(chaos/4, func() {
			w.nodes[0].event(Maintain{On: true})
			w.After(4*w.base.Keepalive, func() {
				w.isolate(w.nodes[0], chaos)
				w.After(w.base.Deadtime, func() { w.nodes[1].kill(100 * time.Millisecond) })
			})
		})
	},
}

// isolate cuts a node off from its peers and from the witness.
func (w *simWorld) isolate(n *simNode, d time.Duration) {
	w.quorum.cut[n.i] = w.Now() + d
	w.cut(n, true, true, true, d)
}
