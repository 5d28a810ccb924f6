package verbs

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

const (
	haCF        = hosttest.Dir + "/ha.cf"
	haextCF     = hosttest.Dir + "/haext.cf"
	haResources = hosttest.Dir + "/haresources"
	drbdConf    = "/etc/drbd.conf"
	drbddCF     = "/etc/drbdd.cf"
	webConf     = "/etc/web/web.conf"
)

// rewrite replaces a text in a file of each node whose name is a letter of nodes. An empty old text appends.
func rewrite(w *hosttest.World, nodes, file, old, next string) {
	for _, name := range nodes {
		texts := w.Nodes[string(name)].Files
		if old == "" {
			texts[file] += next
		} else {
			texts[file] = strings.ReplaceAll(texts[file], old, next)
		}
	}
}

// takeEffect lets the daemons use the files as they are, as if the cluster had always had them.
func takeEffect(t *testing.T, w *hosttest.World) {
	t.Helper()
	for _, n := range w.Nodes {
		settings := n.Files[drbddCF]
		n.DrbddUses = &settings
		n.MarkAdjusted("r0", "r1")
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	w.Settle()
}

func wantText(t *testing.T, w *hosttest.World, nodes, file, text string, has bool) {
	t.Helper()
	for _, name := range nodes {
		if got := w.Nodes[string(name)].Files[file]; strings.Contains(got, text) != has {
			t.Fatalf("%s on %c: %q is there: %t, want %t\n%s", file, name, text, !has, has, got)
		}
	}
}

// servicePair is a pair whose web server has files, and binds its virtual IP.
func servicePair(t *testing.T) *hosttest.World {
	w := pair(t)
	rewrite(w, "ab", haextCF, "", "same /etc/web\n")
	rewrite(w, "ab", webConf, "", "listen 192.0.2.20\n")
	rewrite(w, "ab", "/etc/web/access", "", "allow contractor\n")
	takeEffect(t, w)
	hb(t, w, "a", "apply -y")
	for _, n := range w.Nodes { // The web server reads its file.
		n.StopDaemon()
	}
	takeEffect(t, w)
	return w
}

func inBubble(t *testing.T, world func(*testing.T) *hosttest.World, test func(*testing.T, *hosttest.World)) {
	synctest.Test(t, func(t *testing.T) { test(t, world(t)) })
}

// editWeb changes a virtual IP with the service that binds it.
func editWeb(w *hosttest.World) bool {
	rewrite(w, "a", haResources, "192.0.2.20/", "192.0.2.21/")
	rewrite(w, "a", webConf, "192.0.2.20", "192.0.2.21")
	w.Nodes["a"].Files["/etc/web/new"] = "new\n"
	delete(w.Nodes["a"].Files, "/etc/web/access")
	return true
}

// editEverything also changes the mirrors and drbdd.cf.
func editEverything(w *hosttest.World) {
	editWeb(w)
	rewrite(w, "a", drbdConf, `"first"; }`, `"first"; ko-count 9; }`)
	rewrite(w, "a", drbddCF, "", "evict-after 6\n")
}

func TestApply(t *testing.T) {
	scenario{node: "a", line: "apply -y", again: editWeb,
		world: func(t *testing.T) *hosttest.World {
			w := servicePair(t)
			editWeb(w)
			return w
		},
		check: func(t *testing.T, w *hosttest.World) {
			wantText(t, w, "ab", webConf, "192.0.2.21", true)
			if at := w.Nodes["a"].ListensOn("web.service"); at.String() != "192.0.2.21" {
				t.Fatalf("web listens on %s", at)
			}
		},
	}.explore(t)
}

func TestAnInterruptedChangeOfAVirtualIPIsReportedAndFinished(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		editWeb(w)
		hb(t, w, "a", "apply -y")
		want, restart := w.State(), slices.Index(w.Trace, "a.StartGroup")
		w = servicePair(t)
		editWeb(w)
		_, _ = hbWith(w, "a", hosttest.Fault{Request: restart - 1, Kind: hosttest.Killed}, "apply -y")
		aIsDead := cluster.View{Node: "b", Nodes: []cluster.NodeView{{Name: "a", Status: "dead"}}}
		if list := stopNoteOn(w.Nodes["b"]).Troubles(&aIsDead, nil); len(list) != 1 || !list[0].Critical || !strings.Contains(list[0].Text, "192.0.2.20") {
			t.Fatalf("b reports %+v, want that web listens on its old address", list)
		}
		hb(t, w, "a", w.Nodes["a"].Files[hosttest.ResumeFile])
		wantState(t, w.State(), want)
		if note := stopNoteOn(w.Nodes["b"]); note != nil {
			t.Errorf("the note is left: %+v", note)
		}
	})
}

