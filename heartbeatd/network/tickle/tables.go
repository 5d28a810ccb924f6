package tickle

import (
	"maps"
	"net/netip"
	"time"
)

// This file decides what the owner reports and what the other nodes keep. It is pure; times are uptimes.

const (
	// maxConnections bounds each table, because the daemon's memory is locked.
	maxConnections = 20000
	refreshEvery   = 20 * time.Second
	expireAfter    = 3*refreshEvery + 10*time.Second
)

// outgoing holds the time at which each open connection must be reported again.
type outgoing map[connection]time.Duration

// update takes the open connections, and returns the reports that are due. A new connection comes first, and is repeated
// by the next update in case its report is lost.
func (o outgoing) update(now time.Duration, open map[connection]struct{}) [][]byte {
	var added, again, closed []connection
	for c, due := range o {
		if _, stillOpen := open[c]; !stillOpen {
			closed = append(closed, c)
			delete(o, c)
		} else if due <= now {
			again, o[c] = append(again, c), now+refreshEvery
		}
	}
	for c := range open {
		if _, known := o[c]; !known {
			added, o[c] = append(added, c), now
		}
	}
	return append(encode(closed, true), encode(append(added, again...), false)...)
}

// incoming holds the connections of other nodes.
type incoming struct {
	reported map[connection]time.Duration
	swept    map[netip.Addr]time.Duration // It has a key for each virtual IP of the cluster.
}

// receive returns the virtual IP of the report. It expires connections only while their owner reports others, because a
// failover may have to wait for long.
func (in *incoming) receive(now time.Duration, report []byte) (ip netip.Addr) {
	list, closed := decode(report)
	if len(list) == 0 {
		return ip
	}
	ip = list[0].local.ip()
	swept, known := in.swept[ip]
	if !known {
		return ip
	}
	if now-swept > refreshEvery {
		in.swept[ip] = now
		maps.DeleteFunc(in.reported, func(c connection, at time.Duration) bool { return c.local.ip() == ip && now-at > expireAfter })
	}
	for _, c := range list {
		if _, known := in.reported[c]; closed {
			delete(in.reported, c)
		} else if known || len(in.reported) < maxConnections {
			in.reported[c] = now
		}
	}
	return ip
}

// take removes and returns the connections that are ready.
func (in *incoming) take(ready func(connection) bool) map[netip.Addr][]connection {
	lists := map[netip.Addr][]connection{}
	for c := range in.reported {
		if ready(c) {
			lists[c.local.ip()] = append(lists[c.local.ip()], c)
			delete(in.reported, c)
		}
	}
	return lists
}
