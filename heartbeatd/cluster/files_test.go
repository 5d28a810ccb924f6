package cluster

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/notify"
	"example.org/classicha.git/heartbeatd/internal/manifest"
)

// scanned reports a directory of 300 files to node i, whose manifest needs several pieces. change may alter it.
func (w *twin) scanned(i int, change func(*manifest.Manifest)) {
	m := &manifest.Manifest{Roots: []string{"/etc/app"}, Lines: "1"}
	for k := range 300 {
		name := fmt.Sprintf("/etc/app/%03d", k)
		m.Entries = append(m.Entries, manifest.Entry{Path: name, Kind: manifest.File, Sum: fmt.Sprintf("%.8x", sha256.Sum256([]byte(name)))})
	}
	if change != nil {
		change(m)
	}
	key := w.nodes[i].cfg.Keys.Current
	w.step(i, NewFiles(key, map[int]string{key: m.Encode()}))
}

func (w *twin) wantTroubles(i int, want ...string) {
	w.t.Helper()
	var got []string
	for _, t := range w.nodes[i].View().Troubles {
		got = append(got, t.Kind+": "+t.Text)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("node%d reports %q, want %q", i+1, got, want)
	}
}

func TestFileDrift(t *testing.T) {
	for _, kind := range []string{"ucast", "serial"} {
		w := newTwin(t, func(_ int, c *Config) { c.Ways = []Way{{Link: "eth0", Kind: kind}} })
		w.pass(30 * time.Second)
		w.scanned(0, nil)
		w.scanned(1, func(m *manifest.Manifest) {
			m.Entries[7].Sum = "other"
			m.Entries = append(m.Entries, manifest.Entry{Path: "/etc/app/new\n", Kind: manifest.File})
		})
		w.pass(90 * time.Second)
		for i, nodes := range []string{"node1 and node2", "node2 and node1"} {
			text := "files are not the same on " + nodes + `: /etc/app/007 (contents), "/etc/app/new\n" (only on node2); run ha_propagate on the node that has the correct files`
			w.wantTroubles(i, "config_drift: "+text)
			if drift := w.nodes[i].View().Drift; len(drift) != 2 || drift[0].File != "/etc/app/007" || w.logged(i, "WARN: "+text) != 1 {
				t.Errorf("%s: node%d has the drift %+v and the log %q", kind, i+1, drift, w.logs[i])
			}
		}
		w.scanned(1, nil)
		w.pass(3 * time.Second)
		w.wantTroubles(0)
		w.wantTroubles(1)
	}
}

func TestNoFalseFileDrift(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(30 * time.Second)
	w.scanned(0, func(m *manifest.Manifest) {
		m.Entries[0] = manifest.Entry{Path: "/etc/app/000", Kind: manifest.Unknown}
	})
	sent := w.nodes[0].transport.LastSent()
	w.pass(30 * time.Second) // node2 announces nothing, like an older release.
	w.wantTroubles(0)
	for seq := sent + 1; seq <= w.nodes[0].transport.LastSent(); seq++ {
		if f, _ := w.nodes[0].transport.Sent(seq); strings.HasPrefix(f.Type, "hbd_files") {
			t.Errorf("a node that does not compare files was sent %s", f.Type)
		}
	}

	// A file is changed on both nodes, and one of them notices that a scan later.
	w.scanned(0, nil)
	w.scanned(1, nil)
	w.pass(3 * time.Second)
	edit := func(m *manifest.Manifest) { m.Entries[1].Sum = "edited" }
	w.scanned(0, edit)
	w.pass(4 * time.Second)
	w.scanned(1, edit)
	w.pass(30 * time.Second)
	if w.logged(0, "not the same")+w.logged(1, "not the same") > 0 {
		t.Errorf("a change on both nodes was reported: %q", w.logs)
	}
}

func TestUnknownFilesAndOtherLines(t *testing.T) {
	w := newTwin(t, nil)
	w.pass(30 * time.Second)
	pipe := func(m *manifest.Manifest) {
		m.Entries[0] = manifest.Entry{Path: "/etc/app/000", Kind: manifest.Unknown, Sum: "it is a FIFO"}
	}
	unknown := func(node string) string {
		return "config_unchecked: " + node + " cannot compare /etc/app/000 (it is a FIFO); fix the cause, or list the path under per_node in haext.cf"
	}
	w.scanned(0, pipe)
	w.scanned(1, pipe)
	w.pass(30 * time.Second)
	w.wantTroubles(0, unknown("node1"), unknown("node2"))

	w.scanned(0, nil)
	w.scanned(1, func(m *manifest.Manifest) { *m = manifest.Manifest{Lines: "2"} })
	w.pass(30 * time.Second)
	if v := w.nodes[0].View(); !slices.Equal(v.Drift, []DriftView{{File: "haext.cf", Node: "node2"}}) {
		t.Errorf("node2 has no line same, and node1 reports %+v", v.Drift)
	}
}

func TestAlertOfFileDrift(t *testing.T) {
	w := newTwin(t, func(_ int, c *Config) { c.Alerts = true })
	w.pass(30 * time.Second)
	w.scanned(0, nil)
	w.scanned(1, func(m *manifest.Manifest) { m.Entries[7].Mode = 0o600 })
	w.pass(notify.DriftAfter + time.Minute)
	if !slices.ContainsFunc(w.alerts, func(a Alert) bool { return a.Event == AlertDrift && strings.Contains(a.Reason, "/etc/app/007") }) {
		t.Errorf("the alerts are %+v", w.alerts)
	}
}
