package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const (
	initInAFile = "init --apply -y --node=a=192.0.2.11 --node=b=192.0.2.12 --service=db --size=1G --vip=none"
	dbFile      = "/var/lib/drbd/db.img"
)

func pairInFiles(t *testing.T) *hosttest.World { return after(servers, initInAFile)(t) }

func wantFiles(t *testing.T, w *hosttest.World, size int64) {
	t.Helper()
	for _, node := range []string{"a", "b"} {
		if d := w.Nodes[node].Disks[dbFile]; d == nil || d.Size != size || d.Unused != 0 {
			t.Fatalf("%s has the file %+v", node, d)
		}
	}
	paired(t, w)
}

func TestInitInAFile(t *testing.T) {
	scenario{world: servers, node: "a", line: initInAFile, state: withoutRandom, check: func(t *testing.T, w *hosttest.World) { wantFiles(t, w, 1<<30) }}.explore(t)
}

func TestGrowAFile(t *testing.T) {
	scenario{world: pairInFiles, node: "a", line: "disk grow db --size=2G -y", state: withoutRandom, check: func(t *testing.T, w *hosttest.World) { wantFiles(t, w, 2<<30) }}.explore(t)
}

func TestAFileIsCreatedAgain(t *testing.T) {
	for line, prepare := range map[string]func(*hosttest.World){
		"disk replace db b -y": func(w *hosttest.World) { w.Nodes["b"].Mirrors["r0"].Diskless = true },
		"node add b -y":        func(w *hosttest.World) { w.Replace("b") },
		"restore extract vault --size=1024M -y": func(w *hosttest.World) {
			w.Nodes["a"].Disks["/dev/sdb"] = w.Nodes["a"].Disks[dbFile]
			lose(w)
			delete(w.Nodes["a"].Disks, dbFile)
		},
	} {
		inBubble(t, pairInFiles, func(t *testing.T, w *hosttest.World) {
			prepare(w)
			delete(w.Nodes["b"].Disks, dbFile)
			w.Settle()
			hb(t, w, "a", line)
			wantFiles(t, w, 1<<30)
		})
	}
}

func TestFilesThatAreRefused(t *testing.T) {
	inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
		with := func(options string) string { return strings.Replace(initInAFile, "--size=1G", options, 1) }
		refused(t, w, "a", with("--size=19G"), "there is room for 18432M")
		refused(t, w, "a", with("--size=10"), "write a number with M, G or T")
		refused(t, w, "a", with("--size=1G --disk=/dev/sdb"), "--size is for a mirror in a file")
		refused(t, w, "a", with("--size=1G --disk=/srv/db/disk"), "would be hidden by the mirror")
		refused(t, w, "a", with("--disk=/srv/disk"), "add --size=SIZE")
		w.Nodes["a"].Disks[dbFile] = &hosttest.Disk{Size: 2 << 30}
		refused(t, w, "a", initInAFile, "already exists, with 2.0 GiB")
		w.Nodes["b"].SystemType = "btrfs"
		refused(t, w, "a", initInAFile, "b: "+dbFile+" is on a file system of the type btrfs")
	})
	inBubble(t, pairInFiles, func(t *testing.T, w *hosttest.World) {
		refused(t, w, "a", "disk grow db --size=512M -y", "cannot shrink")
		refused(t, w, "a", "disk grow db --size=1T -y", "there is room for 18432M")
	})
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		refused(t, w, "a", "disk grow db --size=1T -y", "is not a file")
	})
}

func TestTheFirstMirrorUsesTheOnlyNetwork(t *testing.T) {
	inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
		setLinks(w.Nodes["a"], "eth0=192.0.2.11/24")
		setLinks(w.Nodes["b"], "eth0=192.0.2.12/24")
		hb(t, w, "a", "init --apply -y --node=a=192.0.2.11 --node=b=192.0.2.12 --vip=none")
		hb(t, w, "b", "add db --size=1G --name=shop --sync -y") // It is passed on to a, which runs the service.
		wantFiles(t, w, 1<<30)
		wantText(t, w, "ab", "/etc/drbd.conf", "192.0.2.12:7788", true)
		wantText(t, w, "ab", hosttest.Dir+"/haresources", "::sync ", true)
		hb(t, w, "a", "move shop -y")
	})
}
