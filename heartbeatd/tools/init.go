package tools

import (
	"io"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/verbs"
)

// HbInit is hb_init. dir is the directory that heartbeat reads. It returns the exit code.
func HbInit(args []string, dir string, stdin io.Reader, stdout, stderr io.Writer) int {
	network := host.Open(dir, isPerson(stdin))
	defer network.Close()
	return verbs.Program{Dir: dir, Network: network, In: stdin, Out: stdout, Err: stderr}.Init(args, InitChecker(stdin, stdout, stderr))
}

// InitChecker returns hb_check for the end of hb init.
func InitChecker(stdin io.Reader, stdout, stderr io.Writer) verbs.Checker {
	return func(dir string, peers []string) int {
		if len(peers) == 0 {
			return Check(dir, stdout, stderr)
		}
		return Check(dir, stdout, stderr, Peers(dir, peers, false, isPerson(stdin)))
	}
}
