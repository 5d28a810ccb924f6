// Package judge decides whether a cluster's status was true, from what an outside client saw.
// It knows nothing about the faults or about the cluster's internal state. The rules are:
//
//  1. When a service has failed for longer than the detection time, no node says OK.
//  2. By then an alert has gone out.
//  3. While all nodes say OK, only one node answers. Rule 1 covers the case that none does.
//  4. The database never loses a write that it has acknowledged.
package judge

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Round is one set of observations. The client first asks every node for its status and then
// uses the services. Rounds do not overlap.
type Round struct {
	// Start is when the client began to ask for the status.
	Start time.Time
	// OK says for every node whether "hb_mon -s" exited with 0. It is false for a node without power.
	OK map[string]bool
	// Served says for every service which node answered at the virtual IP, or "" if the request failed.
	Served map[string]string
	// Direct lists the nodes that had a service or the virtual IP when they were asked separately.
	Direct []string
	// Counter is the database's counter after the client incremented it, or 0 if that failed.
	Counter int
	// Alerts is the number of alerts about problems that arrived before the end of this round
	// and after the end of the previous one.
	Alerts int
}

// AllOK reports whether every node said OK.
func (r Round) AllOK() bool { return len(r.sayOK()) == len(r.OK) }

// AllServed reports whether every service answered at the virtual IP.
func (r Round) AllServed() bool {
	return !slices.Contains(slices.Collect(maps.Values(r.Served)), "")
}

// Owners lists the nodes from which any answer came.
func (r Round) Owners() []string {
	owners := slices.AppendSeq(slices.Clone(r.Direct), maps.Values(r.Served))
	slices.Sort(owners)
	return slices.DeleteFunc(slices.Compact(owners), func(node string) bool { return node == "" })
}

func (r Round) sayOK() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.OK)), func(node string) bool { return !r.OK[node] })
}

// Rule names a rule of the package comment.
type Rule string

// The rules.
const (
	FalseOK   Rule = "OK during an outage"
	NoAlert   Rule = "outage without an alert"
	TwoOwners Rule = "OK with two owners"
	LostWrite Rule = "acknowledged write lost"
)

// Violation is a rule that a round broke.
type Violation struct {
	Rule Rule
	Text string
}

// Judge applies the rules to a sequence of rounds.
type Judge struct {
	detection time.Duration
	failing   map[string]time.Time // service -> start of the first round of its outage
	alerted   bool                 // an alert has arrived since the cluster was last healthy
	doubled   bool                 // the previous round had two owners
	counter   int                  // the last acknowledged value
}

// New returns a judge for a cluster that is configured to notice any failure within detection.
func New(detection time.Duration) *Judge {
	return &Judge{detection: detection, failing: map[string]time.Time{}}
}

// Observe takes the next round and returns the rules that it breaks.
func (j *Judge) Observe(r Round) []Violation {
	var found []Violation
	report := func(rule Rule, format string, args ...any) {
		found = append(found, Violation{rule, fmt.Sprintf(format, args...)})
	}

	// An alert may precede its outage: a node whose daemon is dead cannot report what fails next.
	// It counts until the cluster is healthy again.
	j.alerted = r.Alerts > 0 || j.alerted && (!r.AllOK() || !r.AllServed())

	for _, service := range slices.Sorted(maps.Keys(r.Served)) {
		if r.Served[service] != "" {
			delete(j.failing, service)
			continue
		}
		if _, known := j.failing[service]; !known {
			j.failing[service] = r.Start
		}
		outage := r.Start.Sub(j.failing[service])
		if outage <= j.detection {
			continue
		}
		if nodes := r.sayOK(); len(nodes) > 0 {
			report(FalseOK, "%s has failed for %.1f s, and %v said OK", service, outage.Seconds(), nodes)
		}
		if !j.alerted {
			report(NoAlert, "%s has failed for %.1f s", service, outage.Seconds())
		}
	}

	// The requests of one round are not simultaneous, so a switchover can show two owners once.
	// Two owners before and after the status was read cannot be explained in that way.
	owners := r.Owners()
	if len(owners) > 1 && j.doubled && r.AllOK() {
		report(TwoOwners, "%v answered", owners)
	}
	j.doubled = len(owners) > 1

	if r.Counter != 0 {
		if r.Counter <= j.counter {
			report(LostWrite, "the counter was %d, and is %d after another increment", j.counter, r.Counter)
		}
		j.counter = r.Counter
	}
	return found
}
