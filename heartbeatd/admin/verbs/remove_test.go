package verbs

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

// runAlone returns a check that units run on a node, also after both nodes have booted, and without any mirror of theirs.
func runAlone(node string, units ...string) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		for _, boot := range []string{"", "a", "b"} {
			if boot != "" {
				w.PowerCycle(boot)
			}
			for _, unit := range units {
				runs(unit, node)(t, w)
				if device := w.Nodes[node].Mounts["/srv/"+unit]; !strings.HasPrefix(device, "/dev/sd") {
					t.Fatalf("%s has its data on %q", unit, device)
				}
			}
		}
		for name, n := range w.Nodes {
			if n.Files[hosttest.ResumeFile] != "" || stopNoteOn(n) != nil {
				t.Fatalf("%s still expects the removal to be continued", name)
			}
		}
	}
}

func stopNoteOn(n *hosttest.Node) *stopnote.Note {
	return stopnote.Parse([]byte(n.Files[config.StateDir+"/"+stopnote.File]))
}

// editPair replaces a text in a file of both nodes, and brings it into effect.
func editPair(t *testing.T, w *hosttest.World, name, old, text string) {
	t.Helper()
	for _, n := range w.Nodes {
		n.Files[hosttest.Dir+"/"+name] = strings.Replace(n.Files[hosttest.Dir+"/"+name], old, text, 1)
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	w.Settle()
}

func TestRemove(t *testing.T) {
	scenario{world: pair, node: "b", line: "remove web -y", check: runAlone("a", "web")}.explore(t)
}

func TestRemoveAll(t *testing.T) {
	scenario{world: pair, node: "b", line: "remove --all -y", check: runAlone("b", "db", "web")}.explore(t)
}

// The verb runs on the standby, which dies at each of its requests.
func TestTheKeeperRunsTheServiceAfterThePeerIsLostInRemove(t *testing.T) {
	scenario{world: pair, node: "b", line: "remove web -y"}.disturb(t, powerCuts, func(t *testing.T, w *hosttest.World, _ bool) {
		b := w.Nodes["b"]
		b.StopDaemon()
		b.Off, b.Fenced = true, true
		w.Settle()
		out, err := hbWith(w, "a", hosttest.Fault{}, "remove web -y")
		if err != nil && w.RunsOn("web.service") == "" {
			hb(t, w, "a", "start web -y")
		}
		if w.RunsOn("web.service") != "a" {
			t.Fatalf("web does not run on a: %v\n%s", err, out)
		}
		b.Off, b.Fenced = false, false
		w.PowerCycle("b")
		if err != nil {
			hb(t, w, "a", "apply -y --overwrite") // b may have missed hb start.
		}
		if resume := b.Files[hosttest.ResumeFile]; resume != "" {
			hb(t, w, "b", resume)
		}
		if w.RunsOn("web.service") == "" {
			t.Fatal("web is down after the peer has returned")
		}
	})
}

// idleMachine runs neither a verb nor a service.
type idleMachine struct{}

func (idleMachine) VerbRuns(string) bool { return false }
func (idleMachine) Runs(string) bool     { return false }

func TestAServiceReturnsAfterAPowerCutInRemove(t *testing.T) {
	for _, line := range []string{"remove web -y", "remove --all -y"} {
		t.Run(line, func(t *testing.T) {
			scenario{world: pair, node: "a", line: line}.disturb(t, powerCuts, func(t *testing.T, w *hosttest.World, _ bool) {
				a := w.Nodes["a"]
				if w.RunsOn("web.service") == "" && !strings.Contains(line, "--all") && stopNoteOn(a).Troubles(&cluster.View{Node: "a"}, idleMachine{}) == nil {
					t.Fatal("web is down, and the daemon does not report it")
				}
				if resume := a.Files[hosttest.ResumeFile]; resume != "" {
					hb(t, w, "a", resume)
				}
				if w.RunsOn("web.service") == "" || w.RunsOn("db.service") == "" || a.Files[hosttest.ResumeFile] != "" {
					t.Fatalf("a service is down, or the removal has not ended:\n%s", w.State())
				}
			})
		})
	}
}

func TestRemoveKeepsOnlyCurrentData(t *testing.T) {
	for _, line := range []string{"remove web --keep=b -y", "remove --all --keep=b -y"} {
		synctest.Test(t, func(t *testing.T) {
			w := pair(t)
			w.Nodes["b"].Mirrors["r1"].StandAlone = true
			w.Settle()
			refused(t, w, "a", line, "r1 is Outdated")
			w.NoOutdater, w.Nodes["b"].Disks["/dev/sdc"].Behind = true, ""
			refused(t, w, "a", line, "a may have data that b lacks")
		})
		synctest.Test(t, func(t *testing.T) { // The link fails after the plan was accepted.
			w := pair(t)
			w.NoOutdater = true
			w.After = func(request string) {
				if request == "b.EndHeartbeat" || request == "a.ArmResume" && !strings.Contains(line, "--all") {
					w.Nodes["b"].Mirrors["r1"].StandAlone = true
				}
			}
			_, err := hbWith(w, "a", hosttest.Fault{}, line)
			if err == nil || !strings.Contains(err.Error(), "a may have data that b lacks") || !strings.Contains(err.Error(), "given up") {
				t.Fatalf("hb %s: %v", line, err)
			}
			if w.RunsOn("web.service") == "" || w.Nodes["a"].Files[hosttest.ResumeFile] != "" {
				t.Fatal("web is down, or the removal would be tried again")
			}
		})
	}
}

func TestRemoveRefusesBeforeItStopsTheGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		editPair(t, w, config.ExtName, "monitor all\n", "monitor all\nper_node /etc/drbd.conf\n")
		refused(t, w, "a", "remove web -y", "per_node")
		if trace := strings.Join(w.Trace, " "); strings.Contains(trace, "ArmResume") {
			t.Fatalf("the refusal came late: %s", trace)
		}

		w = pair(t)
		for _, n := range w.Nodes {
			n.Units["web.service"].Program = "/usr/local/bin/web"
		}
		w.Nodes["a"].Files["/usr/local/bin/web"] = "program"
		refused(t, w, "a", "remove web --keep=b -y", "web.service cannot start on b, which lacks /usr/local/bin/web")
	})
}

