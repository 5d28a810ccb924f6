package verbs

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
)

const (
	carriedKeys = "/run/linux-ha.authkeys"
	keysThere   = hosttest.WitnessDir + "/linux-ha.authkeys"
)

func derivedFile(n *hosttest.Node) string {
	keys, _ := config.ParseAuthkeys("authkeys", []byte(n.Files[hosttest.Dir+"/authkeys"]), 0o600)
	return witness.KeyFile(keys)
}

func TestAWitnessGetsTheClustersKeyOnlyBesideAnOlderNode(t *testing.T) {
	inBubble(t, pairAndWitnessHost, func(t *testing.T, w *hosttest.World) {
		a, b := w.Nodes["a"], w.Nodes["b"]
		want := func(line string, derived bool) {
			t.Helper()
			hb(t, w, "a", line)
			got := w.Nodes["w"].Files[hosttest.Dir+"/witness/linux-ha/authkeys"]
			if derived && got != derivedFile(a) || !derived && got != a.Files[hosttest.Dir+"/authkeys"] {
				t.Errorf("after %s the witness has %q", line, got)
			}
		}
		want("witness w -y", true)
		want("witness w -y", true)
		current := b.Installed.Version
		b.Installed.Version = "0.6.0"
		want("rekey -y", false)
		b.Installed.Version = current
		want("witness w -y", false)
		want("rekey -y", true)
	})
}

// carry runs a verb while an operator copies each file to the witness. It returns the number of copies.
func carry(t *testing.T, w *hosttest.World, line string) (copies int) {
	t.Helper()
	a, witness := w.Nodes["a"], w.Nodes["w"]
	w.After = func(request string) {
		if text := a.Files[carriedKeys]; text != "" && text != witness.Files[keysThere] && request == "a.WitnessAnswers" {
			witness.Files[keysThere] = text
			copies++
		}
	}
	said := hb(t, w, "a", line)
	if keys := derivedFile(a); witness.Files[keysThere] != keys || a.Files[carriedKeys] != "" || strings.Contains(said, keys[len(keys)-12:len(keys)-1]) {
		t.Errorf("after %s, the witness has %q, and hb has said %s", line, witness.Files[keysThere], said)
	}
	if slices.ContainsFunc(w.Trace, func(request string) bool { return strings.HasPrefix(request, "w.") }) {
		t.Errorf("%s has tried a login on the witness", line)
	}
	return copies
}

func TestAWitnessWithoutALogin(t *testing.T) {
	inBubble(t, pairAndWitnessHost, func(t *testing.T, w *hosttest.World) {
		refused(t, w, "a", "witness root@w:6940 -y", "and no user")
		refused(t, w, "a", "witness b:6940 -y", "name a third host")
		refused(t, w, "a", "witness w:6940 -y", "does not answer with that key yet")
		for _, step := range []struct {
			line   string
			copies int
		}{{"witness w:6940 -y", 1}, {"witness w:6940 -y", 0}, {"rekey -y", 2}, {"rekey -y", 2}} {
			if got := carry(t, w, step.line); got != step.copies {
				t.Errorf("%s needs %d copies", step.line, got)
			}
		}
		w.After = nil
		if _, err := hbWith(w, "a", hosttest.Fault{}, "rekey -y"); err == nil {
			t.Error("hb rekey has not waited for the witness")
		}
		hb(t, w, "a", "status") // The witness still answers.
		carry(t, w, "rekey -y")

		w.Nodes["w"].Off = true
		refused(t, w, "a", "rekey -y", "the witness w:6940 does not answer; start it")
	})
}

// A port alone does not mean that the operator carries the keys, because haext.cf could have one before hb witness took it.
func TestAWitnessThatWasWrittenByHandKeepsItsLogin(t *testing.T) {
	inBubble(t, pairAndWitnessHost, func(t *testing.T, w *hosttest.World) {
		carry(t, w, "witness w:6940 -y")
		for _, n := range w.Nodes {
			maps.DeleteFunc(n.Files, func(_, text string) bool { return strings.Contains(text, `"w:6940"`) })
		}
		w.Nodes["w"].Off = true
		refused(t, w, "a", "rekey -y", "the witness needs the new key too")
		w.Nodes["w"].Off = false
		carry(t, w, "witness w:6940 -y")
		carry(t, w, "rekey -y")
	})
}
