package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// withCheckout has a checkout on a that gives the web server another address and a new file.
func withCheckout(t *testing.T) *hosttest.World {
	w := servicePair(t)
	texts := w.Nodes["a"].Files
	texts["/git"+haResources] = strings.ReplaceAll(texts[haResources], "192.0.2.20/", "192.0.2.21/")
	texts["/git"+webConf], texts["/git/etc/web/new"], texts["/git/README.md"] = "listen 192.0.2.21\n", "rootpw hunter2\n", "notes\n"
	return w
}

func TestApplyACheckout(t *testing.T) {
	scenario{world: withCheckout, node: "a", line: "apply /git -y", check: func(t *testing.T, w *hosttest.World) {
		wantText(t, w, "ab", webConf, "192.0.2.21", true)
		wantText(t, w, "ab", "/etc/web/new", "hunter2", true)
		wantText(t, w, "ab", "/etc/web/access", "contractor", true)
		if at := w.Nodes["a"].ListensOn("web.service"); at.String() != "192.0.2.21" {
			t.Fatalf("web listens on %s", at)
		}
	}}.explore(t)
}

func TestACheckoutIsPreviewedAndUndone(t *testing.T) {
	inBubble(t, withCheckout, func(t *testing.T, w *hosttest.World) {
		before := w.State()
		r, text := resultOf(t, w, "a", "apply /git -n")
		if r.Result != "planned" || len(r.Diff) != 3 || !strings.Contains(text, "+ listen 192.0.2.21") || !strings.Contains(text, "+ rootpw REDACTED") {
			t.Error(text)
		}
		wantState(t, w.State(), before)
		hb(t, w, "a", "apply /git -y")
		if r, text := resultOf(t, w, "a", "apply /git -n"); r.Result != "unchanged" {
			t.Error(text)
		}
		hb(t, w, "b", "undo -y")
		wantState(t, w.State(), before)
		w.Nodes["b"].CannotStart = map[string]string{"web": "web needs the directory /new"}
		w.Nodes["a"].Files["/git"+haResources], w.Nodes["a"].Files["/git"+webConf] = w.Nodes["a"].Files[haResources], "listen 192.0.2.20 fast\n"
		fails(t, w, "apply /git -y", "previous files are in effect again")
		wantText(t, w, "ab", webConf, "fast", false)
		wantText(t, w, "ab", "/etc/web/new", "hunter2", false)
	})
}

func TestACheckoutDiscardsNoEditAndSkipsNoFile(t *testing.T) {
	inBubble(t, withCheckout, func(t *testing.T, w *hosttest.World) {
		refused(t, w, "a", "apply /nowhere -y", "/nowhere has no file for the nodes")
		w.Nodes["a"].Files["/git/etc/other.conf"] = "x\n"
		refused(t, w, "a", "apply /git -y", `/etc/other.conf is not among the files`)
		delete(w.Nodes["a"].Files, "/git/etc/other.conf")
		rewrite(w, "b", "/etc/web/new", "", "by hand\n")
		rewrite(w, "b", haResources, "192.0.2.20/", "192.0.2.22/")
		refused(t, w, "a", "apply /git -y", "haresources has an edit on b")
		refused(t, w, "a", "apply /git -y --from=checkout:haresources", "/etc/web/new has an edit on b (- checkout, + b):\n  - rootpw REDACTED\n  + by hand")
		hb(t, w, "a", "apply /git -y --overwrite --from=b:/etc/web/new")
		wantText(t, w, "ab", "/etc/web/new", "by hand", true)
		wantText(t, w, "ab", haResources, "192.0.2.21", true)
	})
}

func TestEditsOnBothNodesAreChosenByPath(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		for _, node := range []string{"a", "b"} {
			rewrite(w, node, webConf, "", "name "+node+"\n")
			rewrite(w, node, "/etc/web/access", "", "allow "+node+"\n")
			rewrite(w, node, haextCF, "", "alert /bin/"+node+"\n")
		}
		for _, side := range []string{"- alert /bin/a\n  + alert /bin/b", "- name a\n  + name b", "- allow a\n  + allow b"} {
			refused(t, w, "a", "apply -y", side)
		}
		hb(t, w, "a", "apply -y --from=a --from=b:haext.cf --from=b:/etc/web/access")
		wantText(t, w, "ab", webConf, "name a", true)
		wantText(t, w, "ab", "/etc/web/access", "allow b", true)
		wantText(t, w, "ab", haextCF, "/bin/b", true)
		hb(t, w, "a", "undo -y")
		wantText(t, w, "ab", "/etc/web/access", "allow b", false)
	})
}

func TestABaseKeepsWhatTheVerbsHaveAdded(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		texts := w.Nodes["a"].Files
		rewrite(w, "a", haextCF, "", "alert /bin/old\n")
		hb(t, w, "a", "apply -y")
		texts["/old/ha.cf"], texts["/new/ha.cf"] = "deadtime 99\n", "deadtime 12\nhopfudge 2\n"
		texts["/old/haext.cf"], texts["/new/haext.cf"] = "alert /bin/old\n", "alert /bin/new\n"
		hb(t, w, "a", "apply --base=/old /new -y")
		for _, want := range [][2]string{{haCF, "deadtime 12"}, {haCF, "hopfudge 2"}, {haCF, "node "}, {haextCF, "/bin/new"}, {haextCF, "same /etc/web"}} {
			wantText(t, w, "ab", want[0], want[1], true)
		}
		wantText(t, w, "ab", haextCF, "/bin/old", false)
		if r, text := resultOf(t, w, "a", "apply --base=/old /new -y"); r.Result != "unchanged" {
			t.Error(text)
		}
	})
}

func TestAddReplacesTheVirtualIPOfTheGroupThatItNames(t *testing.T) {
	inBubble(t, withNotes, func(t *testing.T, w *hosttest.World) {
		hb(t, w, "a", "add notes --name=office --vip=192.0.2.40/24 -y")
		refused(t, w, "a", "add notes --vip=192.0.2.41/24 -y", "already has notes")
		hb(t, w, "a", "add notes --name=office --vip=192.0.2.41/24 -y")
		wantText(t, w, "ab", haResources, "192.0.2.41/24", true)
		wantText(t, w, "ab", haextCF, "192.0.2.40", false)
	})
}

func TestAnInterruptedApplyLeavesNoRejectedFile(t *testing.T) {
	const line = "apply /git -y"
	broken := func(t *testing.T) *hosttest.World {
		w := nginxPair(t)
		hb(t, w, "a", "apply -y")
		w.Nodes["a"].Files["/git"+nginxConf] = "invalid\n"
		return w
	}
	inBubble(t, broken, func(t *testing.T, w *hosttest.World) {
		fails(t, w, line, "nginx on a refuses its files")
		for request := range w.Trace {
			w := broken(t)
			_, _ = hbWith(w, "a", hosttest.Fault{Request: request, Kind: hosttest.Killed}, line)
			wantText(t, w, "b", nginxConf, "invalid", false) // A failover would work.
			if resume := w.Nodes["a"].Files[hosttest.ResumeFile]; resume != "" {
				_, _ = hbWith(w, "a", hosttest.Fault{}, resume)
			}
			wantText(t, w, "ab", nginxConf, "invalid", false)
		}
	})
}
