package tools

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestCheckWarnsAboutALongSilence(t *testing.T) {
	v := cluster.View{Node: "a", DeadtimeMS: 1000, Nodes: []cluster.NodeView{{Name: "a"}, {Name: "b", LongestSilenceMS: 500}, {Name: "c", LongestSilenceMS: 620}}}
	if found := silenceFindings(v); len(found) != 1 || !strings.Contains(found[0].Text, "of c for up to 0.6 s") {
		t.Errorf("got %v, want a warning about c", found)
	}
}
