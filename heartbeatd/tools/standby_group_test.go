package tools

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestASwitchoverByVirtualIPChecksThatGroup(t *testing.T) {
	v := cluster.View{Groups: []cluster.GroupView{
		{Name: "db", Home: "a", Key: "drbddisk::r0", Resources: []string{"drbddisk::r0", "192.0.2.1/24"}},
		{Home: "a", Key: "Delay", Resources: []string{"Delay", "192.0.2.2/24"}},
		{Home: "b", Key: "Delay", Resources: []string{"Delay", "192.0.2.3/24"}},
		{Home: "b", Key: "Delay", Resources: []string{"Delay", "192.0.2.4/24"}},
	}}
	for _, typed := range []string{"192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"} {
		if checked := (switchover{}).meant(v, typed); len(checked) != 1 || checked[0].Resources[1] != typed+"/24" {
			t.Errorf("%s: the checks look at %v", typed, checked)
		}
	}
}
