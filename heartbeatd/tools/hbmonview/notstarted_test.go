package hbmonview

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestAGroupThatRunsNowhereShowsWhy(t *testing.T) {
	v := healthy()
	g := &v.Groups[1]
	g.State, g.Owner = "stopped", ""
	g.NotStarted = &cluster.NotStartedView{Reason: "fencing", Peer: "serv-b", Text: "serv-b may still run it and is being fenced"}
	var text strings.Builder
	for _, l := range Render(v, Options{Width: 100}) {
		text.WriteString(l.Encode(100, false) + "\n")
	}
	if want := "\n    not started here: serv-b may still run it and is being fenced\n"; strings.Count(text.String(), want) != 1 {
		t.Errorf("want one line %q in:\n%s", want, text.String())
	}
}
