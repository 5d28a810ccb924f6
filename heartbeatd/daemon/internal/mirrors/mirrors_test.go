package mirrors

import (
	"maps"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/config"
)

// A fence says nothing about a connection to another host, which a short timeout could break.
func TestOnlyResourcesOfTheFencedNodeGetTheHint(t *testing.T) {
	conf := config.Mirrors{List: []config.Mirror{
		{Name: "ours", Here: true, Hosts: []string{"serv-a", "Serv-B"}},
		{Name: "offsite", Here: true, Hosts: []string{"serv-a", "backup"}},
		{Name: "stacked", Here: true, Stacked: true, Hosts: []string{"serv-a", "serv-b", "backup"}},
		{Name: "floating", Here: true, Floating: true},
		{Name: "elsewhere", Hosts: []string{"serv-b", "serv-c"}},
	}}
	want := map[string]string{"ours": control.HintFenced, "floating": control.HintSilent}
	if got := hintsAbout(conf, "serv-b", control.HintFenced); !maps.Equal(got, want) {
		t.Errorf("the hints are %q, want %q", got, want)
	}
}
