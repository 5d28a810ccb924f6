package verbs

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
)

func uuidOf(node string) string { return "00112233-4455-6677-8899-aabbccddee0" + node }

func bmcOf(node string) hosttest.BMC {
	return hosttest.BMC{DrillDevice: fencer.DrillDevice{Type: "fence_ipmilan", SystemID: uuidOf(node)}, Switches: node}
}

func pairWithBMCs(t *testing.T) *hosttest.World {
	w := hosttest.Pair(t)
	for node, peer := range map[string]string{"a": "b", "b": "a"} {
		w.Nodes[node].Files[fencer.DMIFile], w.Nodes[node].BMCs = uuidOf(node)+"\n", []hosttest.BMC{bmcOf(peer)}
	}
	return w
}

func TestFenceDrill(t *testing.T) {
	type node = *hosttest.Node
	for _, c := range []struct {
		on, options string
		change      func(a, b node)
		code        int
		text        string
		fenced      bool
		proved      string // These are the records of a and b.
	}{
		{"a", "-y", nil, 0, "reports the system ID of b", true, "bb"},
		{"b", "--active -y", nil, 0, "The outage was at most", true, "aa"},
		{"a", "-n", nil, 0, "CUT THE POWER of b", false, ""},
		{"a", "", nil, 1, "no terminal", false, ""},
		{"b", "-y", nil, 1, "Add --active", false, ""},
		{"a", "--active -y", nil, 1, "run this command on b", false, ""},
		{"a", "--standby -y", nil, 2, "can only be combined", false, ""},
		{"a", "--tcp=80 -y", nil, 2, "need --active", false, ""},
		{"b", "--active --url=x -y", nil, 2, "not a valid URL", false, ""},
		{"a", "-y", func(a, _ node) { a.Mirrors["r0"].Diskless = true }, 1, "r0 is not in sync", false, ""},
		{"a", "-y", func(_, b node) { b.StopDaemon() }, 1, "has not become OK", false, ""},
		{"b", "--active -y", func(a, _ node) { a.Proofs = []cluster.ProofView{{Name: "failover", State: "stale"}} }, 1, "runs, but", false, ""},
		{"a", "-y", func(_, b node) { b.Off = true }, 1, "ssh cannot connect", false, ""},
		{"a", "-y", func(a, _ node) { a.BMCs = nil }, 1, "no fence device", false, ""},
		{"a", "-y", func(a, b node) { a.BMCs, b.Files[fencer.DMIFile] = b.BMCs, "" }, 1, "BMC of a itself", false, ""},
		{"a", "-y", func(a, _ node) { a.BMCs = append(a.BMCs, bmcOf("c")) }, 1, "another server", false, ""},
		{"a", "-y", func(a, _ node) { a.BMCs = append(a.BMCs, bmcOf("b")) }, 0, "does not prove its other", true, "bb"},
		{"a", "-y", func(_, b node) { b.Files[fencer.DMIFile] = "" }, 0, "b has no DMI UUID", true, "bb"},
		{"a", "-n", func(a, _ node) { a.Files[fencer.DMIFile] = uuidOf("b") }, 0, "the same DMI UUID", false, ""},
		{"a", "-n", func(a, _ node) { a.BMCs[0].StaysOff = true }, 0, "POWER IT ON BY HAND", false, ""},
		{"a", "-y", func(a, b node) { a.BMCs[0].Switches, a.Drilled, b.Drilled = "", "b", "b" }, 3, "the same boot ID", true, ""},
	} {
		inBubble(t, pairWithBMCs, func(t *testing.T, w *hosttest.World) {
			a, b := w.Nodes["a"], w.Nodes["b"]
			if c.change != nil {
				c.change(a, b)
			}
			out, err := hbWith(w, c.on, hosttest.Fault{}, "drill --fence "+c.options)
			code := Program{Err: io.Discard}.exit("hb", err)
			if code != c.code || !strings.Contains(fmt.Sprint(out, err), c.text) || slices.Contains(w.Trace, c.on+".Fence") != c.fenced || a.Drilled+b.Drilled != c.proved {
				t.Errorf("%+v: exit code %d, records %q: %v\n%s", c, code, a.Drilled+b.Drilled, err, out)
			}
		})
	}
}

func TestFenceDrillChecksAgainAfterTheQuestion(t *testing.T) {
	inBubble(t, pairWithBMCs, func(t *testing.T, w *hosttest.World) {
		w.After = func(request string) {
			if request == "a.DrillDevices" {
				w.Nodes["a"].Mirrors["r0"].Diskless = true
			}
		}
		if _, err := hbWith(w, "a", hosttest.Fault{}, "drill --fence -y"); err == nil || w.Nodes["b"].Boots > 0 {
			t.Errorf("the node with the only disk was fenced: %v", err)
		}
	})
}

func TestInterruptedFenceDrill(t *testing.T) {
	scenario{world: pairWithBMCs, node: "a", line: "drill --fence -y"}.disturb(t, hosttest.FaultKinds, func(t *testing.T, w *hosttest.World, finished bool) {
		a, b := w.Nodes["a"], w.Nodes["b"]
		if records := a.Drilled + b.Drilled; b.Boots > 1 || b.Boots == 0 && records != "" || finished && records != "bb" {
			t.Errorf("the records are %q after %d boots", records, b.Boots)
		}
		runs("db", "a")(t, w)
		wantNoInterruption(t, w)
	})
}
