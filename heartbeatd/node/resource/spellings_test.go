package resource

import (
	"fmt"
	"testing"

	"example.org/classicha.git/tests/kit/spellings"
)

func TestSpellings(t *testing.T) {
	for _, s := range spellings.Addresses() {
		g := FromConfig(s.Load("node1 WORD", "").Resources.Groups[0])
		if got := fmt.Sprintln(Address(g.Resources[0])); got != "192.0.2.10 eth0 true\n" {
			t.Errorf("%s: got %s", s.Name, got)
		}
	}
	for _, s := range spellings.Mounts(spellings.Devices...) {
		res := FromConfig(s.Load("node1 WORD", "").Resources.Groups[0]).Resources[0]
		if err := new(Runner).CheckPause(t.Context(), Group{Resources: []Resource{res}}); err != nil || res.Spec().ID != "mount::/srv/data" {
			t.Errorf("%s: the ID is %s, and a pause gives %v", s.Name, res.Spec().ID, err)
		}
	}
}