func TestAResumedChangeRemovesOnlyWhatItsPlanNamed(t *testing.T) {
	world := func(t *testing.T) *hosttest.World {
		w := servicePair(t)
		editWeb(w)
		return w
	}
	inBubble(t, world, func(t *testing.T, w *hosttest.World) {
		killAt(t, world, w, "a", "apply -y", "a.ArmResume")
		b := w.Nodes["b"]
		b.Files["/etc/web/late"] = "key"
		out := hb(t, w, "a", w.Nodes["a"].Files[hosttest.ResumeFile])
		if b.Files["/etc/web/access"] != "" || b.Files["/etc/web/late"] == "" {
			t.Errorf("b has %q of the named file, and %q of the one that it got after the plan:\n%s", b.Files["/etc/web/access"], b.Files["/etc/web/late"], out)
		}
	})
}

func TestThePeerIsReadyToResumeBeforeItGetsANewAddress(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		editWeb(w)
		hb(t, w, "a", "apply -y")
		if armed := slices.Index(w.Trace, "b.ArmResume"); armed < 0 || armed > slices.Index(w.Trace, "b.CopyConfig") {
			t.Errorf("if a dies after the copy, web cannot start on b, and nothing finishes the change: %q", w.Trace)
		}
	})
}

func TestTheSurvivorFinishesAChangeOfAVirtualIP(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		editWeb(w)
		hb(t, w, "a", "move web b -y")
		hb(t, w, "a", "apply -y")
		restart := slices.Index(w.Trace, "b.StartGroup")
		w = servicePair(t)
		editWeb(w)
		hb(t, w, "a", "move web b -y")
		_, _ = hbWith(w, "a", hosttest.Fault{Request: restart - 1, Kind: hosttest.Killed}, "apply -y")
		a, b := w.Nodes["a"], w.Nodes["b"]
		a.StopDaemon()
		a.Off, a.Fenced = true, true
		w.Settle()
		if b.Files[hosttest.ResumeFile] == "" {
			t.Fatal("only the dead node would finish the change")
		}
		hb(t, w, "b", b.Files[hosttest.ResumeFile])
		if at := b.ListensOn("web.service"); at.String() != "192.0.2.21" {
			t.Errorf("web listens on %s", at)
		}
		a.Off, a.Fenced = false, false
		w.PowerCycle("a")
		hb(t, w, "a", a.Files[hosttest.ResumeFile])
		if note := stopNoteOn(a); note != nil {
			t.Errorf("the node that has returned still reports %+v", note)
		}
	})
}

func TestApplyAndUndoReachBothDaemons(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		before := w.State()
		editEverything(w)
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", drbdConf, "ko-count", true)
		for _, n := range w.Nodes {
			if *n.DrbddUses != "evict-after 6\n" || len(n.Unadjusted()) > 0 {
				t.Fatalf("drbdd on %s uses %q, and %q are not adjusted", n.Name, *n.DrbddUses, n.Unadjusted())
			}
		}
		hb(t, w, "b", "undo -y")
		wantState(t, w.State(), before)
		if a := w.Nodes["a"]; *a.DrbddUses != "" || a.ListensOn("web.service").String() != "192.0.2.20" {
			t.Errorf("drbdd uses %q, and web listens on %s", *a.DrbddUses, a.ListensOn("web.service"))
		}
	})
}

func TestApplyRollsEverythingBack(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		before := w.State()
		editEverything(w)
		rewrite(w, "a", webConf, "listen", "typo listen")
		_, err := hbWith(w, "a", hosttest.Fault{}, "apply -y")
		if err == nil || !strings.Contains(err.Error(), "\"hb move web a\" moves it back.\nThe previous files are in effect again") {
			t.Fatal(err)
		}
		hb(t, w, "a", "move web a -y")
		wantState(t, w.State(), before)
		dir := err.Error()[strings.LastIndexByte(err.Error(), ' ')+1:]
		wantText(t, w, "a", dir+webConf, "typo", true)
		if used := *w.Nodes["b"].DrbddUses; used != "" {
			t.Errorf("drbdd on b uses %q", used)
		}
	})
}

