package cluster

// checking enables checkInvariants. Only tests set it.
var checking bool

// checkInvariants panics if the state after a Step is inconsistent.
func (n *Node) checkInvariants() {
	if !checking {
		return
	}
	if j := n.jobs.running; j != nil && j.id > n.jobs.lastID {
		panic("cluster: the running job was never queued")
	}
}
