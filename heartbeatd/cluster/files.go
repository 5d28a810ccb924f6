package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/filecompare"
)

// This file connects the node with package filecompare, which compares the files that must be equal on all nodes.

// KindFilesUnknown is the problem of files that must be equal on all nodes but cannot be read on one of them.
const KindFilesUnknown = filecompare.KindUnknown

// maxFileFindings bounds the files of each peer in the JSON status and the metrics.
const maxFileFindings = 100

// Files reports this node's manifest. NewFiles makes the event.
type Files struct{ manifests filecompare.Manifests }

func (Files) event() {}

// NewFiles makes the event from an encoded manifest for each key of authkeys. A peer may sign with any of these keys, and
// this node signs with current. The work is done here so that it does not delay the caller of Step.
// Without a manifest, it reports that the first scan has begun.
func NewFiles(current int, encoded map[int]string) Files {
	return Files{filecompare.Decode(current, encoded)}
}

func (n *Node) viewFiles(v *View) {
	for _, p := range n.others {
		if !p.alive() {
			continue
		}
		v.Nodes[p.index].FilesPending = n.files.Pending(p.index)
		for _, t := range mapList(n.files.Troubles(p.index), exportTrouble) {
			if !slices.Contains(v.Troubles, t) {
				v.addTrouble(t)
			}
		}
		for _, name := range n.files.Differing(p.index, maxFileFindings) {
			if d := (DriftView{File: name, Node: p.name}); !slices.Contains(v.Drift, d) {
				v.Drift = append(v.Drift, d)
			}
		}
	}
}
