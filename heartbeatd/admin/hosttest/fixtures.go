package hosttest

import (
	"fmt"
	"net/netip"
	"path"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

// New returns a world of blank machines.
func New(t testing.TB, names ...string) *World {
	w := &World{t: t, Nodes: map[string]*Node{}, owners: map[string]string{}, acknowledged: map[string]int{}}
	for i, name := range names {
		w.Nodes[name] = NewNode(name)
		for link, network := range map[string]string{"eth0": "192.0.2", "eth1": "198.51.100"} {
			w.Nodes[name].Links[link] = []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("%s.%d/24", network, 11+i))}
		}
	}
	return w
}

const pairResource = `resource r%d {
    net { protocol C; cram-hmac-alg sha1; shared-secret "first"; }
    disk { fencing resource-only; }
    handlers { fence-peer "/usr/lib/heartbeat/drbd-peer-outdater -t 30"; }
    device /dev/drbd%[1]d;
    disk %s;
    meta-disk internal;
    on a { address 198.51.100.11:%d; }
    on b { address 198.51.100.12:%[3]d; }
}
`

// Pair returns the nodes a and b. a runs the groups db and web, each with a unit of that name, a virtual IP and a
// mirror on /srv/NAME.
func Pair(t testing.TB) *World {
	t.Helper()
	w := New(t, "a", "b")
	for _, n := range w.Nodes {
		n.Files[path.Join(Dir, config.HACfName)] = "keepalive 1\nwarntime 5\ndeadtime 10\ninitdead 60\nbcast eth0\nbcast eth1\nauto_failback off\nnode a\nnode b\n" +
			"respawn hacluster " + config.BinDir + "/dopd\n"
		n.Files[path.Join(Dir, config.AuthkeysName)] = "auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n"
		n.Files[path.Join(Dir, config.ExtName)] = "monitor all\nfailover per-group\n"
		n.Files["/etc/drbd.conf"] = "global { usage-count no; }\n"
		for i, name := range []string{"db", "web"} {
			n.addMirroredGroup(i, name)
		}
		clear(n.Disabled)
		n.MarkAdjusted(sortedKeys(n.Mirrors)...)
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	w.Settle()
	return w
}

func (n *Node) addMirroredGroup(i int, name string) {
	resource, device, disk, dir := fmt.Sprint("r", i), fmt.Sprint("/dev/drbd", i), fmt.Sprintf("/dev/sd%c", 'b'+i), "/srv/"+name
	n.Files[path.Join(Dir, config.HaresourcesName)] += fmt.Sprintf("a drbddisk::%s Filesystem::%s::%s::ext4 192.0.2.%d/24 %s\n", resource, device, dir, 10+10*i, name)
	n.Files[path.Join(Dir, config.ExtName)] += "group " + name + " drbddisk::" + resource + "\n"
	n.Files["/etc/drbd.conf"] += fmt.Sprintf(pairResource, i, disk, 7788+i)
	n.Disks[disk] = &Disk{Size: 1 << 30, FS: &Data{UUID: name}, Generations: []int{0}}
	n.Mirrors[resource] = &Mirror{Name: resource, Device: device, Disk: disk}
	n.Dirs[dir] = &Data{Stale: true}
	n.Units[name+".service"] = &Unit{DataDir: dir, Guard: []string{dir}}
}
