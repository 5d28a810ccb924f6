package verbs

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/admin/hosttest"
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
		Mirrors: []cluster.MirrorView{{Group: "db", Name: "r0", Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "Outdated"}}}
	for _, force := range []bool{false, true} {
		if err := refuseTarget(v, g, "b", force); err == nil || strings.Contains(err.Error(), "--force") {
			t.Errorf("force=%t: %v", force, err)
		}
	}
}

func TestADeadNodeNeedNotEndMaintenanceMode(t *testing.T) {
	for _, keptServices := range []bool{false, true} {
		v := cluster.View{Nodes: []cluster.NodeView{{Name: "b", Status: "dead", Maintenance: &cluster.Maintenance{Left: keptServices}}}}
		if err := refuseMaintenance(v); (err != nil) != keptServices {
			t.Errorf("it has kept its services: %t; got %v", keptServices, err)
		}
	}
}
