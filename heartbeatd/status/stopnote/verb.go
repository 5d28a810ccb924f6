package stopnote

import (
	"encoding/json"

	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
)

// Every verb keeps the record VerbRecord on all nodes while it works. VerbFile is its path in the state directory.
const (
	VerbRecord = "running"
	VerbFile   = "changes/progress/" + VerbRecord
)

// Interrupted returns what a node reports whose VerbFile has this content.
func Interrupted(data []byte, m Machine) []problem.Trouble {
	var record struct{ Value struct{ Title, Node string } }
	if json.Unmarshal(data, &record) != nil || record.Value.Title == "" || m.VerbRuns("") {
		return nil
	}
	t := problem.Trouble{Kind: health.KindInterrupted, Subject: record.Value.Node, Text: "a command was interrupted on " + record.Value.Node}
	return []problem.Trouble{t.Quote(": ", record.Value.Title)}
}

// NamesVerb reports whether a VerbFile with this content belongs to a verb that runs or was interrupted.
func NamesVerb(data []byte) bool { return len(Interrupted(data, withoutVerb{})) > 0 }
