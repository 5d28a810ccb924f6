package config

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestHashInACommand(t *testing.T) {
	args := []string{"-pab#cd", "it's # here", "plain"}
	line := "alert " + CheckText(monitor.Check{Kind: monitor.Program, Target: "/bin/tell", Args: args}) + " # it's a comment, isn't it\n"
	if e, found := ParseExt(ExtName, []byte(line)); len(found) > 0 || len(e.Alerts) != 1 || !slices.Equal(e.Alerts[0].Args, args) {
		t.Errorf("%q is read as %+v, with the findings %v", line, e.Alerts, found)
	}
	if e, found := ParseExt(ExtName, []byte("alert o'neil@example.org # who's on call\n")); len(found) > 0 || len(e.Alerts) != 1 {
		t.Errorf("a quote in an address gives %+v, with the findings %v", e.Alerts, found)
	}
	_, found := ParseExt(ExtName, []byte("monitor mysql /bin/probe -pab#cd ping\n"))
	if len(found) != 1 || found[0].Level != Warn || strings.Contains(found[0].Sentence(), "ab#") {
		t.Errorf("a # inside a word gives the findings %v, want one warning without the word", found)
	}
}
