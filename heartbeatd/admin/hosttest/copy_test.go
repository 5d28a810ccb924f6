package hosttest

import (
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

func TestACopyIsIndependentAndItsDigestSeesEachChange(t *testing.T) {
	const record = config.StateDir + "/record"
	for name, change := range map[string]func(w *World, b *Node){
		"a record":            func(_ *World, b *Node) { b.Files[record] = "" },
		"a unit":              func(_ *World, b *Node) { b.Units["db.service"].Guard[0] = "/srv" },
		"an unexported field": func(_ *World, b *Node) { b.adjusted["r0"] = "other" },
		"a failure":           func(_ *World, b *Node) { b.Daemon.failures["a/x"] = "why" },
		"an owner":            func(w *World, _ *Node) { w.owners["a/drbddisk::r0"] = "b" },
		"a stale copy":        func(_ *World, b *Node) { b.Disks["/dev/sdb"].FS.Writes["db.service"]-- },
		"no metadata":         func(_ *World, b *Node) { b.Disks["/dev/sdb"].Generations = nil },
		"the clock":           func(*World, *Node) { time.Sleep(time.Millisecond) },
	} {
		synctest.Test(t, func(t *testing.T) {
			w := Pair(t)
			want, c := w.Digest(), w.Copy(t)
			c.Settle()
			if c.Digest() != want {
				t.Fatal("a copy differs after its services have written")
			}
			change(c, c.Nodes["b"])
			if c.Digest() == want || name != "the clock" && w.Digest() != want {
				t.Errorf("%s: the digest of the copy is the same, or the original has changed", name)
			}
		})
	}
}

func TestTheDigestSeesAWriteAfterARecordedFingerprint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := Pair(t)
		w.Nodes["a"].Files[config.StateDir+"/record"] = w.Nodes["a"].fingerprint([]string{"/srv/db"})
		before := w.Digest()
		w.Settle()
		if w.Digest() == before {
			t.Error("the fingerprint no longer matches, but the digest is the same")
		}
	})
}
