package proof

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// This file has the findings about how the cluster is set up.

var gapTroubles = map[config.Gap]problem.Trouble{
	config.NoFailover: {Kind: "no_witness", Subject: "cluster", Text: "there is neither a witness nor a fence device, so a failover after a crash waits for the operator"},
	config.NoProof:    {Kind: "partition_unprotected", Subject: "cluster", Text: "if the nodes lose contact, both write to their own copies of the data"},
	config.NoMajority: {Kind: "partition_unprotected", Subject: "cluster", Text: "a node that is cut off keeps its groups, while the majority starts them too"},
}

// setupTroubles waits for the end of an upgrade. Without proofs, a takeover on silence is what the files ask for.
func (t *Tracker) setupTroubles() (list []problem.Trouble) {
	if found, ok := gapTroubles[t.Gap]; ok && (t.Current() || t.Gap == config.NoFailover && !t.Enabled) {
		list = append(list, found)
	}
	if t.WitnessOnNode != "" && t.Current() {
		list = append(list, problem.Trouble{Kind: "witness_on_node", Subject: t.node, Text: t.WitnessOnNode})
	}
	if i := slices.IndexFunc(t.Unchosen, func(l config.SyncDir) bool { return l.Sync }); i >= 0 && t.Current() {
		dir := t.Unchosen[i].Dir
		list = append(list, problem.Trouble{Kind: "sync_writes_missing", Subject: dir, Text: "a crash can lose acknowledged writes in " + dir + ", because its service may answer before it syncs"})
	}
	return list
}
