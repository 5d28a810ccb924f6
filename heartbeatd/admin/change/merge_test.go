package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
)

const ext = config.ExtName

// pair returns two nodes that use the given haext.cf, and have the second text on disk.
func pair(a, b [2]string) *survey {
	v := &survey{perNode: func(string) bool { return false }}
	for i, texts := range [][2]string{a, b} {
		v.nodes = append(v.nodes, &node{name: string(rune('a' + i)), InUse: host.InUse{Loaded: files.Set{ext: texts[0]}}, disk: files.Set{ext: texts[1]}})
	}
	return v
}

// did records a change of haext.cf on the nodes with those letters.
func (v *survey) did(nodes, old, next string, p phase) *survey {
	r := &record{Version: 1, ID: v.history.nextID(), Phase: p, Options: Options{Source: nodes[:1]}, old: map[string]files.Set{}, next: map[string]files.Set{}}
	v.history = append(v.history, r)
	for _, n := range v.nodes {
		if strings.Contains(nodes, n.name) {
			r.old[n.name], r.next[n.name] = files.Set{ext: old}, files.Set{ext: next}
			if n.history = append(n.history, r); !r.unfinished() {
				n.finished = r.ID
			}
		}
	}
	return v
}

func (v *survey) and(change func(a *node)) *survey {
	change(v.nodes[0])
	return v
}

func TestMergeChoosesTheVersionThatTheOperatorMeans(t *testing.T) {
	type has = [2]string
	lostDuringTheChange := func(a *node) { a.finished = "" }
	for _, c := range []struct {
		name   string
		survey *survey
		want   string
	}{
		{"edited here", pair(has{"1", "2"}, has{"1", "1"}), "2"},
		{"edited on the peer", pair(has{"1", "1"}, has{"1", "2"}), "2"},
		{"removed on the peer", pair(has{"1", "1"}, has{"1", ""}), ""},
		{"a comment on the peer", pair(has{"1", "1"}, has{"1", "1 # why"}), "1 # why"},
		{"the same edit on both", pair(has{"1", "2"}, has{"1", "2"}), "2"},
		{"two edits", pair(has{"1", "2"}, has{"1", "3"}), "conflict"},
		{"different files in use, and no history", pair(has{"1", "1"}, has{"2", "2"}), "conflict"},
		{"reloaded by hand on the peer", pair(has{"1", "1"}, has{"2", "2"}).did("ab", "0", "1", applied), "2"},
		{"an edit after a change by hand", pair(has{"2", "2"}, has{"2", "3"}).did("ab", "0", "1", applied), "3"},
		{"edited where heartbeat is stopped", pair(has{"", "2"}, has{"1", "1"}).and(func(a *node) { a.Loaded = nil }), "2"},
		{"this node has missed a change", pair(has{"1", "1"}, has{"2", "2"}).did("ab", "0", "1", applied).did("b", "1", "2", applied), "2"},
		{"this node has missed a removal", pair(has{"1", "1"}, has{"", ""}).did("ab", "0", "1", applied).did("b", "1", "", applied), ""},
		{"an edit of an outdated file", pair(has{"1", "3"}, has{"2", "2"}).did("ab", "0", "1", applied).did("b", "1", "2", applied), "conflict"},
		{"each has made a change alone", pair(has{"2", "2"}, has{"3", "3"}).did("a", "1", "2", applied).did("b", "1", "3", applied), "conflict"},
		{"an interrupted change", pair(has{"1", "1"}, has{"1", "2"}).did("ab", "1", "2", pending), "2"},
		{"an edit after an interruption", pair(has{"1", "3"}, has{"2", "2"}).did("ab", "1", "2", pending), "3"},
		{"an interrupted restore", pair(has{"2", "2"}, has{"2", "1"}).did("ab", "1", "2", restoring), "1"},
		{"finished without this node", pair(has{"1", "1"}, has{"2", "2"}).did("ab", "1", "2", applied).and(lostDuringTheChange), "2"},
		{"restored without this node", pair(has{"2", "2"}, has{"1", "1"}).did("ab", "1", "2", failed).and(lostDuringTheChange), "1"},
	} {
		m := c.survey.merge()
		got := m.next["a"][ext]
		if len(m.conflicts) > 0 {
			got = "conflict"
		}
		if got != c.want || m.next["a"][ext] != m.next["b"][ext] {
			t.Errorf("%s: %q and %q, want %q", c.name, got, m.next["b"][ext], c.want)
		}
	}
}

