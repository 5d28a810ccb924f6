package verbs

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// This file tests changes beside a node that fails, was away, or is in maintenance mode.

const webAccess = "/etc/web/access"

func TestTheSurvivorRestartsAServiceThatHasSkippedItsAddress(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		edit := func() {
			editWeb(w)
			rewrite(w, "a", webConf, "listen", "optional listen")
		}
		edit()
		hb(t, w, "a", "apply -y")
		copied := slices.Index(w.Trace, "b.CopyConfig")
		w = servicePair(t)
		edit()
		_, _ = hbWith(w, "a", hosttest.Fault{Request: copied, Kind: hosttest.Killed}, "apply -y")
		a, b := w.Nodes["a"], w.Nodes["b"]
		a.StopDaemon()
		a.Off, a.Fenced = true, true
		w.Settle()
		hb(t, w, "b", b.Files[hosttest.ResumeFile])
		if at := b.ListensOn("web.service"); at.String() != "192.0.2.21" {
			t.Errorf("web listens on %s", at)
		}
	})
}

// returnedPair has a node b that has missed an edit of a service's file, and then one of haext.cf.
func returnedPair(t *testing.T) *hosttest.World {
	w := servicePair(t)
	rewrite(w, "a", webAccess, "contractor", "staff")
	hb(t, w, "a", "apply -y --without=b")
	rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
	hb(t, w, "a", "apply -y --without=b")
	return w
}

func TestWhatANodeHasMissedIsNotTakenBack(t *testing.T) {
	for _, file := range []string{webAccess, "/etc/web/other"} {
		for _, way := range []string{"undo", "rollback"} {
			t.Run(way+file, func(t *testing.T) {
				inBubble(t, returnedPair, func(t *testing.T, w *hosttest.World) {
					rewrite(w, "a", file, "", "mistake\n")
					if way == "undo" {
						hb(t, w, "a", "apply -y")
						hb(t, w, "a", "undo -y")
					} else {
						rewrite(w, "a", haResources, "", "a missing\n")
						if _, err := hbWith(w, "a", hosttest.Fault{}, "apply -y"); err == nil {
							t.Fatal("the change was accepted")
						}
						hb(t, w, "a", "apply -y")
					}
					wantText(t, w, "ab", file, "mistake", false)
					wantText(t, w, "ab", webAccess, "staff", true)
					wantText(t, w, "ab", haextCF, "arp_repeat", true)
				})
			})
		}
	}
}

func TestUndoDoesNotTakeAMissedChangeForAnEdit(t *testing.T) {
	for node, want := range map[string]string{"a": "cannot tell which version", "b": `b has missed a change; first run "hb apply" on a`} {
		inBubble(t, returnedPair, func(t *testing.T, w *hosttest.World) {
			refused(t, w, node, "undo -y", want)
			hb(t, w, "a", "apply -y")
			wantText(t, w, "ab", webAccess, "staff", true)
		})
	}
}

func TestUndoSkipsAChangeThatOnlyUpdatedANode(t *testing.T) {
	for _, node := range []string{"a", "b"} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
			hb(t, w, "a", "apply -y --without=b")
			rewrite(w, "a", haCF, "warntime 5", "warntime 4")
			hb(t, w, "a", "apply -y --without=b")
			hb(t, w, node, "apply -y")
			hb(t, w, node, "undo -y")
			wantText(t, w, "ab", haCF, "warntime 5", true)
			wantText(t, w, "ab", haextCF, "arp_repeat", true)
		})
	}
}

func TestMaintenanceModeRefusesOnlyAChangeOfResources(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		a := w.Nodes["a"]
		a.Maintenance = true
		rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
		hb(t, w, "a", "apply -y")
		editWeb(w)
		refused(t, w, "a", "apply -y", "hb maint off")
		refused(t, w, "a", "apply -y --force", "hb maint off")
		hb(t, w, "a", "undo -y")
		editWeb(w)
		a.Maintenance = false
		hb(t, w, "a", "apply -y")
		a.Maintenance = true
		refused(t, w, "b", "undo -y", "hb maint off")
	})
}

