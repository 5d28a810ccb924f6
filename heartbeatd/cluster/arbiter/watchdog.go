package arbiter

import "time"

// ShortestWatchdog is the shortest timeout that a node requests from its watchdog. The daemon and hb_sim must agree on it.
const ShortestWatchdog = 2 * time.Second
