package verbs

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// oneSecret has a shared-secret only for r0, which keeps the scenario short.
func oneSecret(t *testing.T) *hosttest.World {
	w := hosttest.Pair(t)
	for _, n := range w.Nodes {
		text := n.Files["/etc/drbd.conf"]
		second := strings.Index(text, "resource r1")
		n.Files["/etc/drbd.conf"] = text[:second] + strings.Replace(text[second:], ` cram-hmac-alg sha1; shared-secret "first";`, "", 1)
	}
	return w
}

func TestRekey(t *testing.T) {
	random := regexp.MustCompile(`auth \d+|\d+ sha1 [0-9a-f]{48}|[0-9a-f]{48}`)
	scenario{world: oneSecret, node: "a", line: "rekey -y",
		state: func(w *hosttest.World) string { return random.ReplaceAllString(w.State(), "NEW") },
		check: func(t *testing.T, w *hosttest.World) {
			a, b := w.Nodes["a"], w.Nodes["b"]
			for _, name := range []string{hosttest.Dir + "/authkeys", "/etc/drbd.conf"} {
				if text := a.Files[name]; text != b.Files[name] || strings.Contains(text, "0123456789abcdef") || strings.Contains(text, `"first"`) {
					t.Fatalf("%s differs or has an old secret:\n%s\n%s", name, text, b.Files[name])
				}
			}
			runs("db", "a")(t, w)
		}}.explore(t)
}

func TestRekeyRefusesAMirrorWithOneCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["b"].Mirrors["r0"].Diskless = true
		refused(t, w, "a", "rekey -y", "needs two current copies")
	})
}

func TestALaterChangeIsCheckedBeforeTheFirstStep(t *testing.T) {
	inBubble(t, pairAndWitnessHost, func(t *testing.T, w *hosttest.World) {
		replaceOnPair(t, w, "monitor all\n", "monitor all\nper_node "+drbdConf+"\n")
		refused(t, w, "a", "rekey -y", "so hb cannot edit it")
		refused(t, w, "a", "witness w -y", "so hb cannot edit it")
	})
}