func TestMoveOffersNoForceForAnOutdatedStandby(t *testing.T) {
	g := cluster.GroupView{Key: "db", Owner: "a", State: "running", Unfit: []cluster.UnfitView{{Node: "b", Reason: "it lacks data"}}}
	v := cluster.View{Node: "a", Nodes: []cluster.NodeView{{Name: "b", Status: "active"}},
		Mirrors: []model.MirrorView{{Group: "db", Name: "r0", Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "Outdated"}}}
	for _, force := range []bool{false, true} {
		if err := refuseTarget(v, g, "b", force); err == nil || strings.Contains(err.Error(), "--force") {
			t.Errorf("force=%t: %v", force, err)
		}
	}
}

func TestADeadNodeNeedNotEndMaintenanceMode(t *testing.T) {
	for _, keptServices := range []bool{false, true} {
		v := cluster.View{Nodes: []cluster.NodeView{{Name: "b", Status: "dead", Maintenance: &model.Maintenance{Left: keptServices}}}}
		if err := refuseMaintenance(v); (err != nil) != keptServices {
			t.Errorf("it has kept its services: %t; got %v", keptServices, err)
		}
	}
}

// losePeerAt cuts the power of b after a request of a verb on a, and returns the verb's error.
func losePeerAt(w *hosttest.World, request, line string) error {
	w.After = func(done string) {
		if b := w.Nodes["b"]; done == request {
			b.StopDaemon()
			b.Off, b.Fenced = true, true
		}
	}
	_, err := hbWith(w, "a", hosttest.Fault{}, line)
	w.After = nil
	return err
}

func TestOnlyItsOwnVerbFinishesTheStopOfARemoval(t *testing.T) {
	for _, file := range []string{webAccess, haextCF} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			_ = losePeerAt(w, "b.WriteConfig", "remove db -y")
			runs("db", "a")(t, w)
			rewrite(w, "a", file, "", "arp_repeat 30s\n")
			if file == haextCF {
				refused(t, w, "a", "apply -y", `delete its "stopped" line`)
				rewrite(w, "a", file, "stopped db\n", "")
			}
			hb(t, w, "a", "apply -y")
			w.Nodes["b"].Off, w.Nodes["b"].Fenced = false, false
			w.PowerCycle("b")
			hb(t, w, "a", "apply -y")
			runs("db", "a")(t, w)
			wantText(t, w, "ab", file, "arp_repeat", true)
			wantText(t, w, "ab", haextCF, "stopped", false)
		})
	}
}

func TestTheAdviceOfAnInterruptedRemovalWorks(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		const advice = "undo --without=b"
		if err := losePeerAt(w, "b.WriteConfig", "remove db -y"); err == nil || strings.Count(err.Error(), "--without") != 1 || !strings.Contains(err.Error(), advice) {
			t.Fatal(err)
		}
		hb(t, w, "a", advice+" -y")
		runs("db", "a")(t, w)
		wantText(t, w, "a", haextCF, "stopped", false)
	})
}

func TestAChangeFailsUnlessTheServiceListensWhereItsFileSays(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		editWeb(w)
		rewrite(w, "a", webConf, "listen", "ignored listen")
		if _, err := hbWith(w, "a", hosttest.Fault{}, "apply -y"); err == nil || !strings.Contains(err.Error(), "192.0.2.21") {
			t.Errorf("got %v", err)
		}
		if at := w.Nodes["a"].ListensOn("web.service"); at.String() != "192.0.2.20" {
			t.Errorf("web listens on %s", at)
		}
		rewrite(w, "a", haResources, "192.0.2.20/", "192.0.2.21/")
		rewrite(w, "a", webConf, "listen 192.0.2.20", "any address")
		hb(t, w, "a", "apply -y")
	})
}

func TestNodeAddNamesAPackagedFileAndDoesNotWaitForIt(t *testing.T) {
	inBubble(t, replacedStandby, func(t *testing.T, w *hosttest.World) {
		const unit = "/etc/systemd/system/db.service"
		a, b := w.Nodes["a"], w.Nodes["b"]
		a.Files[unit], b.Files[unit], a.Packaged, w.Compared = "[Service]\n", "[Service]\nNice=1\n", []string{unit}, []string{unit}
		if before, _, _ := strings.Cut(hb(t, w, "a", "node add b -y"), "Plan:"); !strings.Contains(before, "install the same version") {
			t.Errorf("the plan does not name the file:\n%s", before)
		}
	})
}
