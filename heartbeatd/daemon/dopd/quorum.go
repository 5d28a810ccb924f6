package dopd

import (
	"time"

	"example.org/classicha.git/heartbeatd/quorum"
)

// defaultQuorumWait is as long as drbd-peer-outdater would pause after a refusal.
const defaultQuorumWait = time.Second

// QuorumChanged reports that this node may now continue without a lost node. It does not wait.
func (s *Server) QuorumChanged() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.quorumChanged)
	s.quorumChanged = make(chan struct{})
}

// awaitQuorum returns the state of a node. While a request would be refused for lack of quorum, it first waits for the
// decision, so that a frozen Primary continues when the vote arrives and not at the next request.
func (s *Server) awaitQuorum(name string) Node {
	limit := time.NewTimer(s.o.QuorumWait)
	defer limit.Stop()
	for {
		s.mu.Lock()
		changed := s.quorumChanged
		s.mu.Unlock()
		n := s.o.Cluster.Node(name)
		if !n.lacksQuorum() {
			return n
		}
		select {
		case <-changed:
		case <-limit.C:
			return n
		case <-s.ctx.Done():
			return n
		}
	}
}

func (n Node) lacksQuorum() bool {
	return n.Without == quorum.Nothing && (n.Left || n.Status == "dead")
}
