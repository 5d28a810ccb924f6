package verbs

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// proven is upgradable with the proofs on.
func proven(t *testing.T) *hosttest.World {
	w := upgradable(t)
	for _, n := range w.Nodes {
		n.Files[haextCF] += "proofs yes\n"
		n.Proofs = proofsWith("", "")
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// proofsWith returns proofs that have passed, except for one.
func proofsWith(name, state string) (list []cluster.ProofView) {
	for _, each := range []string{proof.Service, proof.Reachable, proof.Storage, proof.Failover} {
		p := cluster.ProofView{Name: each, State: proof.Passed}
		if each == name {
			p.State, p.Text = state, name+" is "+state
		}
		list = append(list, p)
	}
	return list
}

func fails(t *testing.T, w *hosttest.World, line string, want ...string) {
	t.Helper()
	out, err := hbWith(w, "a", hosttest.Fault{}, line)
	for _, part := range want {
		if !strings.Contains(fmt.Sprint(err), part) || strings.Contains(out, "Done.") {
			t.Fatalf("hb %s: got %v, want %q\n%s", line, err, part, out)
		}
	}
}

func wantUnpatched(t *testing.T, w *hosttest.World) {
	t.Helper()
	if w.Nodes["a"].Files[packagedUnit] != "" {
		t.Fatal("the command has run on the only node on which the service works")
	}
}

func TestRollingStopsBeforeTheGoodNode(t *testing.T) {
	for want, breaks := range map[string]func(*hosttest.Node){
		"db is unreachable on b": func(n *hosttest.Node) { n.OnlyLocalhost = []string{"db"} },
		"reachable is failed":    func(n *hosttest.Node) { n.Proofs = proofsWith(proof.Reachable, proof.Failed) },
		"storage is failed":      func(n *hosttest.Node) { n.Proofs = proofsWith(proof.Storage, proof.Failed) },
		"service is missing":     func(n *hosttest.Node) { n.Proofs = proofsWith(proof.Service, proof.Missing) },
	} {
		inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
			b := w.Nodes["b"]
			breaks(b)
			for _, line := range []string{"rolling upgrade -y", "rolling upgrade -y", "rolling --reboot upgrade -y"} {
				fails(t, w, line, want, "hb move db a --force", "leaves")
				wantUnpatched(t, w)
				runs("db", "b")(t, w)
				runs("web", "a")(t, w)
			}
			hb(t, w, "a", "move db a --force -y")
			b.OnlyLocalhost, b.Proofs = nil, proofsWith("", "")
			w.Commands["again"] = func(n *hosttest.Node) { n.Files[packagedUnit] = "# upgraded\n" }
			b.Replaced = nil
			hb(t, w, "a", "rolling again -y")
			upgraded(0)(t, w)
		})
	}
}

func TestRollingStopsWhenAGroupReturnsAfterAFailedStart(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Units["db.service"].Broken = true
		fails(t, w, "rolling upgrade -y", "Group db is on a, as before", "leaves a as it is")
		wantUnpatched(t, w)
		runs("db", "a")(t, w)
	})
}

func TestRollingStopsWhenAGroupReturnsWhileItWaitsForTheProofs(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		b, onA := w.Nodes["b"], time.Now()
		b.OnlyLocalhost = []string{"db"}
		w.After = func(string) {
			if w.RunsOn("db.service") != "b" {
				onA = time.Now()
			} else if time.Since(onA) > 6*time.Second {
				w.After = nil
				_ = w.Run("b", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
					return network.Local().Switchover(ctx, host.Switchover{Groups: "foreign", Away: true, Force: true})
				})
			}
		}
		fails(t, w, "rolling upgrade -y", "group db has returned to a", "leaves a as it is")
		wantUnpatched(t, w)
		runs("db", "a")(t, w)
	})
}

// The service passes its proofs on the upgraded node, and breaks 20 s later.
func TestRollingWatchesTheUpgradedNode(t *testing.T) {
	for want, breaks := range map[string]func(*hosttest.Node){
		"db has failed on b: it has crashed": func(n *hosttest.Node) { // It is restarted at once.
			n.Checks = []model.CheckView{{Resource: "db", Group: "drbddisk::r0", Node: "b", State: "good", Failed: time.Now(), Reason: "it has crashed"}}
		},
		"storage is failed": func(n *hosttest.Node) { n.Proofs = proofsWith(proof.Storage, proof.Failed) },
		"systemd has restarted db": func(n *hosttest.Node) {
			n.Troubles = []problem.Trouble{{Kind: "service_degraded", Subject: "drbddisk::r0", Text: "systemd has restarted db"}}
		},
	} {
		inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
			b, onA := w.Nodes["b"], time.Now()
			w.After = func(string) {
				if w.RunsOn("db.service") != "b" {
					onA = time.Now()
				} else if time.Since(onA) > 20*time.Second {
					w.After = nil
					breaks(b)
				}
			}
			fails(t, w, "rolling upgrade -y", want, "hb move db a --force", "leaves a as it is")
			wantUnpatched(t, w)

			b.Proofs, b.Troubles = proofsWith("", ""), nil
			time.Sleep(time.Second)
			hb(t, w, "a", "rolling upgrade -y") // A failure before the repair does not count.
			upgraded(0)(t, w)
		})
	}
}

