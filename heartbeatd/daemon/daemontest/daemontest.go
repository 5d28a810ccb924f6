// Package daemontest gives tests/world the internal parts of heartbeatd that it would otherwise have to copy.
// It is only for the tests of this module, and has no stable API.
package daemontest

import (
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/node/drbd"
)

// MirrorReader turns drbdd's status into reports for the cluster core.
type MirrorReader = drbd.Reader

const (
	// DrbddLimit is how long the daemon waits for drbdd's status.
	DrbddLimit = drbd.CallLimit
	// EvictAfter is the evict-after that hb init writes, in seconds.
	EvictAfter = storage.DefaultEviction
)