// The group fails over while the files are restored, and may start there without its address.
func TestARollbackRestartsAServiceThatLacksItsAddress(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		editWeb(w)
		hb(t, w, "a", "apply -y")
		restart := slices.Index(w.Trace, "a.StartGroup")
		w = servicePair(t)
		editWeb(w)
		w.Nodes["a"].Files[webConf] = "no address\n"
		_, _ = hbWith(w, "a", hosttest.Fault{Request: restart, Kind: hosttest.LostReply}, "apply -y")
		if at := w.Nodes["a"].ListensOn("web.service"); at.String() != "192.0.2.20" || !slices.Contains(w.Trace, "a.RestoreFiles") {
			t.Errorf("web listens on %s after %q", at, w.Trace)
		}
	})
}

func TestUndo(t *testing.T) {
	var before string
	scenario{node: "b", line: "undo -y",
		world: func(t *testing.T) *hosttest.World {
			w := servicePair(t)
			before = w.State()
			rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
			w.Nodes["a"].Files["/etc/web/new"] = "new\n"
			delete(w.Nodes["a"].Files, "/etc/web/access")
			hb(t, w, "a", "apply -y")
			return w
		},
		again: func(w *hosttest.World) bool { return w.State() != before }, // Another undo would go back further.
		check: func(t *testing.T, w *hosttest.World) { wantState(t, w.State(), before) },
	}.explore(t)
}

func TestApplyRefusesWhatItCanKnow(t *testing.T) {
	for want, edit := range map[string]func(*hosttest.World){
		`drbdd would not start: /etc/drbdd.cf:1:1: "6s" is neither`: func(w *hosttest.World) { rewrite(w, "ab", drbddCF, "", "evict-after 6s\n") },
		webConf + " still names that address":                       func(w *hosttest.World) { rewrite(w, "a", haResources, ".20/", ".21/") },
		"/etc/web/access was removed on b":                          func(w *hosttest.World) { delete(w.Nodes["b"].Files, "/etc/web/access") },
		"/etc/web/more is newer on b":                               func(w *hosttest.World) { rewrite(w, "b", "/etc/web/more", "", "x") },
		"b does not have the address 198.51.100.22": func(w *hosttest.World) {
			w.Nodes["b"].Links["eth1"] = []netip.Prefix{netip.MustParsePrefix("198.51.100.12/24")}
			rewrite(w, "a", drbdConf, "100.12:", "100.22:")
		},
		"b runs heartbeatd 0.6.0": func(w *hosttest.World) {
			w.Nodes["b"].Installed.Version, w.Nodes["b"].UnknownWord = "0.6.0", "kill="
			rewrite(w, "a", haextCF, "", "monitor web kill=10s /bin/true\n")
		},
		"serial: /dev/ttyS9 does not exist": func(w *hosttest.World) {
			for _, n := range w.Nodes {
				n.StopDaemon()
				n.Devices, n.Files[host.HistoryDir+"/services.json"] = []string{"eth0", "eth1"}, ""
			}
			rewrite(w, "ab", haCF, "", "serial /dev/ttyS9\n")
		},
	} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			edit(w)
			refused(t, w, "a", "apply -y", want)
		})
	}
}

// The script of a package runs chown on the peer, which changes the times of files and directories.
func TestTheBaselineOutranksTheTimesOfFiles(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Touched = []string{"/etc/web/new", "/etc/web/access"}
		for _, file := range w.Nodes["b"].Touched {
			rewrite(w, "a", file, "", "edited\n")
		}
		hb(t, w, "a", "apply -y")
		for _, file := range w.Nodes["b"].Touched {
			wantText(t, w, "ab", file, "edited", true)
		}
		rewrite(w, "a", "/etc/web/new", "", "again\n")
		delete(w.Nodes["b"].Files, "/etc/web/new")
		refused(t, w, "a", "apply -y", "/etc/web/new was removed on b")
	})
}

func TestANewFileIsNotARemovalWithoutABaseline(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		for _, n := range w.Nodes {
			delete(n.Files, host.HistoryDir+"/services.json")
		}
		w.Nodes["b"].Touched = []string{"/etc/web/new"}
		rewrite(w, "a", "/etc/web/new", "", "edited\n")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", "/etc/web/new", "edited", true)
	})
}

