package verbs

import (
	"maps"
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/cluster"
)

// repeatEdit checks that an edit adds the texts, and that a second one changes nothing.
func repeatEdit(t *testing.T, set files.Set, edit func(files.Set) (files.Set, error), texts ...string) files.Set {
	t.Helper()
	next, err := edit(set)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := edit(next); err != nil || !maps.Equal(again, next) {
		t.Fatalf("%v: the first edit gives %v, and the second %v", err, next, again)
	}
	for _, text := range texts {
		if !strings.Contains(next["ha.cf"]+next["haext.cf"]+next["drbd.conf"], text) {
			t.Errorf("%q is missing in %v", text, next)
		}
	}
	return next
}

func TestFilesForANewNode(t *testing.T) {
	dir := files.Env{Dir: "/etc/ha.d"}
	host := func(name, address string) server {
		return server{name, map[string][]netip.Prefix{"eth1": {netip.MustParsePrefix(address)}}}
	}
	a, b := host("a", "198.51.100.11/24"), host("B", "198.51.100.12/24")
	set := files.Set{"ha.cf": "deadtime 10\nkeepalive 1\nucast eth1 198.51.100.11\nnode a\n", "haext.cf": "stonith_delay 9s\n", "drbd.conf": `resource r0 {
    handlers { fence-peer "/usr/lib/heartbeat/drbd-peer-outdater"; }
    on a {
        address 198.51.100.11:7790;
        volume 0 { device minor 0; disk /dev/sdb; meta-disk internal; }
        volume 1 { device /dev/drbd1; disk /dev/sdc; meta-disk /dev/sdd[1]; }
    }
}
`}
	if _, err := withNode(set, dir, a, host("b", "192.0.2.12/24"), netip.Addr{}); err == nil {
		t.Error("an address in another network was chosen for the replication")
	}
	set = repeatEdit(t, set, func(f files.Set) (files.Set, error) { return withNode(f, dir, a, b, netip.Addr{}) },
		"node b\nucast eth1 198.51.100.12\n", "on B { volume 0 { device minor 0; disk /dev/sdb;", "address 198.51.100.12:7790;")
	mirrors, err := set.DRBD(dir, "B")
	if err != nil {
		t.Fatal(err)
	}
	var copies []disks.Mirror
	for _, v := range mirrors.Resources[0].Me.Volumes {
		copies = append(copies, disks.Mirror{{Node: "b", Resource: "r0", Volume: *v}})
	}
	for _, bad := range []string{"/dev/sde", "r1=/dev/sde", "r0/1=sde", `r0/1=/dev/x"; }`} {
		if _, err := withDisks(set, dir, copies, "b", []string{bad}); err == nil {
			t.Errorf("--disk=%s was accepted", bad)
		}
	}
	repeatEdit(t, set, func(f files.Set) (files.Set, error) {
		return withDisks(f, dir, copies, "b", []string{"r0/1=/dev/disk/by-path/0:1"})
	}, `disk "/dev/disk/by-path/0:1";`, "disk /dev/sdc;")
}

func TestMembership(t *testing.T) {
	view := func(node, peer, status string, problems ...cluster.Problem) cluster.View {
		return cluster.View{Node: node, Nodes: []cluster.NodeView{{Name: peer, Status: status}}, Health: &cluster.Health{Problems: problems}}
	}
	for name, c := range map[string]struct {
		v, own          cluster.View
		member, refused bool
	}{
		"dead":                {v: view("a", "b", "dead")},
		"just added":          {v: view("a", "b", "init")},
		"joined":              {v: view("a", "b", "up"), own: view("b", "a", "active"), member: true},
		"old node still runs": {v: view("a", "b", "active"), refused: true},
		"not fenced":          {v: view("a", "b", "dead", cluster.Problem{Kind: "fence_pending", Subject: "b"}), refused: true},
		"another cluster":     {v: view("a", "b", "dead"), own: view("b", "c", "active"), refused: true},
	} {
		if member, obstacle := membership(c.v, c.own, "b"); member != c.member || (obstacle != "") != c.refused {
			t.Errorf("%s: %t, %q", name, member, obstacle)
		}
	}
}
