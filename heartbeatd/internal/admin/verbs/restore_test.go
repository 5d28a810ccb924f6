package verbs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/internal/testkit"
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
	saved, present := sharedFiles(conf, old, "/etc/ha.d"), sharedFiles(conf, live, "/etc/ha.d")
	script, err := installScript(saved, present, "/etc/kit", ownerMap{})
	if err != nil {
		t.Fatal(err)
	}
	script = strings.NewReplacer(" '/etc/", " '"+live+"/etc/", " /etc/", " "+live+"/etc/").Replace(script)
	if out, err := exec.Command("sh", "-ec", "replaced="+live+"/replaced\n"+script).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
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
	testkit.NeedRoot(t)
	const saved, swapped = "a:x:101:1:\nb:x:102:1:\ngone:x:103:1:\n", "a:x:102:1:\nb:x:101:1:\n"
	root := t.TempDir()
	for name, id := range map[string]int{"a": 101, "b": 102, "gone": 103, "nameless": 104} {
		writeTree(t, root, map[string]string{"/" + name: ""})
		if err := errors.Join(os.Chown(root+"/"+name, id, 0), os.Chmod(root+"/"+name, 0o755|os.ModeSetuid), os.Link(root+"/"+name, root+"/"+name+"2")); err != nil {
			t.Fatal(err)
		}
	}
	missing, err := ownerMap{users: newIDMap("user", saved, swapped, swapped)}.apply(t.Context(), root)
	if err != nil || !slices.Equal(missing, []string{"user gone (103)"}) {
		t.Fatalf("got %q, %v", missing, err)
	}
	for name, want := range map[string]uint32{"a": 102, "b": 101, "gone": 103, "nameless": 104} {
		if info, _ := os.Stat(root + "/" + name); info.Sys().(*syscall.Stat_t).Uid != want || info.Mode()&os.ModeSetuid == 0 {
			t.Errorf("%s has %v and the owner %d, want %d", name, info.Mode(), info.Sys().(*syscall.Stat_t).Uid, want)
		}
	}
	if _, err := (ownerMap{users: newIDMap("user", saved, swapped, saved)}).apply(t.Context(), root); !strings.Contains(fmt.Sprint(err), "same ID on all nodes") {
		t.Errorf("nodes with different IDs: %v", err)
	}
}

func FuzzParseAccounts(f *testing.F) {
	f.Add("root:x:0:0::/root:/bin/sh\n+:::\nbig:x:99999999999:1:\nminus:x:-1:1:\n")
	f.Fuzz(func(t *testing.T, text string) {
		for name, id := range parseAccounts(text) {
			if id < 0 || !strings.Contains(text, name+":") {
				t.Errorf("%q has the ID %d", name, id)
			}
		}
	})
}
