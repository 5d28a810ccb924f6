package verbs

import (
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// mirrored checks that db runs on a, and that b has all its data.
func mirrored(t *testing.T, w *hosttest.World) {
	t.Helper()
	runs("db", "a")(t, w)
	b := w.Nodes["b"]
	if m := b.Mirrors["r0"]; m.Diskless || m.StandAlone || !reflect.DeepEqual(b.Disks[m.Disk], w.Nodes["a"].Disks["/dev/sdb"]) {
		t.Fatalf("b has %+v on %+v", m, b.Disks[m.Disk])
	}
}

func enlarged(nodes ...string) func(*testing.T) *hosttest.World {
	return func(t *testing.T) *hosttest.World {
		w := pair(t)
		for _, node := range nodes {
			w.Nodes[node].Disks["/dev/sdb"].Enlarge(2 << 30)
		}
		return w
	}
}

func filled(t *testing.T, w *hosttest.World) {
	t.Helper()
	for name, n := range w.Nodes {
		if d := n.Disks["/dev/sdb"]; d.Unused != 0 || d.FS.Unused != 0 {
			t.Fatalf("on %s, the mirror leaves %d bytes unused, and its file system %d", name, d.Unused, d.FS.Unused)
		}
	}
}

func TestDiskGrow(t *testing.T) {
	scenario{world: enlarged("a", "b"), node: "b", line: "disk grow db -y", check: filled}.explore(t)
	synctest.Test(t, func(t *testing.T) {
		refused(t, enlarged("a")(t), "a", "disk grow db -y", "/dev/sdb on b has only")

		w := enlarged("a", "b")(t)
		hb(t, w, "a", "stop db -y")
		hb(t, w, "a", "disk grow db -y")
		filled(t, w)
	})
}

// failedDisk gives b a blank disk in place of that of db, and a spare one.
func failedDisk(t *testing.T) *hosttest.World {
	w := pair(t)
	b := w.Nodes["b"]
	b.Mirrors["r0"].Diskless = true
	b.Disks["/dev/sdb"], b.Disks["/dev/sdd"] = &hosttest.Disk{Size: 1 << 30}, &hosttest.Disk{Size: 1 << 30}
	w.Settle()
	return w
}

func TestDiskReplace(t *testing.T) {
	scenario{world: failedDisk, node: "a", line: "disk replace db -y", check: mirrored}.explore(t)
	scenario{world: failedDisk, node: "a", line: "disk replace db b --disk=/dev/sdd -y", check: mirrored}.explore(t)
	synctest.Test(t, func(t *testing.T) {
		w := failedDisk(t)
		refused(t, w, "a", "disk replace db a -y", "may have the last good copy")
		w.Nodes["b"].Disks["/dev/sdb"].FS = &hosttest.Data{}
		refused(t, w, "a", "disk replace db -y", "--overwrite=/dev/sdb")
		hb(t, w, "a", "disk replace db --overwrite=/dev/sdb -y")
		mirrored(t, w)
	})
}

func splitBrain(t *testing.T) *hosttest.World {
	w := pair(t)
	b := w.Nodes["b"]
	w.Nodes["a"].Mirrors["r0"].StandAlone, b.Mirrors["r0"].StandAlone = true, true
	b.Disks["/dev/sdb"].Generations = []int{0, 1}
	w.Settle()
	return w
}

func TestDiskDiscard(t *testing.T) {
	scenario{world: splitBrain, node: "a", line: "disk discard db --force -y", check: func(t *testing.T, w *hosttest.World) {
		if !strings.Contains(w.State(), "b: /var/lib/drbd/discarded-r0-0-") {
			t.Fatal("the changes of b were not saved")
		}
		mirrored(t, w)
	}}.explore(t)
	synctest.Test(t, func(t *testing.T) {
		w := splitBrain(t)
		refused(t, w, "a", "disk discard db -y", "add --force to give up those of b")
		refused(t, w, "b", "disk discard db a --force -y", "first run: hb stop db")
	})
}