func TestUndoDiscardsAnEditOfAService(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		before := w.State()
		editEverything(w)
		rewrite(w, "b", "/etc/web/more", "", "x")
		hb(t, w, "a", "undo -y")
		wantState(t, w.State(), before)
	})
}

// single turns a pair into a cluster of the node a.
func single(t *testing.T) *hosttest.World {
	w := servicePair(t)
	w.Nodes["b"].StopDaemon()
	delete(w.Nodes, "b")
	rewrite(w, "a", haCF, "node b\n", "")
	takeEffect(t, w)
	hb(t, w, "a", "apply -y")
	return w
}

func TestAnEditThatAllNodesHaveIsTakenBack(t *testing.T) {
	for nodes, world := range map[string]func(*testing.T) *hosttest.World{"ab": servicePair, "a": single} {
		inBubble(t, world, func(t *testing.T, w *hosttest.World) {
			before := w.State()
			edit := func(listen string) {
				rewrite(w, nodes, webConf, "listen 192.0.2.20", listen)
				rewrite(w, nodes, "/etc/web/new", "", "new\n")
				for _, n := range w.Nodes {
					delete(n.Files, "/etc/web/access")
				}
			}
			edit("typo")
			hb(t, w, "a", "undo -y")
			wantState(t, w.State(), before)

			edit("better listen 192.0.2.20")
			hb(t, w, "a", "apply -y")
			hb(t, w, "a", "undo -y")
			wantState(t, w.State(), before)

			edit("typo listen 192.0.2.21")
			rewrite(w, "a", haResources, ".20/", ".21/")
			_, err := hbWith(w, "a", hosttest.Fault{}, "apply -y")
			if err == nil || !strings.HasSuffix(err.Error(), "/new/a.services") {
				t.Fatal(err)
			}
			wantText(t, w, nodes, webConf, "typo", false)
			wantText(t, w, nodes, "/etc/web/access", "contractor", true)
			wantText(t, w, "a", err.Error()[strings.LastIndexByte(err.Error(), ' ')+1:]+webConf, "typo", true)
		})
	}
}

func TestUndoKeepsAServicesFileThatIsInUse(t *testing.T) {
	const access, first = "/etc/web/access", "allow all\n"
	missOneChange := func(t *testing.T, w *hosttest.World) {
		a := w.Nodes["a"]
		stale := maps.Clone(a.Files)
		rewrite(w, "b", access, "", first)
		hb(t, w, "b", "apply -y")
		for _, name := range []string{"/services.json", "/services.tar"} { // a has lost power before it could save these.
			a.Files[host.HistoryDir+name] = stale[host.HistoryDir+name]
		}
	}
	for name, prepare := range map[string]func(*testing.T, *hosttest.World){
		"the peer has applied it": missOneChange,
		"it was edited again": func(t *testing.T, w *hosttest.World) {
			missOneChange(t, w)
			rewrite(w, "ab", access, "", "allow more\n")
		},
		"another tool has written it, and the change is about something else": func(t *testing.T, w *hosttest.World) {
			rewrite(w, "ab", access, "", first)
			rewrite(w, "a", haextCF, "", "arp_repeat 30s\n")
			hb(t, w, "a", "apply -y")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
				prepare(t, w)
				out, _ := hbWith(w, "a", hosttest.Fault{}, "apply -n")
				if strings.Contains(out, "the saved version is restored") {
					t.Errorf("a rollback would bring back an outdated file:\n%s", out)
				}
				if name != "the peer has applied it" { // There, hb undo rightly takes back the peer's change.
					_, _ = hbWith(w, "a", hosttest.Fault{}, "undo -y")
				}
				wantText(t, w, "ab", access, first, true)
			})
		})
	}
}

func TestARollbackNamesWhatItCannotRestore(t *testing.T) {
	const access = "/etc/web/access"
	for _, c := range []struct {
		prepare func(*hosttest.Node)
		want    string
	}{
		{func(a *hosttest.Node) { a.Ages = map[string]time.Duration{access: 48 * time.Hour} }, "previous version of " + access},
		{func(a *hosttest.Node) { delete(a.Files, host.HistoryDir+"/services.tar") }, "previous version of " + access},
		{func(a *hosttest.Node) { delete(a.Files, host.HistoryDir+"/services.json") }, "has not saved the files of the services yet"},
	} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			c.prepare(w.Nodes["a"])
			rewrite(w, "ab", access, "", "allow all\n")
			rewrite(w, "a", haResources, "", "a missing\n")
			if _, err := hbWith(w, "a", hosttest.Fault{}, "apply -y"); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			wantText(t, w, "ab", access, "allow all", true)
		})
	}
}

