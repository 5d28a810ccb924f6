// Package problem has one row for each kind of problem. The verdict, the status, the alerts, the metrics, the page and
// PROBLEM KINDS of hb-status(8) all read this table. The package is pure.
//
// docs/CONTRIBUTING.md shows how to add a kind.
package problem

// These are the severities, as they are printed.
const (
	Busy     = "BUSY"
	Warning  = "WARNING"
	Critical = "CRITICAL"
)

// RunbookFile is where the packages install the runbook.
const RunbookFile = "/usr/share/doc/heartbeatd/recovery/runbook.md"

// Row describes one kind of problem.
type Row struct {
	Kind     string
	Severity string // The node that finds a problem can raise this to CRITICAL.
	Alert    Alert
	Traits   Trait

	// Causes lists the problems that this one causes. The status shows them as its effects.
	Causes []Effect
	// Rank orders the causes: the lowest comes first, and 0 last. A problem only explains those that come after it.
	Rank int
	// Blocker orders the reasons why the loss of a node is not followed by a failover, in the same way.
	Blocker int

	Next    []Step // Package overview replaces these where the state of the cluster allows better advice.
	Runbook string // This is an anchor in docs/recovery/runbook.md.
	Manual  string // This is the description in hb-status(8), as one line of Markdown. A name such as ha.cf(5) becomes a link.
}

// Alert says how a problem alerts.
type Alert uint8

// These are the alert rules. Every node alerts for a critical problem, unless it is Silent.
const (
	ByFinder    Alert = iota // The node that has found it sends the event "problem".
	OwnEvent                 // The kind is the event.
	Silent                   // The cluster core or the problem's cause alerts, or no alert is needed.
	ByEveryNode              // The affected host may be unable to send mail.
	AtOnce                   // It appears only after its cause has lasted for a while.
)

// Trait is a set of properties of a kind.
type Trait uint32

// These are the traits.
const (
	// OwnWords says that no release puts the output of an operator's program into the text, so anyone may read it.
	OwnWords    Trait = 1 << iota
	Outage            // It only says that a group does not run.
	Symptom           // It says that a service does not work, but not why.
	OfMirror          // It belongs to both ends of a mirror, and ends when the mirror has recovered.
	Shared            // It stays the same problem when another node starts to report it.
	Relayed           // A node derives it from its own View, and passes it on to its peers.
	Anonymous         // Its text does not name the node that relays it.
	ShownByPart       // The state of a node, link, mirror or group shows it, so it is no event of its own.
	Obstacle          // It may keep a group from starting on its node.
	Elsewhere         // It does not interrupt the group on the active node.
	Misjudged         // A node that counts as dead is running, and is ignored.
	StaysOff          // A dead node must not simply be started.
	MayRun            // A dead node may only be cut off.
	LeftByVerb        // An interrupted verb can leave it behind.
	Advisory          // It neither holds up a verb nor takes a change back, which may only have made it visible.
	Unreached         // Clients may be unable to connect to a group that runs.
	Foresight         // It concerns only a later failure, so it comes after the other causes of its severity.
	Standing          // It follows from how the cluster is set up, so nothing waits for its end.
)

// Is reports whether the row has any of the traits.
func (r *Row) Is(traits Trait) bool { return r.Traits&traits != 0 }

// Effect selects the problems that have one of the kinds or traits, and are related to their cause in the given way.
type Effect struct {
	When   Relation
	Kinds  []string
	Traits Trait
}

// Relation is a condition on a cause and its effect. Package overview evaluates it.
type Relation uint8

// These are the relations.
const (
	Always           Relation = iota
	SameSubject               // Both have the same subject.
	SameGroup                 // Both are about the same group, or about a file system of it.
	GroupOfMirror             // The effect's group uses the cause's mirror.
	GroupOfUndecided          // The same holds, and the mirror waits for the choice of a copy.
	Partner                   // The cause's node is the other node of a pair.
	AwaitsFencing             // The same holds, and the effect's mirror waits until that node is fenced.
	AwaitsNode                // The effect's group waits for the cause's node, or is failing over.
	InMaintenance             // The effect's group waits for the end of maintenance mode on the local node.
	Joining                   // The local node has just started, and has not heard all nodes.
	SameLink                  // The cause's interface is the only dead link.
	ClusterFile               // The effect is about a file of the cluster, and not of a service.
)

// Step is the template of a next step. {node}, {subject} and {remedy} stand for those fields of the problem. {group} is
// the name of its group, and {resource} the DRBD resource of its mirror. A step whose text comes out empty is left out.
type Step struct {
	Text    string
	Command string
	On      string // The command runs on this node. The default is the node that shows the status.
}

// Other is the kind of a problem that has none.
const Other = "other"

var byKind = func() map[string]*Row {
	rows := map[string]*Row{}
	for _, row := range All() {
		rows[row.Kind] = &row
	}
	return rows
}()

// All returns the rows in the order of the manual.
func All() (rows []Row) {
	for _, s := range sections {
		rows = append(rows, s.rows...)
	}
	return rows
}

// Of returns the row of a kind. A kind of a later release gets the row of Other.
func Of(kind string) *Row {
	if row, ok := byKind[kind]; ok {
		return row
	}
	return byKind[Other]
}
