// Package health decides whether the cluster is OK. Judge turns a View into a list of problems with severities, and every
// status output derives from that list: hb_mon in all its forms, the metrics and the alerts.
//
// OK needs positive and recent evidence. CRITICAL means that a service is down or runs twice, WARNING that redundancy is
// lost, that a failover would not work or that the state is unknown. BUSY is a transition, and it lasts only for a
// limited time before it becomes one of those. The package is pure.
package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

// The severities, as they are printed.
const (
	OK       = "OK"
	Busy     = problem.Busy
	Warning  = problem.Warning
	Critical = problem.Critical
)

// Severities lists them from the best to the worst.
var Severities = []string{OK, Busy, Warning, Critical}

// Rank is the index of a severity in Severities. A word of a later release counts as a warning.
func Rank(severity string) int {
	if i := slices.Index(Severities, severity); i >= 0 {
		return i
	}
	return Rank(Warning)
}

// Of returns the verdict that the daemon has put into v. If there is none, as in a View of the core, Of makes one.
func Of(v cluster.View) cluster.Health {
	if v.Health != nil {
		return *v.Health
	}
	return Judge(v, History{})
}

// NeedOperator returns the problems of v that are worse than BUSY.
func NeedOperator(v cluster.View) []cluster.Problem {
	return slices.DeleteFunc(slices.Clone(Of(v).Problems), func(p cluster.Problem) bool { return p.Severity == Busy })
}

// Judge returns the verdict on v. The history says how long the transitions in v have lasted.
func Judge(v cluster.View, h History) cluster.Health {
	j := judge{v: v, history: h}
	j.pingNodes()
	j.groups()
	j.nodes()
	j.transition()
	j.troubles()
	j.warnings()
	j.awaitedFencing()
	j.restarts()
	j.proofs()
	slices.SortStableFunc(j.found, func(a, b finding) int { return b.urgency() - a.urgency() })

	verdict := cluster.Health{Severity: OK, Summary: j.summary(), Problems: make([]cluster.Problem, len(j.found))}
	for i, f := range j.found {
		verdict.Problems[i] = f.Problem
	}
	if len(j.found) > 0 {
		verdict.Severity = j.found[0].Severity
	}
	return verdict
}

type judge struct {
	v       cluster.View
	history History
	found   []finding
}

// finding is a problem and its place in the summary.
type finding struct {
	cluster.Problem
	mention mention
}

// urgency puts the notice of an interrupted verb after the faults of the same severity.
func (f finding) urgency() int {
	if f.Kind == KindInterrupted {
		return 2*Rank(f.Severity) - 1
	}
	return 2 * Rank(f.Severity)
}

// mention says how the summary shows a problem.
type mention uint8

const (
	byText      mention = iota
	byCount             // the counts of nodes, groups or dead links show it
	ifOnlyCause         // by its text, unless the summary gives another cause
)

// add records a problem with the severity of its row. The result is valid until the next call.
func (j *judge) add(m mention, kind, subject, node, text string) *finding {
	return j.addTrouble(m, problem.Trouble{Kind: kind, Subject: subject, Node: node, Text: text})
}

func (j *judge) addTrouble(m mention, t problem.Trouble) *finding {
	p := cluster.Problem{Severity: problem.Of(t.Kind).Severity, Node: t.Node, Text: t.Text, Fact: t.Fact, Output: t.Output, Remedy: t.Remedy}
	p.Kind, p.Subject = identify(t)
	if t.Critical {
		p.Severity = Critical
	}
	j.found = append(j.found, finding{p, m})
	return &j.found[len(j.found)-1]
}

func (j *judge) troubles() {
	seen := map[problem.Trouble]bool{}
	for _, t := range j.v.Troubles {
		same := problem.Trouble{Kind: t.Kind, Subject: t.Subject, Text: t.Text, Critical: t.Critical}
		if seen[same] { // Several nodes report it.
			continue
		}
		seen[same] = true
		if problem.Of(t.Kind).Severity == Busy {
			j.addTrouble(ifOnlyCause, t)
			continue
		}
		j.addTrouble(byText, t).Relayed = t.Relayed &&
			!slices.ContainsFunc(j.v.Troubles, func(o problem.Trouble) bool { return o.Kind == KindAlertsBroken && o.Node == t.Node })
	}
}

// warnings adds the warnings that no problem stands for yet, so that no warning can be shown beside an OK. A warning about
// a known problem becomes its Detail.
func (j *judge) warnings() {
	type identity struct{ kind, subject string }
	ofText, ofIdentity := map[string]int{}, map[identity]int{}
	for i, f := range j.found {
		if f.Severity != Busy || f.mention == ifOnlyCause {
			ofText[f.Text], ofIdentity[identity{f.Kind, f.Subject}] = i, i
		}
	}
	for _, t := range j.v.Troubles {
		if i, ok := ofText[t.Text]; ok {
			ofText[t.Node+": "+t.Text] = i
		}
	}
	causes := map[string]problem.Trouble{}
	for _, c := range j.v.Causes {
		causes[c.Text] = c
	}
	for _, text := range j.v.Warnings {
		cause := causes[text]
		cause.Text, cause.Node = text, j.v.Node
		kind, subject := identify(cause)
		i, known := ofText[text]
		if !known {
			i, known = ofIdentity[identity{kind, subject}]
		}
		switch {
		case !known && kind == kindReloadNeeded:
			j.addTrouble(byText, cause) // The summary would otherwise name only the peer.
		case !known:
			j.addTrouble(ifOnlyCause, cause).Severity = Warning
		case text != j.found[i].Text:
			j.found[i].Detail = text
		}
	}
}

// identify returns the kind and subject of a trouble. One that has no valid kind is identified by its text
// without the numbers, which change while it lasts.
func identify(t problem.Trouble) (kind, subject string) {
	if cmp.Or(t.Kind, model.KindOther) != model.KindOther {
		return t.Kind, t.Subject
	}
	words := slices.DeleteFunc(strings.Fields(t.Text), func(w string) bool { return unicode.IsDigit(rune(w[0])) })
	const enough = 8
	return model.KindOther, strings.Join(words[:min(len(words), enough)], " ")
}

// mostMentions keeps the summary to one readable line when many groups have a problem.
const mostMentions = 10

// summary is one sentence, the worst first:
//
//	group b failed on node1; 1 of 2 nodes active (node2 is dead), 1 of 2 groups running
func (j *judge) summary() string {
	var parts []string
	explained, links := false, deadLinks(j.v)
	for _, f := range j.found {
		if f.mention == byText || f.mention == ifOnlyCause && !explained {
			parts = append(parts, f.Text)
		}
		if f.Kind == model.KindLinkDead && f.mention == byCount && links > 0 {
			parts, links = append(parts, wording.Count(links, "link is", "links are")+" dead ("+f.Text+")"), 0
		}
		explained = explained || f.Severity != Busy
	}
	if more := len(parts) - mostMentions; more > 1 {
		parts = append(parts[:mostMentions], fmt.Sprintf("%d more problems", more))
	}
	return strings.Join(append(parts, nodeCount(j.v)+groupCount(j.v)), "; ")
}
