package stopnote

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

type machine struct{ verb, service bool }

func (m machine) VerbRuns(string) bool { return m.verb }
func (m machine) Runs(string) bool     { return m.service }

const stored = `{"version":1,"serial":3,"value":{"Name":"notes","Resources":["notes"],"Host":"a","Finish":"hb add notes","GiveUp":"hb remove notes","Verb":"hb add","Node":"a"}}`

func TestAStoppedServiceStaysInView(t *testing.T) {
	dead, group := []cluster.NodeView{{Name: "a", Status: "dead"}}, cluster.GroupView{Resources: []string{"notes"}}
	stopped := group
	stopped.Disabled = true
	for name, c := range map[string]struct {
		view cluster.View
		machine
		down bool
	}{
		"the verb has ended":          {cluster.View{Node: "a"}, machine{}, true},
		"the verb is at work":         {cluster.View{Node: "a"}, machine{verb: true}, false},
		"the service has started":     {cluster.View{Node: "a"}, machine{service: true}, false},
		"a group has the service":     {cluster.View{Node: "a", Groups: []cluster.GroupView{group}}, machine{}, false},
		"the verb has stopped it":     {cluster.View{Node: "a", Groups: []cluster.GroupView{stopped}}, machine{}, true},
		"the other node reports":      {cluster.View{Node: "b"}, machine{}, false},
		"the node of the verb is off": {cluster.View{Node: "b", Nodes: dead}, machine{service: true}, true},
	} {
		list := Parse([]byte(stored)).Troubles(&c.view, c.machine)
		if (len(list) > 0) != c.down || c.down && (!list[0].Critical || !strings.HasPrefix(list[0].Text, "notes is down")) {
			t.Errorf("%s: %+v", name, list)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(stored))
	f.Add([]byte(`{"version":1,"serial":4}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if n := Parse(data); n == nil && n.Troubles(&cluster.View{}, machine{}) != nil {
			t.Error("a problem is reported without a note")
		}
	})
}