// The only node on which the service works is now the standby, and so comes first.
func TestRollingWithAnotherCommandWatchesTheUpgradedNode(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		w.Commands["again"] = w.Commands["upgrade"]
		w.After = func(string) {
			if w.RunsOn("db.service") == "b" { // It crashes every 20 s, and is restarted at once.
				w.Nodes["b"].Checks = []model.CheckView{{
					Resource: "db", Group: "drbddisk::r0", Node: "b", State: "good", Failed: time.Now().Truncate(20 * time.Second), Reason: "it has crashed",
				}}
			}
		}
		for _, line := range []string{"rolling upgrade -y", "rolling again -y", "rolling again -y", "rolling --reboot again -y"} {
			fails(t, w, line, "db has failed on b", "hb move db a --force", "leaves a as it is")
			wantUnpatched(t, w)
		}

		hb(t, w, "a", "move db a --force -y") // The other group stays on b.
		w.Commands["repair"] = func(n *hosttest.Node) { w.After, n.Checks = nil, nil; w.Commands["upgrade"](n) }
		hb(t, w, "a", "rolling repair -y")
		if w.Nodes["a"].Files[packagedUnit] == "" {
			t.Error("the command has not run on a")
		}
	})
}

func TestRollingAcceptsAProofThatHadNotPassed(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		for _, n := range w.Nodes {
			n.Proofs = proofsWith(proof.Reachable, proof.Failed) // A firewall admits only the clients.
			n.Troubles = []problem.Trouble{{Kind: proof.KindUnreachable, Subject: "drbddisk::r0", Text: "the standby cannot reach db"}}
		}
		hb(t, w, "a", "rolling upgrade -y")
	})
}

func TestAVerbFailsOnlyForTheGroupsThatItHasLeftUnreachable(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].OnlyLocalhost = []string{"db"}
		fails(t, w, "move db -y", "db is unreachable on b", "go back with: hb move db a")
		for _, line := range []string{"move web -y", "restart web -y", "rekey -y", "stop web -y", "start web -y"} {
			hb(t, w, "a", line)
		}
		fails(t, w, "restart db -y", "db is unreachable on b")
		fails(t, w, "rolling upgrade -y", "db is unreachable on b")
		hb(t, w, "a", "stop db -y")
		fails(t, w, "start db -y", "db is unreachable on b")
		hb(t, w, "a", "move db -y")
		runs("db", "a")(t, w)

		w.After = func(request string) {
			if strings.HasSuffix(request, ".Switchover") {
				w.Nodes["a"].OnlyLocalhost = []string{"db"}
			}
		}
		fails(t, w, "move web a -y", "db is unreachable on a")
	})
}

func TestRestartFailsIfAResourceStaysStopped(t *testing.T) {
	inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].Proofs = proofsWith(proof.Service, proof.Failed)
		fails(t, w, "restart db -y", "db is down on a")
	})
}

func TestMoveWaitsUntilTheGroupIsKnownToBeReachable(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		b, known := w.Nodes["b"], time.Now().Add(15*time.Second)
		b.Proofs = proofsWith(proof.Reachable, proof.Missing)
		w.After = func(string) {
			if time.Now().After(known) {
				b.OnlyLocalhost = []string{"db"}
			}
		}
		fails(t, w, "move db -y", "db is unreachable on b")
	})
}

func TestStartFailsIfTheServiceBreaksWhileTheStatusSettles(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		hb(t, w, "a", "stop db -y")
		a := w.Nodes["a"]
		a.Troubles = []problem.Trouble{{Kind: proof.KindUnsynced, Subject: "drbddisk::r0", Text: "a warning"}}
		var last time.Time
		w.After = func(string) {
			if time.Since(last) == settlePause {
				a.Proofs = proofsWith(proof.Service, proof.Failed)
			}
			last = time.Now()
		}
		fails(t, w, "start db -y", "db is down on a")
	})
}

func TestStartWaitsUntilAProbeHasSeenTheRepair(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		a := w.Nodes["a"]
		a.Proofs = proofsWith(proof.Storage, proof.Failed)
		a.Proofs[2].Mounts = []string{"/data"}
		a.Troubles = []problem.Trouble{{Kind: proof.KindFull, Subject: "/data", Text: "/data is full"}}
		fails(t, w, "start db -y", "db is down on a: /data is full")

		probed := time.Now().Add(10 * time.Second)
		w.After = func(string) {
			if time.Now().After(probed) {
				a.Proofs, a.Troubles = proofsWith("", ""), nil
			}
		}
		hb(t, w, "a", "start db -y")
	})
}

func TestTuneIsNotBlamedForWhatItsProofsReveal(t *testing.T) {
	inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].OnlyLocalhost, w.Nodes["a"].Proofs = []string{"db"}, proofsWith(proof.Reachable, proof.Off)
		if out := hb(t, w, "a", "tune -y"); !strings.Contains(out, "db is unreachable") {
			t.Errorf("the verb has printed:\n%s", out)
		}
	})
}

func TestInitOnlyWarnsIfTheServiceHasNeverListenedOnItsVirtualIP(t *testing.T) {
	inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].OnlyLocalhost = []string{"db"}
		if out, err := hbWith(w, "a", hosttest.Fault{}, initA+initB+initDB); err != nil || !strings.Contains(out, "hb restart db") {
			t.Fatalf("got %v:\n%s", err, out)
		}
		runs("db", "a")(t, w)
	})
}

func TestNoSwitchoverToAStandbyWithoutADefaultRoute(t *testing.T) {
	inBubble(t, proven, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Troubles = []problem.Trouble{{Kind: proof.KindNoStandbyRoute, Subject: "drbddisk::r0", Text: "b has no default route"}}
		refused(t, w, "a", "move db -y", "b has no default route; use --force")
		fails(t, w, "rolling upgrade -y", "b has no default route")
		runs("db", "a")(t, w)
	})
}