func TestUcastLinesAreCopiedOnlyIfTheyWereShared(t *testing.T) {
	const toA, toB, more = "ucast eth1 10.0.0.1\n", "ucast eth1 10.0.0.2\n", "ucast eth2 10.0.1.2\n"
	if got := adapt(config.HACfName, version{old: toB, now: "deadtime 5\n" + toB}, version{old: toA, now: toA}); got != "deadtime 5\n"+toA {
		t.Errorf("the peer has lost its own line: %q", got)
	}
	if got := adapt(config.HACfName, version{old: toA + toB, now: toA + toB + more}, version{old: toA + toB, now: toA + toB}); got != toA+toB+more {
		t.Errorf("the peer lacks the new link: %q", got)
	}
	if got := describe(config.HACfName, toB, toB+more); got != "  + "+more {
		t.Errorf("the difference is shown as %q", got)
	}
}

func TestDifferencesShowNoSecret(t *testing.T) {
	for name, format := range map[string]string{
		config.AuthkeysName: "auth 1\n1 sha1 %s\n", "drbd.conf": "net { shared-secret\n\"%s\"; }\n", config.HACfName: "stonith_host a fence_ipmilan password=%s\n",
	} {
		if got := describe(name, fmt.Sprintf(format, "hunter-old"), fmt.Sprintf(format, "hunter-new")); strings.Contains(got, "hunter") || strings.Contains(got, "comments") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestUndoGoesBackOneChangeAtATime(t *testing.T) {
	v := pair([2]string{"by hand", "edited"}, [2]string{"by hand", "by hand"}).
		did("ab", "0", "1", applied).did("ab", "1", "2", applied).did("ab", "2", "bad", failed).did("ab", "2", "3", applied)
	v.history[0].Options.Inverse = `use "hb remove"`
	for _, want := range []string{"by hand", "3", "2", "1"} {
		m := v.merge()
		undoes, _, err := v.reverse(&m)
		if err != nil || m.next["a"][ext] != want || m.next["b"][ext] != want {
			t.Fatalf("%v, %v; want %q", m.next, err, want)
		}
		v.did("ab", m.old["a"][ext], want, applied).history.last().Undoes = undoes
		for _, n := range v.nodes {
			n.Loaded[ext], n.disk[ext] = want, want
		}
	}
	m := v.merge()
	if _, _, err := v.reverse(&m); err == nil || !strings.Contains(err.Error(), "hb remove") {
		t.Errorf("a change that has moved data must not be undone: %v", err)
	}
}

func TestOnlyALastingNewProblemFailsAChange(t *testing.T) {
	for _, c := range []struct {
		kind, severity string
		lasts, endsAt  int
		fails          bool
	}{
		{"old", health.Critical, 100, 1, false},
		{"expected", health.Warning, 100, 1, false},
		{"new", health.Warning, 30, 30, false},
		{"new", health.Busy, 100, 100, false},
		{"new", health.Warning, 100, 46, true},
		{"new", health.Critical, 100, 16, true},
	} {
		j := verdict{record: &record{Known: []string{"old "}, Options: Options{Expected: []string{"expected"}}}, since: map[string]time.Duration{}}
		for second := 0; second <= c.endsAt; second++ {
			var problems []cluster.Problem
			if second < c.lasts {
				problems = append(problems, cluster.Problem{Kind: c.kind, Severity: c.severity, Text: "a problem"})
			}
			waiting, err := j.observe(problems, time.Duration(second)*time.Second)
			if ended := second == c.endsAt; (waiting == "") != ended || (err != nil) != (ended && c.fails) {
				t.Fatalf("%+v after %d s: %q, %v", c, second, waiting, err)
			}
		}
	}
}
