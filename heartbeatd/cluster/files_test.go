package cluster_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// scanned reports a directory of 300 files to a node, whose manifest needs several pieces. change may alter it.
func (h *harness) scanned(node string, change func(*manifest.Manifest)) {
	m := &manifest.Manifest{Roots: []string{"/etc/app"}, Lines: "1"}
	for k := range 300 {
		name := fmt.Sprintf("/etc/app/%03d", k)
		m.Entries = append(m.Entries, manifest.Entry{Path: name, Kind: manifest.File, Sum: fmt.Sprintf("%.8x", sha256.Sum256([]byte(name)))})
	}
	if change != nil {
		change(m)
	}
	h.machine(node).step(cluster.NewFiles(1, map[int]string{1: m.Encode()}))
}

func (h *harness) wantTroubles(node string, want ...string) {
	h.t.Helper()
	var got []string
	for _, t := range h.machine(node).daemon().View().Troubles {
		got = append(got, t.Kind+": "+t.Text)
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("%s reports %q, want %q", node, got, want)
	}
}

func TestFileDrift(t *testing.T) {
	for _, kind := range []string{"ucast", "serial"} {
		h := newHarness(t).run("cluster node1 node2; medium eth0 kind=%s; boot 30s", kind)
		h.scanned("node1", nil)
		h.scanned("node2", func(m *manifest.Manifest) {
			m.Entries[7].Sum = "other"
			m.Entries = append(m.Entries, manifest.Entry{Path: "/etc/app/new\n", Kind: manifest.File})
		})
		h.run("wait 90s; shows 2 drift; shows drift file=/etc/app/007")
		for node, peer := range map[string]string{"node1": "node2", "node2": "node1"} {
			text := "files are not the same on " + node + " and " + peer +
				`: /etc/app/007 (contents), "/etc/app/new\n" (only on node2); run hb apply on the node that has the correct files`
			h.wantTroubles(node, "config_drift: "+text)
			h.run("logged 1 %s WARN %q", node, text)
		}
		h.scanned("node2", nil)
		h.run("wait 3s; shows no trouble")
	}
}

func TestNoFalseFileDrift(t *testing.T) {
	h := newHarness(t).run(healthyPair)
	h.scanned("node1", func(m *manifest.Manifest) {
		m.Entries[0] = manifest.Entry{Path: "/etc/app/000", Kind: manifest.Unknown}
	})
	// node2 announces nothing, like an older release, and is sent nothing.
	h.run("wait 30s; shows no node1 trouble; never send t~hbd_files")

	// A file is changed on both nodes, and one of them notices that a scan later.
	h.scanned("node1", nil)
	h.scanned("node2", nil)
	h.run("wait 3s")
	edit := func(m *manifest.Manifest) { m.Entries[1].Sum = "edited" }
	h.scanned("node1", edit)
	h.run("wait 4s")
	h.scanned("node2", edit)
	h.run(`wait 30s; logged no "not the same"`)
}

func TestUnknownFilesAndOtherLines(t *testing.T) {
	h := newHarness(t).run(healthyPair)
	pipe := func(m *manifest.Manifest) {
		m.Entries[0] = manifest.Entry{Path: "/etc/app/000", Kind: manifest.Unknown, Sum: "it is a FIFO"}
	}
	unknown := func(node string) string {
		return "config_unchecked: " + node + " cannot compare /etc/app/000 (it is a FIFO); fix the cause, or list the path under per_node in haext.cf"
	}
	h.scanned("node1", pipe)
	h.scanned("node2", pipe)
	h.run("wait 30s").wantTroubles("node1", unknown("node1"), unknown("node2"))

	// node2 has no line "same".
	h.scanned("node1", nil)
	h.scanned("node2", func(m *manifest.Manifest) { *m = manifest.Manifest{Lines: "2"} })
	h.run("wait 30s; shows 1 node1 drift; shows node1 drift file=haext.cf node=node2")
}

func TestAlertOfFileDrift(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2 alerts; boot 30s")
	h.scanned("node1", nil)
	h.scanned("node2", func(m *manifest.Manifest) { m.Entries[7].Mode = 0o600 })
	h.run(`wait 11m; expect alert drift "/etc/app/007"`)
}

func TestLinkThatDanglesOnOneNode(t *testing.T) {
	h := newHarness(t).run(healthyPair)
	h.scanned("node1", func(m *manifest.Manifest) { m.Entries[0].Target.Kind = manifest.File })
	h.scanned("node2", func(m *manifest.Manifest) { m.Entries[0].Target.Kind = manifest.Missing })
	h.run("wait 30s")
	for node, peer := range map[string]string{"node1": "node2", "node2": "node1"} {
		h.wantTroubles(node, "config_drift: files are not the same on "+node+" and "+peer+": /etc/app/000 (a link to a file that is missing on node2); "+
			"list the link's target under same or per_node in haext.cf, and run hb apply on the node that has the correct files")
	}
}

func TestFilesOfAReturningNodeAreNotTakenForEqual(t *testing.T) {
	for _, policy := range []string{"", "per_group"} {
		h := newHarness(t).run("cluster node1 node2 auto_failback=on %s; groups a=node2; boot 30s", policy)
		h.scanned("node1", nil)
		h.run("node2 stops; wait 10s; node2 boots")
		h.machine("node2").step(cluster.NewFiles(1, nil))
		h.run("wait 5s; shows node1 peer node2 files_pending=true; shows node2 peer node1 files_pending=true; runs a=node1")
		h.scanned("node2", func(m *manifest.Manifest) { m.Entries[7].Sum = "old" })
		h.run("wait 5s; shows node1 peer node2 files_pending=true; shows no trouble config_drift; runs a=node1")
		v := h.machine("node1").daemon().View()
		if got := health.Of(v).Severity; got != health.Busy || len(v.Groups[0].Unfit) != 1 {
			t.Errorf("the status is %s, and the unfit nodes are %v", got, v.Groups[0].Unfit)
		}
		h.run("wait 10s; shows no peer files_pending=true; shows trouble config_drift; runs a=node1")
		h.scanned("node2", nil)
		h.run("wait 20s; runs a=node2")
	}
}

func TestDifferingFilesStopOnlyTheGroupsThatUseThem(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2; groups mail=node1 db=node1")
	for _, node := range []string{"node1", "node2"} {
		h.machine(node).files.Groups[1].ForeignFiles = []string{"/etc/app/007"}
	}
	h.run("boot 30s").scanned("node1", nil)
	for differing, want := range map[int]string{7: "1 0", 8: "1 1"} {
		h.scanned("node2", func(m *manifest.Manifest) { m.Entries[7].Sum, m.Entries[differing].Sum = "other", "other" })
		h.run("wait 30s")
		for _, node := range []string{"node1", "node2"} {
			if g := h.machine(node).daemon().View().Groups; fmt.Sprint(len(g[0].Unfit), len(g[1].Unfit)) != want {
				t.Errorf("with file %d, %s finds the standby unfit for %v and %v", differing, node, g[0].Unfit, g[1].Unfit)
			}
		}
	}
}
