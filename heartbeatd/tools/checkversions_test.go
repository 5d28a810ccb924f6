package tools

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/proof"
)

func TestCheckNamesEachDifferenceOfVersionsOnce(t *testing.T) {
	v := cluster.View{Node: "b", Troubles: []problem.Trouble{
		{Node: "a", Kind: proof.KindOldCollation, Text: "the check of a has this"},
		{Node: "b", Kind: proof.KindOtherVersion, Text: "another glibc"},
		{Node: "b", Kind: proof.KindAlmostFull, Text: "almost full"},
	}}
	if found := versionFindings(v); len(found) != 1 || found[0].Text != "another glibc" {
		t.Errorf("found %+v", found)
	}
}
