// Package plan decides what a change of the configuration means for a running node: the ordered steps that carry it out,
// or why it is refused. It is pure.
package plan

import (
	"crypto/sha256"
	"encoding/base64"
	"net/netip"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/redact"
)

// Model is a configuration, as far as a change of it matters.
type Model struct {
	Lines  []Line
	Nodes  []string
	Links  []Link
	Keys   *message.Keys
	Faults []Fault
	VIPs   []netip.Addr
}

// Line is one group of haresources.
type Line struct {
	Home      string
	Resources []Resource
	Disabled  bool // haext.cf has a stopped line for it.
}

// Key returns the first word of the group.
func (l Line) Key() string {
	if len(l.Resources) == 0 {
		return ""
	}
	return l.Resources[0].Word
}

// Resource is one word of a line.
type Resource struct {
	Word, Script string
	Args         []string
	Kind         catalog.Kind
	ID           string // See Identify.
}

// call is equal for words that run the same script in the same way.
func (r Resource) call() string {
	return strings.TrimSuffix(r.Script, ".service") + "::" + strings.Join(r.Args, "::")
}

// Identify replaces the catalog's ID of each resource by a short one that reveals no secret. A resource that stands in
// several lines gets none, because the operator means it to run with each of them.
func Identify(lines []Line) {
	first, shared := map[string]int{}, map[string]bool{"": true}
	for i, l := range lines {
		for n, r := range l.Resources {
			id := redact.Word(r.ID)
			if at, seen := first[id]; seen && at != i {
				shared[id] = true
			}
			first[id], l.Resources[n].ID = i, id
		}
	}
	for _, l := range lines {
		for i, r := range l.Resources {
			if l.Resources[i].ID = ""; !shared[r.ID] {
				sum := sha256.Sum256([]byte(r.ID))
				l.Resources[i].ID = base64.RawURLEncoding.EncodeToString(sum[:6])
			}
		}
	}
}

// Link is a heartbeat link of ha.cf.
type Link struct {
	Kind   string
	Name   string // This is the interface or serial device as ha.cf names it.
	Device string // This is its present name, which differs if it has been renamed.
	Port   int
	Target netip.Addr
}

// Fault is something that would not work with a configuration.
type Fault struct {
	ID   string // It does not depend on line numbers.
	Text string
}

// State is what a node knows of the running cluster.
type State struct {
	Lines     []LineState           // There is one for each line of the old model.
	Leftovers []Resource            // An earlier change has not stopped these yet.
	Served    []int                 // These lines run on some node.
	Hosts     map[netip.Addr]string // The nodes send their heartbeats from these addresses.
	Peers     []Peer                // These are the live peers.
	Unheard   []string              // Nothing is known of these peers for a moment, because they or this node have just reloaded.
}

// LineState is the state of a line on this node.
type LineState struct {
	Runs    bool
	Stopped bool // This node holds it, and the operator has stopped it.
	Due     bool // It is to start as soon as no other node can have it.
	Edited  bool // The last change has affected it.
	Absent  []Absent
	Parked  bool // A stopped line has kept it stopped, so the operator may have started parts of it by hand.
}

// Absent is a resource of a running line that has not been started.
type Absent struct {
	Resource int    `json:"resource"`
	Origin   Origin `json:"origin"`
}

// Origin says who had a resource before it became absent.
type Origin uint8

// These are the origins. Their numbers are stored.
const (
	New     Origin = iota // No node is known to have had it.
	Own                   // This node has stopped it, or failed to start it, and keeps the claim.
	Foreign               // It was in a line that did not run on this node.
)

// Peer is a live node.
type Peer struct {
	Name       string
	SigningKey int      // This is a number in the keys of the old model.
	Keys       []string // These are its Fingerprints, or nil if it does not report them.
	Paths      []Path
}

// Path is a link on which a peer's heartbeats arrive.
type Path struct {
	Link string
	From netip.Addr // It is invalid if the medium has no addresses.
}
