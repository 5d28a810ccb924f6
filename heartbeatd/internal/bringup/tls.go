package bringup

import (
	"context"

	"example.org/classicha.git/internal/proc"
)

// supportsTLS is a command that succeeds if the installed drbdd supports tls yes. The distribution's drbdadm cannot be
// asked instead: that of DRBD 9 accepts the word, but hands the file to the tools of 8.4 if the kernel has that version.
const supportsTLS = `PATH=$PATH:/usr/sbin:/sbin drbdd --help 2>/dev/null | grep -q 'tls yes'`

// SupportsTLS reports whether this machine has a drbdd that can encrypt replication.
func SupportsTLS(ctx context.Context) bool {
	return proc.Run(ctx, proc.Command{Path: "/bin/sh", Args: []string{"-c", supportsTLS}}).Failure() == nil
}
