package host

import (
	"context"
	"errors"

	"example.org/classicha.git/heartbeatd/remote"
)

// This file serves the verbs that still write their own scripts. It is deleted with the last of them.

// RunScript runs a script on a host of the real network.
func RunScript(ctx context.Context, h Host, script string, changes bool) (string, error) {
	switch h.(type) {
	case *machine, *local:
	default:
		return "", errors.New("this host runs no scripts")
	}
	if changes {
		return machineOf(h).exec(ctx, "set -e\nmkdir -p -m 700 "+RunDir+"\nexec 8>>"+RunDir+"/step.lock\nflock -s 8\n(\nexec 8>&-\n"+script+"\n)\nexit", changeTime)
	}
	return machineOf(h).exec(ctx, script, remote.Patience)
}

// ShellOf returns the shell of the real network, or nil.
func ShellOf(n Network) *remote.Shell {
	if ssh, ok := n.(network); ok {
		return ssh.local.shell
	}
	return nil
}

// TargetOf returns the argument by which the shell knows a host.
func TargetOf(h Host) string { return machineOf(h).target }
