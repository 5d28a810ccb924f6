package verbs

import (
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const byID = "/dev/disk/by-id/"

// plugDisk gives a node a new, empty /dev/sdb with a serial number.
func plugDisk(w *hosttest.World, node, serial string) {
	disk := &hosttest.Disk{Size: 1 << 30, Stable: byID + serial}
	w.Nodes[node].Disks = map[string]*hosttest.Disk{"/dev/sdb": disk, disk.Stable: disk}
}

func TestDisksGetStableNames(t *testing.T) {
	failDisk := func(w *hosttest.World) {
		w.Nodes["b"].Mirrors["r0"].Diskless = true
		plugDisk(w, "b", "new")
		w.Nodes["b"].Disks["/dev/sdb"].FS = &hosttest.Data{}
	}
	const addDB = "add db --disk=/dev/sdb --vip=192.0.2.10/24 --replication=a=198.51.100.11 --replication=b=198.51.100.12 -y"
	for name, c := range map[string]struct {
		first        string
		then         func(*hosttest.World)
		line, serial string
	}{
		"init":         {initA + initB + initDB, nil, addDB, "of-b"},
		"add":          {initA + initB + " --vip=none", nil, addDB, "of-b"},
		"node add":     {initA + initDB, nil, "node add b -y", "of-b"},
		"new node":     {initA + initB + initDB, func(w *hosttest.World) { w.Replace("b"); plugDisk(w, "b", "new") }, "node add b -y", "new"},
		"new disk":     {initA + initB + initDB, failDisk, "disk replace db --overwrite=/dev/sdb -y", "new"},
		"a named disk": {initA + initB + initDB, failDisk, "disk replace db b --disk=/dev/sdb --overwrite=/dev/sdb -y", "new"},
		"restore":      {initA + initB + initDB, func(w *hosttest.World) { lose(w); plugDisk(w, "a", "of-a"); plugDisk(w, "b", "new") }, restoreLine, "new"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := servers(t)
				plugDisk(w, "a", "of-a")
				plugDisk(w, "b", "of-b")
				hb(t, w, "a", c.first)
				if c.then != nil {
					c.then(w)
					w.Settle()
				}
				hb(t, w, "a", c.line)
				if c.line != restoreLine {
					hb(t, w, "a", c.line)
				}
				if conf := w.Nodes["b"].Files["/etc/drbd.conf"]; !strings.Contains(conf, byID+"of-a;") || !strings.Contains(conf, byID+c.serial+";") {
					t.Fatalf("the names are not stable:\n%s", conf)
				}
				delete(w.Nodes["b"].Disks, "/dev/sdb") // The next boot gives the disk another name.
				failsOver(t, w)
			})
		})
	}
}