func TestRemoveFindsTheUnitAsTheDaemonDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		for _, n := range w.Nodes {
			n.Units["worker@a.service"], n.Units["mailer.service"] = &hosttest.Unit{}, &hosttest.Unit{}
		}
		editPair(t, w, config.HaresourcesName, " web\n", " web worker@::a Mailer\n")
		hb(t, w, "a", "remove --all -y")
		w.PowerCycle("a")
		runs("worker@a", "a")(t, w)
		runs("mailer", "a")(t, w)
	})
}

func TestRemoveRestoresATrigger(t *testing.T) {
	for name, c := range map[string]struct {
		trigger                string
		inGroup, needs, static bool
		want                   bool
	}{
		"socket in the group":       {"web.socket", true, true, false, true},
		"socket left out by 0.2.0":  {"web.socket", false, true, false, true},
		"timer of a static service": {"web.timer", false, false, true, true},
		"socket that nobody used":   {"web.socket", false, false, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := pair(t)
			for _, n := range w.Nodes {
				n.Units[c.trigger], n.Units["web.service"].Static = &hosttest.Unit{}, c.static
				if c.needs {
					n.Units["web.service"].Trigger = c.trigger
				}
			}
			if c.inGroup {
				editPair(t, w, config.HaresourcesName, " web\n", " "+c.trigger+" web\n")
			}
			hb(t, w, "a", "remove web -y")
			runs("web", "a")(t, w)
			if u := w.Nodes["a"].Units[c.trigger]; u.Enabled != c.want || u.Running != c.want {
				t.Errorf("%s: %+v", name, u)
			}
		})
	}
}

