package cluster

import (
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// Health is the verdict on a View. The summary of hb_mon, the metrics and the alerts all derive from it.
type Health struct {
	Severity string    `json:"severity"` // OK, BUSY, WARNING or CRITICAL: that of the worst problem
	Summary  string    `json:"summary"`
	Problems []Problem `json:"problems"` // the worst first
}

// Problem is one reason why the cluster is not OK.
type Problem struct {
	Severity string `json:"severity"`
	Kind     string `json:"kind"`
	Subject  string `json:"subject"` // the group, node, mirror or device
	Node     string `json:"node"`    // the node that has the problem or reported it
	Text     string `json:"text"`
	Detail   string `json:"detail,omitempty"` // the entry of Warnings, if it differs from Text
	Relayed  bool   `json:"-"`                // as in Trouble

	// These are the parts of Text, as in Trouble.
	Fact   string `json:"fact,omitempty"`
	Output string `json:"output,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// Warn adds a warning that is not a Trouble: the summary names it only if it has nothing else to name.
func (v *View) Warn(kind, subject, text string) {
	v.warn(problem.Trouble{Kind: kind, Subject: subject, Text: text})
}

func (v *View) warn(t problem.Trouble) {
	t.Node = v.Node
	v.Warnings, v.Causes = append(v.Warnings, t.Text), append(v.Causes, t)
}
