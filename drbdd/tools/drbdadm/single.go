package drbdadm

import (
	"os"
	"strings"

	"example.org/classicha.git/drbdd/config"
)

// A resource with one host section belongs to a cluster that has only one server so far. drbdadm 8.4 attaches its disk
// and then fails to connect. We leave the connection out.

// peerUnreachable is the result of fence-peer that lets only an UpToDate disk continue. So deleting the peer's section
// does not allow the promotion of a disk that may be stale.
const peerUnreachable = 5

func single(r *config.Resource) bool { return len(r.Hosts) == 1 }

// omitsConnection reports whether the command sets up r without a connection.
func (t *tool) omitsConnection(r *config.Resource) bool {
	return single(r) && t.peer == "" && (t.cmd.name == "up" || strings.HasPrefix(t.cmd.name, "adjust"))
}

// nobodyToFence reports whether neither drbd.conf nor the daemon, which calls the handler, knows of a peer.
func (t *tool) nobodyToFence(r *config.Resource) bool {
	return t.cmd.name == "fence-peer" && single(r) && os.Getenv("DRBD_PEER_ADDRESS") == ""
}
