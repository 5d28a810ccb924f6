package tools

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/status/overview"
)

// After a package upgrade, the daemon that runs may know only names, keys and NODE/KEY.
func TestASwitchoverByVirtualIPNamesTheGroupToTheDaemon(t *testing.T) {
	v := cluster.View{Groups: []cluster.GroupView{
		{Name: "db", Home: "a", Key: "drbddisk::r0", Resources: []string{"drbddisk::r0", "192.0.2.1/24"}},
		{Home: "a", Key: "Delay", Resources: []string{"Delay", "192.0.2.2/24"}},
		{Home: "b", Key: "Delay", Resources: []string{"Delay", "192.0.2.3/24"}},
		{Home: "b", Key: "Delay", Resources: []string{"Delay", "192.0.2.4/24"}},
	}}
	for typed, want := range map[string]string{"192.0.2.1": "db", "192.0.2.2": "a/Delay", "192.0.2.3": "b/Delay", "192.0.2.4": "192.0.2.4"} {
		group, err := overview.FindGroup(v.Groups, typed)
		if got := plainestWord(v.Groups, group, typed); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", typed, got, err, want)
		}
		if checked := (switchover{}).meant(v, typed); len(checked) != 1 || checked[0].Resources[1] != typed+"/24" {
			t.Errorf("%s: the checks look at %v", typed, checked)
		}
	}
}
