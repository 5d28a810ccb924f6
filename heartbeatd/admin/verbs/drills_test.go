package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/proof"
)

var brokenService = drillstate.Result{Outcome: drillstate.Failed, Fault: drillstate.Service, Reason: "no such library"}

// withDrills turns the drills on. Those on b have the given result while a file there contains the text.
func withDrills(t *testing.T, w *hosttest.World, file, text string, result drillstate.Result) {
	t.Helper()
	w.Nodes["b"].Sandbox = func(string) drillstate.Result {
		if strings.Contains(w.Nodes["b"].Files[file], text) {
			return result
		}
		return drillstate.Result{Outcome: drillstate.Passed}
	}
	if out := hb(t, w, "a", "tune -y"); !strings.Contains(out, "standby drill of") {
		t.Fatalf("hb tune has run no drill:\n%s", out)
	}
}

func TestApplyTakesBackOnlyWhatHasBrokenTheDrill(t *testing.T) {
	for _, c := range []struct {
		line, breaks string
		result       drillstate.Result
		kept         bool
	}{
		{"apply -y", "# new", brokenService, false},
		{"apply -y --force", "# new", brokenService, true},
		{"apply -y", "", brokenService, true},
		{"apply -y", "# new", drillstate.Result{Outcome: drillstate.Failed, Fault: drillstate.Timeout}, true},
		{"apply -y", "# new", drillstate.Result{Outcome: drillstate.NotRun}, true},
	} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			withDrills(t, w, webConf, c.breaks, c.result)
			rewrite(w, "a", webConf, "", "# new\n")
			if out, err := hbWith(w, "a", hosttest.Fault{}, c.line); (err == nil) != c.kept || !strings.Contains(out, "Warning: the standby drill") {
				t.Fatalf("%+v: %v\n%s", c, err, out)
			}
			wantText(t, w, "ab", webConf, "# new", c.kept)
			if !c.kept {
				hb(t, w, "a", "move db -y")
			}
		})
	}
}

func TestRollingStopsAtAStandbyThatFailsItsDrill(t *testing.T) {
	inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
		withDrills(t, w, packagedUnit, "upgraded", brokenService)
		for range 2 {
			if _, err := hbWith(w, "a", hosttest.Fault{}, "rolling upgrade -y"); err == nil || !strings.Contains(err.Error(), brokenService.Reason) {
				t.Fatal(err)
			}
			runs("db", "a")(t, w)
		}
		w.Nodes["b"].Sandbox = nil
		hb(t, w, "a", "rolling upgrade -y")
		upgraded(0)(t, w)
	})
}

func TestMoveRefusesAStandbyThatHasFailedItsDrill(t *testing.T) {
	inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
		withDrills(t, w, packagedUnit, "", brokenService)
		refused(t, w, "a", "move db -y", brokenService.Reason)
		hb(t, w, "a", "move db -y --force")
		runs("db", "b")(t, w)
	})
}

func TestNoFailedRequestLetsRollingSkipTheDrill(t *testing.T) {
	for request, requests := 0, 1; request < requests; request++ {
		inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
			withDrills(t, w, packagedUnit, "upgraded", brokenService)
			_, _ = hbWith(w, "a", hosttest.Fault{Request: request, Kind: hosttest.Fails}, "rolling upgrade -y")
			requests = max(requests, len(w.Trace), 10)
			runs("db", "a")(t, w)
		})
	}
}

// After an upgrade of the data, the earlier files would make both nodes start the old version on its old data.
func TestAStandbyWithAnotherDatabaseTakesNoEditBack(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		withDrills(t, w, webConf, "# new", brokenService)
		for _, key := range []string{"drbddisk::r0", "drbddisk::r1"} {
			w.Nodes["b"].Troubles = append(w.Nodes["b"].Troubles, problem.Trouble{Kind: proof.KindOtherVersion, Subject: key, Text: "b does not have postgres 17"})
		}
		rewrite(w, "a", webConf, "", "# new\n")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", webConf, "# new", true)
	})
}

func TestNodeAddTestsTheNewStandby(t *testing.T) {
	inBubble(t, after(pair, "tune -y"), func(t *testing.T, w *hosttest.World) {
		w.Replace("b")
		w.Settle()
		w.Nodes["b"].Sandbox = func(string) drillstate.Result { return brokenService }
		if out, err := hbWith(w, "a", hosttest.Fault{}, "node add b -y"); err == nil || !strings.Contains(err.Error(), brokenService.Reason) {
			t.Fatalf("%v\n%s", err, out)
		}
		refused(t, w, "a", "move db -y", brokenService.Reason)
		w.Nodes["b"].Sandbox = nil
		hb(t, w, "a", "node add b -y")
		hb(t, w, "a", "move db -y")
	})
}