func TestRemoveReportsAServiceThatDoesNotStart(t *testing.T) {
	for line, other := range map[string]string{"remove db -y": "/dev/drbd1", "remove --all -y": "/dev/sdc"} {
		synctest.Test(t, func(t *testing.T) {
			w := pair(t)
			a := w.Nodes["a"]
			a.Units["db.service"].Broken = true
			for range 2 {
				if out, err := hbWith(w, "a", hosttest.Fault{}, line); err == nil || !strings.Contains(err.Error(), "db does not run") || strings.Contains(out, "db runs on") {
					t.Fatalf("hb %s: %v\n%s", line, err, out)
				}
			}
			if runs("web", "a")(t, w); a.Mounts["/srv/web"] != other {
				t.Fatalf("web runs on %s, want %s", a.Mounts["/srv/web"], other)
			}
			if line == "remove db -y" && stopNoteOn(a).Troubles(&cluster.View{Node: "a"}, idleMachine{}) == nil {
				t.Fatal("db is down, and the status is OK")
			}
			a.Units["db.service"].Broken = false
			hb(t, w, "a", line)
			runAlone("a", "db")(t, w)
			if note := stopNoteOn(a); note != nil {
				t.Errorf("the note %+v stays", note)
			}
		})
	}
}

func TestOtherVerbsKeepTheReportOfAFailedRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := servicePair(t)
		a := w.Nodes["a"]
		a.Units["db.service"].Broken = true
		fails(t, w, "remove db -y", "db does not run")
		for _, line := range []string{"remove web -y", "add mail -y"} {
			fails(t, w, line, "hb remove db --leave-stopped")
		}
		editWeb(w) // This changes its virtual IP.
		hb(t, w, "a", "apply -y")
		if list := stopNoteOn(a).Troubles(&cluster.View{Node: "a"}, idleMachine{}); len(list) != 1 || list[0].Subject != "db" {
			t.Fatalf("db is down, and the status has %+v", list)
		}
		hb(t, w, "a", "remove db --leave-stopped -y")
		fails(t, w, "remove web -y", "web is the only group")
	})
}

func TestRemoveGivesUpAServiceThatDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		a := w.Nodes["a"]
		a.Units["db.service"].Broken = true
		if _, err := hbWith(w, "a", hosttest.Fault{}, "remove db --leave-stopped -y"); err == nil {
			t.Fatalf("the option was accepted for a group of the cluster: %v", err)
		}
		if _, err := hbWith(w, "a", hosttest.Fault{}, "remove db -y"); err == nil || !strings.Contains(err.Error(), "hb remove db --leave-stopped") {
			t.Fatalf("the error does not name the way out: %v", err)
		}
		hb(t, w, "b", "remove db --leave-stopped -y")
		if note := stopNoteOn(a); note != nil {
			t.Errorf("the note %+v stays", note)
		}
	})
}

// The record is the one that version 0.2.0 has left when it was killed after the group had left the configuration.
func TestRemoveFinishesTheWorkOfAnOlderRelease(t *testing.T) {
	const record = `{"version":1,"serial":2,"value":{"Stage":1,"All":false,"Keeper":"a","Groups":[{"Name":"web","Key":"drbddisk::r1",` +
		`"Volumes":[{"Resource":"r1","Minor":1,"Disks":{"a":"/dev/sdc","b":"/dev/sdc"}}],"Parts":[` +
		`{"Word":"Filesystem::/dev/drbd1::/srv/web::ext4","Command":["Filesystem","/dev/drbd1","/srv/web","ext4"],"Mount":{"Device":"/dev/sdc","Dir":"/srv/web","Type":"ext4","Options":""},"Address":"","Unit":""},` +
		`{"Word":"192.0.2.20/24","Command":["IPaddr","192.0.2.20/24"],"Mount":{},"Address":"192.0.2.20","Unit":""},` +
		`{"Word":"web","Command":["web"],"Mount":{},"Address":"","Unit":"web.service"}],"Dropped":null}],"DRBDFiles":null}}`
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		editPair(t, w, config.ExtName, "group web drbddisk::r1\n", "")
		editPair(t, w, config.HaresourcesName, "a drbddisk::r1 Filesystem::/dev/drbd1::/srv/web::ext4 192.0.2.20/24 web\n", "")
		a := w.Nodes["a"]
		a.Files[config.StateDir+"/changes/progress/remove"], a.Files[host.Fstab] = record, "/dev/drbd1 /srv/web ext4 noauto\n"
		hb(t, w, "b", "remove web -y")
		runAlone("a", "web")(t, w)
		if !strings.HasPrefix(a.Files[host.Fstab], "#") {
			t.Error("systemd would wait for the DRBD device")
		}
	})
}

