// Package model has the types that the cluster core, its components and its callers share. It has no state.
package model

import (
	"cmp"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Layout is the part of the configuration that names things. Nodes, groups and monitors are identified by their index
// in it. It does not change while the daemon runs.
type Layout struct {
	Nodes    []string // in the order of ha.cf, without ping nodes
	Self     int      // this node
	Others   []int    // all other nodes
	Groups   []Group
	Monitors []Monitor
}

// NewLayout returns the layout as the node with the index self sees it.
func NewLayout(nodes []string, self int, groups []Group, monitors []Monitor) *Layout {
	l := &Layout{Nodes: nodes, Self: self, Groups: groups, Monitors: monitors}
	for node := range nodes {
		if node != self {
			l.Others = append(l.Others, node)
		}
	}
	return l
}

// Node returns the name of this node.
func (l *Layout) Node() string { return l.Nodes[l.Self] }

// Word returns a resource as haresources spells it.
func (l *Layout) Word(r ResourceAt) string { return l.Groups[r.Group].Resources[r.Resource] }

// GroupIndex returns the index of the group with that key, or -1.
func (l *Layout) GroupIndex(key string) int {
	for g := range l.Groups {
		if l.Groups[g].Key == key {
			return g
		}
	}
	return -1
}

// Group is one line of haresources.
type Group struct {
	Home      string // the preferred node, which is the first word of the line
	Key       string // the second word of the line
	Resources []string
	Name      string // from haext.cf, only for operators; may be empty
	Disabled  bool   // haext.cf has a stopped line for it.

	MirrorFirst bool // Its first resource promotes a mirror.

	// IDs has an identity for each resource, which is the same in any line and spelling. It is empty for a resource that
	// may run on several nodes. Without IDs, only whole lines have an owner.
	IDs       []string
	Announced []string // These are the subjects of its announce lines.

	ForeignFiles []string // Only other groups use the compared files that these patterns cover.

	Prefer []string // With three or more nodes, these come next after the preferred node.
	Only   bool     // Only Home and the nodes in Prefer may run the group.
}

// Label is what messages call the group.
func (g Group) Label() string { return cmp.Or(g.Name, g.Key) }

// OfGroup returns "PART of group LABEL", or only the label if the part has the same name.
func OfGroup(part, label string) string {
	if part == label {
		return label
	}
	return part + " of group " + label
}

// ResourceAt names one resource of one group.
type ResourceAt struct{ Group, Resource int }

// Monitor is a resource that is checked while its group runs on this node.
type Monitor struct {
	Group, Resource int // indices in the groups and in the resources of that group
	monitor.Rule
	// OwnCheck says that the check is not the status of the resource, so it can pass on a standby too.
	OwnCheck bool
}

// Level is a severity word of Heartbeat's log.
type Level uint8

// The levels, from the least to the most severe.
const (
	Debug Level = iota
	Info
	Notice
	Warn
	Error
	Crit
)

func (l Level) String() string {
	return [...]string{"debug", "info", "notice", "WARN", "ERROR", "CRIT"}[l]
}

// Logger writes a line to the log.
type Logger interface {
	Logf(level Level, format string, args ...any)
}

// Sender sends a message to the cluster.
type Sender interface {
	Send(m *message.Message)
}

// Due reports whether the deadline has been reached. The zero deadline is never reached.
func Due(now, deadline time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }

// Earlier returns the earlier of two deadlines, of which a zero one does not count.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// Means reports whether a name that the operator has typed means a resource: it is the resource's whole word, or the
// name of its script, or empty. A bare address is a resource of IPaddr.
func Means(typed, resource string) bool {
	script, _, more := strings.Cut(resource, "::")
	if !more && strings.Trim(strings.SplitN(script, "/", 2)[0], "0123456789.") == "" {
		script = catalog.IPaddr
	}
	return typed == "" || typed == resource || typed == script
}

// Forgotten is what hb_cleanup has cleared of one resource on one node.
type Forgotten struct {
	Resource, Node string
	Failures       int
}

// Map converts each element of a list. A nil list stays nil.
func Map[From, To any](list []From, convert func(From) To) []To {
	if list == nil {
		return nil
	}
	converted := make([]To, len(list))
	for i, x := range list {
		converted[i] = convert(x)
	}
	return converted
}
