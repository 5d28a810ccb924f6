package run

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/remote"
)

// A witness may hold the keys of other clusters, so hb never gives a node a login there. It uses the one that the operator
// has set up, on whichever node that is.

// WitnessLogin is the name under which hb witness remembers its operand.
const WitnessLogin = "witness"

// ReachWitness makes the witness available under its name, directly or through a peer. login is [USER@]HOST.
func (s *Session) ReachWitness(ctx context.Context, login string) error {
	host, known := login[strings.LastIndexByte(login, '@')+1:], ""
	if s.Unreachable(host) == nil {
		return nil
	}
	if _, err := s.Recall(ctx, WitnessLogin, &known); err == nil && strings.HasSuffix(known, "@"+login) {
		login = known
	}
	err := s.Reach(ctx, host, login)
	if err == nil || remote.CheckHost(login) != nil {
		return err
	}
	ssh := Command("ssh", "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "--", login,
		`sh -c '[ $(id -u) = 0 ] || exec sudo -n sh; exec sh'`)
	for _, peer := range s.Reached()[1:] {
		s.hosts[host], s.relays = s.hosts[peer], map[string]string{host: ssh}
		if _, failure := s.Run(ctx, host, ":"); failure == nil {
			return nil
		}
	}
	delete(s.hosts, host)
	s.relays = nil
	return err
}

// relayed returns the script that a peer must run so that a script runs on host. It leaves out the greeting of the login.
func (s *Session) relayed(host, script string) string {
	ssh, ok := s.relays[host]
	if !ok {
		return script
	}
	return "out=$({\n" + remote.Print([]byte("(\nprintf hb-relay:\n"+script+"\n) </dev/null 2>&1\n")) + "\n} | 2>&1 " + ssh + `)
code=$?
printf %s "${out#*hb-relay:}"
exit $code`
}
