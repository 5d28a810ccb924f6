package run

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// A witness may hold the keys of other clusters, so hb never gives a node a login there. It uses the one that the operator
// has set up, on whichever node that is.

// WitnessLogin is the name under which hb witness remembers its operand.
const WitnessLogin = "witness"

// ReachWitness makes the witness available under its name, directly or through a peer. login is [USER@]HOST.
func (s *Session) ReachWitness(ctx context.Context, login string) error {
	name, known := login[strings.LastIndexByte(login, '@')+1:], ""
	if s.Unreachable(name) == nil {
		return nil
	}
	if _, err := s.Recall(ctx, WitnessLogin, &known); err == nil && strings.HasSuffix(known, "@"+login) {
		login = known
	}
	err := s.Reach(ctx, name, login)
	if err == nil {
		return nil
	}
	for _, peer := range s.Reached()[1:] {
		if s.dial(ctx, host.Login{Name: name, Target: login, Via: s.On(peer)}) == nil {
			return nil
		}
	}
	return err
}
