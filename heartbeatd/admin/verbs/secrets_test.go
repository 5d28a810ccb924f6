package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const fenceSecret = hosttest.Dir + "/fence-b.secret"

func TestANewPasswordReachesThePeerAndCanBeUndone(t *testing.T) {
	world := func(t *testing.T) *hosttest.World {
		w := hosttest.Pair(t)
		replaceOnPair(t, w, "node b\n", "node b\nstonith_host a fence_ipmilan ip=203.0.113.112 secrets_file="+fenceSecret+"\n")
		for _, n := range w.Nodes {
			n.Files[fenceSecret] = "password=old\n"
		}
		return w
	}
	inBubble(t, world, func(t *testing.T, w *hosttest.World) {
		for _, edit := range []struct{ node, text, line string }{
			{"a", "password=first#1\n", "apply -y --overwrite"}, // No change has recorded the old file yet.
			{"b", "password=first#2\n", "apply -y"},
		} {
			w.Nodes[edit.node].Files[fenceSecret] = edit.text
			if out := hb(t, w, edit.node, edit.line); strings.Contains(out, "first#") || !strings.Contains(out, "Test the fence devices") {
				t.Errorf("hb apply says:\n%s", out)
			}
			wantText(t, w, "ab", fenceSecret, edit.text, true)
		}
		hb(t, w, "a", "undo -y")
		wantText(t, w, "ab", fenceSecret, "first#1", true)
	})
}

func TestTuneEncryptsAndKeepsSecretsApart(t *testing.T) {
	const secretOfR1 = "/etc/drbd.d/r1.secret"
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		hb(t, w, "a", "tune -y --keep=tls --keep=encrypt")
		wantText(t, w, "ab", drbdConf, "tls", false)
		wantText(t, w, "ab", hosttest.Dir+"/haext.cf", "encrypt", false)
		hb(t, w, "a", "tune -y")
		wantText(t, w, "ab", hosttest.Dir+"/haext.cf", "encrypt require", true)
		wantText(t, w, "ab", drbdConf, "tls yes", true)
		wantText(t, w, "ab", drbdConf, "shared-secret", false)
		first := w.Nodes["a"].Files[secretOfR1]
		wantText(t, w, "ab", secretOfR1, "shared-secret", true)
		hb(t, w, "b", "rekey -y")
		wantText(t, w, "ab", drbdConf, "shared-secret", false)
		wantText(t, w, "ab", secretOfR1, first, false)
		hb(t, w, "a", "remove web -y")
		wantText(t, w, "ab", secretOfR1, "shared-secret", false)
	})
}

func TestTuneKeepsAChoiceAgainstEncryption(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		replaceOnPair(t, w, "monitor all\n", "monitor all\nencrypt no\n", "net { protocol C;", "net { protocol C; tls no;")
		hb(t, w, "a", "tune -y")
		wantText(t, w, "ab", hosttest.Dir+"/haext.cf", "encrypt no", true)
		wantText(t, w, "ab", drbdConf, "tls no", true)
		hb(t, w, "a", "tune -y --reset=tls --reset=encrypt")
		wantText(t, w, "ab", hosttest.Dir+"/haext.cf", "encrypt no", false)
		wantText(t, w, "ab", drbdConf, "tls no", false)
	})
}

func TestAFileWithASecretCausesNoReload(t *testing.T) {
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "ab", hosttest.Dir+"/fence-a.secret", "", "password=hunter2\n")
		hb(t, w, "a", "apply -y")
		if r, text := resultOf(t, w, "a", "apply -n"); r.Result != "unchanged" {
			t.Error(text)
		}
	})
}