func TestAnEditBesideAFencedNodeReachesItLater(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", "/etc/web/access", "", "allow all\n")
		hb(t, w, "a", "apply -y --without=b")
		refused(t, w, "a", "undo -y", "cannot tell which version")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", "/etc/web/access", "allow all", true)
	})
}

const nginxConf = "/etc/nginx/nginx.conf"

func nginxPair(t *testing.T) *hosttest.World {
	w := pair(t)
	for _, n := range w.Nodes {
		n.Units["nginx.service"] = &hosttest.Unit{}
	}
	rewrite(w, "ab", haResources, "", "a nginx\n")
	rewrite(w, "ab", haextCF, "", "same /etc/nginx\n")
	rewrite(w, "ab", nginxConf, "", "good\n")
	takeEffect(t, w)
	return w
}

func TestApplyLetsAServiceTestItsFiles(t *testing.T) {
	for node, want := range map[string]string{"a": "Nothing was changed", "b": "The previous files are in effect again"} {
		inBubble(t, nginxPair, func(t *testing.T, w *hosttest.World) {
			rewrite(w, node, nginxConf, "", "invalid\n")
			if _, err := hbWith(w, node, hosttest.Fault{}, "apply -y"); err == nil || !strings.Contains(err.Error(), "nginx on a refuses its files") || !strings.Contains(err.Error(), want) {
				t.Fatal(err)
			}
			wantText(t, w, "b", nginxConf, "invalid", false)
		})
	}
}

func TestApplyFollowsEveryIncludeOfDRBD(t *testing.T) {
	for pattern, file := range map[string]string{"drbd.d/*.cfg": "/etc/drbd.d/basic.cfg", "/opt/mirrors/*": "/opt/mirrors/all"} {
		inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
			for _, n := range w.Nodes {
				n.Files[file], n.Files[drbdConf] = n.Files[drbdConf], `include "`+pattern+"\";\n"
			}
			takeEffect(t, w)
			before := w.State()
			rewrite(w, "a", file, `"first"; }`, `"first"; ko-count 9 }`)
			refused(t, w, "a", "apply -y", file)
			hb(t, w, "b", "undo -y")
			wantState(t, w.State(), before)
			rewrite(w, "a", file, `"first"; }`, `"first"; ko-count 9; }`)
			if out := hb(t, w, "a", "apply -y"); !strings.Contains(out, "+ net {") || len(w.Nodes["b"].Unadjusted()) > 0 {
				t.Fatal(out)
			}
			wantText(t, w, "b", file, "ko-count", true)
		})
	}
}

func TestNodesKeepTheLinesThatDescribeThem(t *testing.T) {
	for _, c := range []struct{ file, a, b string }{
		{haCF, "bcast eno2\n", "bcast enp3s0\n"},
		{haCF, "mcast eno2 239.0.0.1 694 1 0\nwatchdog /dev/watchdog\n", "mcast enp3s0 239.0.0.1 694 1 0\n"},
		{haCF, "serial /dev/ttyS0\n", "serial /dev/ttyUSB0\n"},
		{haCF, "stonith_host a fence_ipmilan ip=192.0.2.102 password=x\n", "stonith_host b fence_ipmilan ip=192.0.2.101 password=y\n"},
		{haextCF, "metrics 192.0.2.11:9664\nlogformat json\n", "metrics 192.0.2.12:9664\n"},
		{drbddCF, "buffers 64\n", "snapshot-store r0 /var/r0.snap 1G\n"},
	} {
		inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
			rewrite(w, "a", c.file, "", c.a)
			rewrite(w, "b", c.file, "", c.b)
			takeEffect(t, w)
			hb(t, w, "a", "stop web -y")
			rewrite(w, "b", haCF, "warntime 5", "warntime 4")
			rewrite(w, "b", drbddCF, "", "poll 0\n")
			hb(t, w, "a", "apply -y")
			wantText(t, w, "ab", haCF, "warntime 4", true)
			wantText(t, w, "ab", drbddCF, "poll 0", true)
			hb(t, w, "a", "undo -y")
			wantText(t, w, "a", c.file, c.a, true)
			wantText(t, w, "b", c.file, c.b, true)
			wantText(t, w, "b", c.file, c.a, false)
		})
	}
}

