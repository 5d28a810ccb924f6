package design_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/design"
)

func TestStopTimeIsShortOnlyIfAPauseIsCertain(t *testing.T) {
	for options, want := range map[string]string{
		"witness,mirror,pausable":                    "stop 5s",
		"witness,mirror,pausable,fence":              "stop 5s",
		"witness,mirror,pausable,bcast eth0":         "stop 5s",
		"witness,mirror":                             "stop 18s",
		"witness,pausable":                           "stop 18s",
		"bucket,mirror,pausable":                     "stop 8s",
		"bucket,mirror":                              "stop 18s",
		"witness,mirror,pausable,fast":               "stop 5s",
		"witness,mirror,fast":                        "stop 16s",
		"witness,mirror,pausable,no_quorum_pause no": "stop 18s",
		"witness,mirror,pausable,slow":               "stop 35s",
		"witness,mirror,pausable,no_quorum stop 12s": "stop 12s",
	} {
		if got := read(t, initialized(t, strings.Split(options, ",")...)).Present[design.Directive("no_quorum")]; got != want {
			t.Errorf("%s: got %q, want %q", options, got, want)
		}
	}
}

func TestStopTimeGrowsIfTheMirrorSuspendsLate(t *testing.T) {
	for old, next := range map[string]string{"ping-int 4": "ping-int 10", "resource-and-stonith": "dont-care"} {
		set := initialized(t, "witness", "mirror", "pausable")
		set[design.DRBDConf] = strings.Replace(set[design.DRBDConf], old, next, 1)
		if got := read(t, set).AssumePausable().Tune().LongerStopTime(); len(got) != 1 || got[0].Value != "stop 18s" {
			t.Errorf("%s: got %v", next, got)
		}
	}
}
