package verbs

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

func writeTree(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(root+name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRestoreErasesOnlyItsOwnWork(t *testing.T) {
	filled := storage.Disk{ID: "disk", Size: 1 << 30, Signatures: []string{"drbd", "ext4"}, UUID: "fs", Mounts: 1, LastMounted: restoreDir + "/run/drbdd/mnt/r0@backup"}
	served := filled
	served.Mounts, served.LastMounted = 2, "/var/lib/postgresql"
	for name, c := range map[string]struct {
		disk              storage.Disk
		erased, overwrite string
		want              string
	}{
		"blank":                     {disk: storage.Disk{ID: "disk", Size: 1 << 30}},
		"an interrupted attempt":    {disk: filled, erased: "disk"},
		"the disk of the old node":  {disk: served, want: "--overwrite=/dev/sdb"},
		"in service since":          {disk: served, erased: "disk", want: "--overwrite=/dev/sdb"},
		"another disk, by its name": {disk: filled, erased: "other", want: "--overwrite=/dev/sdb"},
		"with consent":              {disk: served, overwrite: "/dev/sdb", want: "DATA LOSS"},
		"missing":                   {overwrite: "/dev/sdb", want: "not a block device"},
	} {
		s := storage.State{Job: &storage.Job{Disk: "/dev/sdb", Nodes: []storage.Node{{Name: "a"}, {Name: "b"}}}, Facts: []storage.Facts{{}, {Disk: c.disk}}}
		got, err := diskLoss(s, map[string]string{"b /dev/sdb": c.erased}, []string{c.overwrite})
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRestoreInstallsTheSharedFiles(t *testing.T) {
	old, live := t.TempDir(), t.TempDir()
	writeTree(t, old, map[string]string{
		"/etc/shop/it's.conf": "old", "/etc/shop/id": "old", "/etc/kit/restic": "old", "/etc/kit/run": "old", "/etc/hostname": "old",
		"/etc/ha.d/resource.d/own": "old", "/etc/ha.d/resource.d/Filesystem": "old", "/etc/systemd/system/shop.service": "old",
	})
	writeTree(t, live, map[string]string{
		"/etc/shop/it's.conf": "new", "/etc/shop/id": "new", "/etc/shop/stock/a": "new", "/etc/kit/restic": "new", "/etc/kit/extract": "new",
		"/etc/hostname": "new", "/etc/ha.d/resource.d/Filesystem": "new",
	})
	node, _ := os.Hostname()
	conf, err := files.Set{"ha.cf": "ucast lo 127.0.0.1\nnode " + node + "\n", "authkeys": "auth 1\n1 sha1 secret\n",
		"haresources": node + " Filesystem::/dev/sdb::/srv/shop own shop\n", "haext.cf": "same /etc/shop /etc/kit /etc/hostname\nper_node /etc/shop/id\n"}.Config(files.Env{Dir: old + "/etc/ha.d", Heartbeat: sysenv.Env(old + "/etc/ha.d")})
	if err != nil {
		t.Fatal(err)
	}
	here := host.Open("/etc/ha.d", false).Local()
	saved, _ := here.SharedFiles(t.Context(), conf, old)
	present, _ := here.SharedFiles(t.Context(), conf, live)
	list := placements(saved, present, "/etc/kit")
	for i, p := range list {
		list[i] = host.Placement{Source: strings.Replace(p.Source, restoreDir, old, 1), Path: live + p.Path}
	}
	bin := t.TempDir() // The systemd of this machine is left alone.
	if err := os.Symlink("/bin/true", bin+"/systemctl"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	if err := here.Install(t.Context(), list, host.Owners{}, live+"/replaced"); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"/etc/shop/it's.conf": "old", "/etc/shop/id": "new", "/etc/shop/stock/a": "", "/etc/kit/restic": "new", "/etc/kit/extract": "new", "/etc/kit/run": "old",
		"/etc/hostname": "new", "/etc/ha.d/resource.d/own": "old", "/etc/ha.d/resource.d/Filesystem": "new", "/etc/systemd/system/shop.service": "old",
		"/replaced" + live + "/etc/shop/it's.conf": "new", "/replaced" + live + "/etc/shop/stock/a": "new",
	} {
		if got, _ := os.ReadFile(live + name); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

func TestRestoreFollowsTheNamesOfOwners(t *testing.T) {
	swapped := map[string]int{"a": 102, "b": 101}
	peer := map[string]int{"a": 102, "b": 101, "half": 200, "stranger": 104}
	users := accounts{kind: "user", saved: map[int]string{101: "a", 102: "b", 103: "gone", 104: "displaced", 105: "next", 107: "half"}, nodes: []map[string]int{swapped, peer}}
	if got := users.newIDs(); !maps.Equal(got, map[int]int{101: 102, 102: 101, 104: 106, 107: 200}) {
		t.Errorf("the new IDs are %v", got)
	}
	if got := users.owning([]int{101, 103, 999}); !slices.Equal(got, []dataOwner{{"user", "a", 102}, {"user", "gone", 103}}) {
		t.Errorf("the owners are %v", got)
	}
}

func TestRestoreStartsNothingWithoutTheOwnerOfTheData(t *testing.T) {
	inBubble(t, lostCluster, func(t *testing.T, w *hosttest.World) {
		const line = "restore extract vault -y"
		a, b, vault := w.Nodes["a"], w.Nodes["b"], w.Nodes["vault"]
		vault.Files["/etc/passwd"], vault.Files["/etc/group"] = "vmail:x:100:100:\n", "vmail:x:100:\n"
		a.Files["/etc/passwd"], a.Files["/etc/group"], b.Files["/etc/passwd"], b.Files["/etc/group"] = "", "", "", ""
		for _, node := range []string{"a", "b"} {
			fails(t, w, line, node+": the group vmail, which owns restored files, does not exist\n    -> run there: groupadd -g 100 vmail\n  "+
				node+": the user vmail, which owns restored files, does not exist\n    -> run there: useradd -u 100 -g vmail vmail\n")
			runs("db", "")(t, w)
			w.Nodes[node].Files["/etc/passwd"], w.Nodes[node].Files["/etc/group"] = "vmail:x:100:100:\n", "vmail:x:100:\n"
		}
		b.Files["/etc/passwd"] = "vmail:x:1000:100:\n"
		fails(t, w, line, "run there: usermod -u 100 vmail; find / -xdev -uid 1000 -exec chown -h vmail {} +")
		b.Files["/etc/passwd"] = a.Files["/etc/passwd"]
		hb(t, w, "a", line)
		if slices.Contains(w.Trace, "a.Extract") {
			t.Error("the data was extracted again")
		}
		runs("db", "a")(t, w)
	})
}

func TestRestoreStartsNothingWithoutTheProgram(t *testing.T) {
	inBubble(t, lostCluster, func(t *testing.T, w *hosttest.World) {
		a, b := w.Nodes["a"], w.Nodes["b"]
		a.Units["db.service"].Program, b.Units["db.service"].Program = "/opt/db", "/opt/db"
		fails(t, w, "restore extract vault -y", "a: db cannot start, because the program /opt/db", "b: db cannot start, because the program /opt/db")
		if a.Daemon != nil || b.Daemon != nil {
			t.Error("heartbeat was started")
		}
		a.Files["/opt/db"], b.Files["/opt/db"] = "program", "program"
		hb(t, w, "a", "restore extract vault -y")
	})
}

// lostCluster returns blank nodes, and the backup of their predecessors on the machine vault.
func lostCluster(t *testing.T) *hosttest.World { return lose(mirroredPair(t)) }

func lose(w *hosttest.World) *hosttest.World {
	a, vault := w.Nodes["a"], hosttest.NewNode("vault")
	vault.Files = maps.Clone(a.Files)
	vault.Files[hosttest.Dir+"/haext.cf"] += "backup db every=1d /etc/backup/run\nsame /etc/db.conf\n"
	vault.Files["/etc/passwd"], vault.Files["/etc/group"], vault.Files["/etc/db.conf"] = "db:x:100:100:\n", "db:x:100:\n", "saved"
	vault.Dirs["/run/drbdd/mnt/r0@backup"] = a.Disks["/dev/sdb"].FS.Clone()
	w.Nodes["vault"] = vault
	for _, n := range []*hosttest.Node{w.Replace("a"), w.Replace("b")} { // The package has created its account.
		n.Files["/etc/passwd"], n.Files["/etc/group"] = vault.Files["/etc/passwd"], vault.Files["/etc/group"]
	}
	return w
}

func TestRestore(t *testing.T) {
	scenario{world: lostCluster, node: "a", line: "restore extract vault -y", state: withoutRandom, done: "The old /etc is still in", check: func(t *testing.T, w *hosttest.World) {
		runs("db", "a")(t, w)
		if b := w.Nodes["b"]; b.Files["/etc/db.conf"] != "saved" || len(b.Units["db.service"].Guard) == 0 || b.Daemon == nil {
			t.Fatalf("b is not ready:\n%s", w.State())
		}
	}}.explore(t)
}

func TestRestoreDoesNotStartWithoutData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lostCluster(t)
		dirs := w.Nodes["vault"].Dirs
		dirs["/elsewhere"] = dirs["/run/drbdd/mnt/r0@backup"]
		delete(dirs, "/run/drbdd/mnt/r0@backup")
		if _, err := hbWith(w, "a", hosttest.Fault{}, "restore extract vault -y"); !strings.Contains(fmt.Sprint(err), "has extracted nothing for r0") {
			t.Error(err)
		}
		w.PowerCycle("a")
		runs("db", "")(t, w)
	})
}