func TestNodesKeepTheirNamesForAGroup(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "b", haextCF, "group web", "group www")
		takeEffect(t, w)
		hb(t, w, "a", "stop web -y")
		runs("web", "")(t, w)
		hb(t, w, "b", "start www -y")
		rewrite(w, "a", haextCF, "group db", "group shop")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", haextCF, "group shop", true)
		wantText(t, w, "a", haextCF, "group web", true)
		wantText(t, w, "b", haextCF, "group www", true)
	})
}

func TestANewLineIsCopiedOnlyIfItFitsThePeer(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["a"].Devices, w.Nodes["b"].Devices = []string{"eth0", "eth1", "eno2"}, []string{"eth0", "eth1"}
		rewrite(w, "a", haCF, "eth1", "eno2")
		rewrite(w, "a", haextCF, "", "metrics 192.0.2.11:9664\nlogformat json\n")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "b", haCF, "eth1", true)
		wantText(t, w, "b", haextCF, "metrics", false)
		wantText(t, w, "b", haextCF, "logformat", true)
		rewrite(w, "b", haextCF, "", "metrics 192.0.2.12:9664\n")
		hb(t, w, "b", "apply -y")
		wantText(t, w, "a", haextCF, "192.0.2.11:9664", true)
	})
}

func TestANodeThatWasAwayGetsTheLinesThatItHasMissed(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", haCF, "bcast eth1", "bcast eth2")
		rewrite(w, "a", drbddCF, "", "poll 0\n")
		hb(t, w, "a", "apply -y --without=b")
		hb(t, w, "b", "apply -y")
		wantText(t, w, "ab", haCF, "bcast eth2", true)
		wantText(t, w, "ab", drbddCF, "poll 0", true)
	})
}

func TestOtherVerbsLeaveAnEditOfDrbddCFAlone(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", drbddCF, "", "poll 0\n")
		hb(t, w, "a", "stop db -y")
		wantText(t, w, "b", drbddCF, "poll", false)
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", drbddCF, "poll", true)
	})
}

func TestDrbddIsNotRestartedBesideTheOnlyGoodCopy(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Mirrors["r0"].Diskless = true
		rewrite(w, "a", drbddCF, "", "poll 0\n")
		if out := hb(t, w, "a", "apply -y"); slices.ContainsFunc(w.Trace, func(r string) bool { return strings.HasSuffix(r, "ReloadDrbdd") }) || !strings.Contains(out, "when all mirrors are in sync") {
			t.Fatal(out)
		}
		w.Nodes["b"].Mirrors["r0"].Diskless = false
		if hb(t, w, "a", "apply -y"); *w.Nodes["a"].DrbddUses != "poll 0\n" {
			t.Fatal("drbdd was not restarted")
		}
	})
}

func TestApplyChangesTheAddressOfANode(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "ab", haCF, "bcast eth1\n", "ucast eth1 198.51.100.11\nucast eth1 198.51.100.12\n")
		takeEffect(t, w)
		w.Nodes["b"].Links["eth1"] = []netip.Prefix{netip.MustParsePrefix("198.51.100.22/24")}
		rewrite(w, "b", haCF, "100.12", "100.22")
		rewrite(w, "b", drbdConf, "100.12", "100.22")
		hb(t, w, "b", "apply -y")
		wantText(t, w, "ab", drbdConf, "100.12", false)
		if a := w.Nodes["a"]; len(a.Unadjusted()) > 0 || len(w.Nodes["b"].Unadjusted()) > 0 || !strings.Contains(a.Daemon.Loaded["ha.cf"], "100.22") {
			t.Fatal(w.State())
		}
	})
}

func TestApplyTestsANewPasswordOfABMC(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "ab", haCF, "", "stonith_host * fence_ipmilan pcmk_host_list=a ip=192.0.2.101 password=first\nstonith_host * fence_ipmilan pcmk_host_list=b ip=192.0.2.102 password=first\n")
		takeEffect(t, w)
		w.Nodes["a"].BMCSecret, w.Nodes["b"].BMCSecret = "second", "second"
		rewrite(w, "a", haCF, "=first", "=secnod")
		if out, err := hbWith(w, "a", hosttest.Fault{}, "apply -y"); err == nil || !strings.Contains(err.Error(), "refuses the password") || strings.Contains(out, "secnod") {
			t.Fatal(out, err)
		}
		wantText(t, w, "ab", haCF, "secnod", false)
		rewrite(w, "a", haCF, "=first", "=second")
		hb(t, w, "a", "apply -y")
		wantText(t, w, "ab", haCF, "=first", false)
	})
}