// killAfter runs a verb until one of its requests has had its effect.
func killAfter(t *testing.T, request, node, line string) *hosttest.World {
	w := pair(t)
	hb(t, w, node, line)
	fault := hosttest.Fault{Request: slices.Index(w.Trace, request), Kind: hosttest.Killed}
	w = pair(t)
	_, _ = hbWith(w, node, fault, line)
	return w
}

func TestAnInterruptedRemoveAllSendsOneAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := killAfter(t, "a.EndHeartbeat", "a", "remove --all -y")
		a, b := w.Nodes["a"], w.Nodes["b"]
		a.Off = true
		if b.Files[hosttest.ResumeFile] == "" {
			t.Fatal("nothing runs on b that could notice the outage")
		}
		for range 2 {
			if _, err := hbWith(w, "b", hosttest.Fault{}, b.Files[hosttest.ResumeFile]); err == nil || len(b.Alerts) != 1 || b.Alerts[0].Severity != "CRITICAL" {
				t.Fatalf("the attempt has ended with %v and the alerts %+v", err, b.Alerts)
			}
		}
		a.Off = false
		hb(t, w, "b", b.Files[hosttest.ResumeFile])
		runAlone("a", "db", "web")(t, w)
	})
}

func TestRemoveDoesNotContinueAfterATakeover(t *testing.T) {
	for want, takeOver := range map[string]func(b *hosttest.Node){
		"heartbeat was started again on b": func(b *hosttest.Node) { _ = b.Load() },
		"b has written to r1":              func(b *hosttest.Node) { d := b.Disks["/dev/sdc"]; d.Generations = append(d.Generations, 1) },
		"b has mounted its copy of r1":     func(b *hosttest.Node) { b.Mounts["/srv/web"] = "/dev/sdc" },
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := killAfter(t, "a.EndDRBD", "a", "remove --all -y")
				takeOver(w.Nodes["b"])
				if _, err := hbWith(w, "a", hosttest.Fault{}, w.Nodes["a"].Files[hosttest.ResumeFile]); err == nil || !strings.Contains(err.Error(), want) || w.RunsOn("web.service") != "" {
					t.Fatalf("web runs on %q after %v", w.RunsOn("web.service"), err)
				}
			})
		})
	}
}

// scriptHost has one script, whose service lives for a time after each start.
type scriptHost struct {
	host.Host
	lifetime time.Duration
	until    time.Time
}

func (h *scriptHost) RunResource(context.Context, storage.Target, string) error {
	h.until = time.Now().Add(h.lifetime)
	return nil
}

func (h *scriptHost) Services(context.Context, []storage.Target) ([]storage.ServiceFacts, error) {
	if time.Now().Before(h.until) {
		return []storage.ServiceFacts{{Running: []string{"script"}}}, nil
	}
	return []storage.ServiceFacts{{}}, nil
}

func TestRemoveStartsAScriptThatItsUnitHasLeftStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for lifetime, want := range map[time.Duration]bool{time.Hour: true, time.Second: false} {
			if runs, err := ensureScriptRuns(t.Context(), &scriptHost{lifetime: lifetime}, storage.Target{}); runs != want || err != nil {
				t.Errorf("a service that lives for %v: got %t and %v, want %t", lifetime, runs, err, want)
			}
		}
	})
}
