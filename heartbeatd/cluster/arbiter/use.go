package arbiter

import "time"

// Use is how far a node has used its copy since the mirror lost its connection. It only grows until the copies are
// compared again. The nodes exchange its number.
type Use uint8

// These are the values of Use.
const (
	Unused  Use = iota
	Written     // The node was Primary, and nothing suggests that it had lost its clients.
	Reached     // Clients have used a virtual IP here, but perhaps only after the partition had ended.
	Served      // They have done so during the partition, or the operator has forced the promotion.
)

// Clients is the part of a Use that decides which of two owners keeps a group.
func (u Use) Clients() Use { return max(u, Written) }

// Record returns the value for hb_copies.
func (u Use) Record() Record { return [...]Record{Unrecorded, WroteAlone, HadClients, ServedAlone}[u] }

// Use returns the Use that a record stands for.
func (r Record) Use() Use {
	return map[Record]Use{WroteAlone: Written, HadClients: Reached, ServedAlone: Served}[r]
}

// UseReport is what a node sends about one disconnected mirror.
type UseReport struct {
	Use     Use
	Primary bool
}

// Supersedes reports whether the sender's copy makes an idle copy with the given Use stale. Of two idle copies that were
// used alike, neither does.
func (r UseReport) Supersedes(own Use) bool {
	return r.Use > own || r.Primary && r.Use == own && own > Unused
}

// ServedAfter returns how long after its first client a node counts as having served during the partition. A peer that had
// returned by then would have been heard within that time. A node that keeps serving beside a rival catches up later.
func ServedAfter(keepalive time.Duration, rival bool) time.Duration {
	if rival {
		return time.Minute
	}
	return 2 * keepalive
}

// Superseded is the obstacle of a stale copy whose peer is gone.
const Superseded Reason = "the local copy of RESOURCE is out of date" + orForce