// storeOldChange leaves the record of an edit of haext.cf and web.conf as 0.2.0 wrote it on a host without tar.
func storeOldChange(w *hosttest.World, phase string) {
	const dir = host.HistoryDir + "/000009-abcd/"
	for _, n := range w.Nodes {
		n.Files[dir+"change.json"] = `{"version":1,"id":"000009-abcd","title":"hb apply","phase":"` + phase + `","options":{"services":"all","source":"a"},"service_files":["` + webConf + `"]}`
		n.Files[dir+".phase-applied"] = strings.Replace(n.Files[dir+"change.json"], phase, "applied", 1)
		n.Files[dir+"old/services.tar"] = ""
		for _, name := range []string{"ha.d/ha.cf", "ha.d/haresources", "ha.d/authkeys", "ha.d/haext.cf", "drbd.conf"} {
			for _, side := range []string{"old/a/", "old/b/", "new/a/", "new/b/"} {
				n.Files[dir+side+strings.TrimPrefix(name, "ha.d/")] = n.Files["/etc/"+name]
			}
		}
		n.Files[dir+"new/a/haext.cf"] += "arp_repeat 30s\n"
		n.Files[dir+"new/b/haext.cf"] += "arp_repeat 30s\n"
	}
}

func TestAChangeOfTheLastReleaseIsFinishedAndLosesNoFile(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", drbddCF, "", "buffers 64\n")
		takeEffect(t, w)
		storeOldChange(w, "pending")
		hb(t, w, "b", "apply -y")
		wantText(t, w, "ab", haextCF, "arp_repeat", true)
		wantText(t, w, "a", drbddCF, "buffers", true)
		refused(t, w, "a", "undo -y", "services.tar is missing or damaged")
	})
}

func TestCheckAsksAnOlderPeerBeforeTheFirstStep(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		w.Nodes["b"].Installed.Version, w.Nodes["b"].UnknownWord = "0.6.0", "kill="
		err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			s, _ := run.Open(ctx, network, hosttest.Dir, run.Options{})
			set, _ := change.Current(ctx, s)
			set["haext.cf"] += "monitor web kill=10s /bin/true\n"
			_, err := change.Prepare(ctx, s, set, change.Options{})
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "upgrade b first") {
			t.Fatal(err)
		}
	})
}

func TestApplyTakesBackWhatTheStandbyCouldNotStart(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", webConf, "", "# new\n")
		w.Nodes["b"].CannotStart = map[string]string{"web": "web needs the directory /new"}
		if out, err := hbWith(w, "a", hosttest.Fault{}, "apply -y"); err == nil || !strings.Contains(err.Error(), "a failover to b would not work: web needs") {
			t.Fatal(out, err)
		}
		wantText(t, w, "ab", webConf, "# new", false)
		rewrite(w, "a", webConf, "", "# new\n")
		hb(t, w, "a", "apply --force -y")
	})
}

func TestANewSameLineDestroysNothingForGood(t *testing.T) {
	for _, c := range []struct{ file, refusal string }{{"/etc/app/main", "is newer on b"}, {"/etc/app/passwd", "exists only on b"}} {
		inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
			w.Nodes["a"].Files["/etc/app/main"], w.Nodes["b"].Files["/etc/app/main"] = "default\n", "default\n"
			w.Nodes["b"].Files[c.file], w.Nodes["b"].Touched = "real\n", []string{"/etc/app/main"}
			before := w.State()
			rewrite(w, "a", haextCF, "", "same /etc/app\n")
			refused(t, w, "a", "apply -y", c.file+" "+c.refusal)
			hb(t, w, "a", "apply --overwrite -y")
			wantText(t, w, "b", c.file, "real", false)
			hb(t, w, "a", "undo -y")
			wantState(t, w.State(), before)
		})
	}
}

func TestTooManyFilesAreRefusedBeforeTheFirstStep(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		for i := range manifest.MaxEntries {
			w.Nodes["a"].Files["/srv/site/"+strconv.Itoa(i)] = "page"
		}
		rewrite(w, "a", haextCF, "", "same /srv/site\n")
		refused(t, w, "a", "apply -y", `/srv/site cannot be under "same"`)
	})
}
