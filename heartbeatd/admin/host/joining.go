package host

import (
	"context"
	"strconv"
	"time"
)

// Joining has the requests for a server that becomes a node.
type Joining interface {
	// JoinCluster starts and enables heartbeat. If that does not hear the peer in time, it stops heartbeat again, because
	// the host would otherwise fence the peer or start its groups. port is only for the message.
	JoinCluster(ctx context.Context, peer string, limit time.Duration, port int) error
	// Accounts returns the IDs of the database "passwd" or "group" by name.
	Accounts(ctx context.Context, database string) (map[string]int, error)
}

func (m *machine) JoinCluster(ctx context.Context, peer string, limit time.Duration, port int) error {
	return m.change(ctx, "joining.join_cluster", peer, strconv.Itoa(int(limit/time.Second)), strconv.Itoa(port))
}

func (m *machine) Accounts(ctx context.Context, database string) (map[string]int, error) {
	out, err := m.read(ctx, "joining.getent", database)
	return ParseAccounts(out), err
}
