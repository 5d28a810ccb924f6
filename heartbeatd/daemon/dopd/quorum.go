package dopd

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/outdate"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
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

// decide gives a request to the Machine, and again after each QuorumChanged, until the client hangs up. A request that
// would be refused only for the moment is held for QuorumWait, so that a suspended Primary continues without a retry.
func (s *Server) decide(id uint64, r outdate.Request, ended <-chan struct{}) {
	hold := time.After(s.o.QuorumWait)
	for again := false; ; {
		s.mu.Lock()
		changed := s.quorumChanged
		s.mu.Unlock()
		n, err := s.evidence(r)
		if err != nil {
			return
		}
		if hold == nil || !n.undecided() {
			s.post(outdate.Asked{
				Client: id, Request: r, Type: n.Type, Status: n.Status, Left: n.Left, Reset: n.Reset, Without: n.Without, Local: n.Local,
				Promotes: s.o.Fencing && n.Left && s.secondary(r.Resource), Again: again,
			})
			hold, again = nil, true
		}
		select {
		case <-changed:
		case <-hold:
			hold = nil
		case <-ended:
			return
		}
	}
}

func (s *Server) evidence(r outdate.Request) (Node, error) {
	if s.o.Evidence == nil {
		return s.o.Cluster.Node(r.Peer), nil
	}
	return s.o.Evidence(r)
}

func (n Node) undecided() bool {
	if n.Left || n.Status == "dead" {
		return n.Without == quorum.Nothing
	}
	t := n.Local.Tracking
	return t != nil && (t.Yields || t.PeerLate)
}
