package sysenv_test

import (
	"strings"
	"testing"
)

// A fence-peer that asks Pacemaker, or went with drbd-utils, fails when it is needed: the check says so before.
func TestFencePeerOfAnotherManager(t *testing.T) {
	etc, had := articleTree(t, "serv-a drbddisk::user\n")
	conf := seed(t, etc+"/drbd.conf")
	own := etc + "/fence"
	put(t, own, "#!/bin/sh\nexit 7\n", 0o755)
	pacemaker := etc + "/crm-fence-peer.sh"
	put(t, pacemaker, "#!/bin/sh\n", 0o755)
	for _, c := range []struct {
		handler, fencing string
		want             bool
	}{
		{pacemaker + " --timeout 30", "resource-only", true}, // there, and of no use
		{"/usr/lib/drbd/crm-fence-peer.sh", "resource-and-stonith", true},
		{"/usr/lib/drbd/no-such-program", "resource-only", true},
		{"/usr/lib/drbd/crm-fence-peer.sh", "dont-care", false}, // never called
		{own, "resource-only", false},
		{"exit 7", "resource-only", false},
	} {
		text := strings.Replace(conf, "resource user {", "resource user {\n  handlers { fence-peer \""+c.handler+"\"; }", 1)
		put(t, etc+"/drbd.conf", strings.Replace(text, "disk {", "disk {\n    fencing "+c.fencing+";", 1), 0o644)
		got := storage(had)
		if said := strings.Contains(strings.Join(got, "\n"), "cannot fence a peer in this cluster"); said != c.want {
			t.Errorf("%q with fencing %s: %q", c.handler, c.fencing, got)
		}
	}
}

func TestUnprotectedMirrorWarnsOfLostWrites(t *testing.T) {
	const (
		outdater = `handlers { fence-peer "/usr/lib/heartbeat/drbd-peer-outdater"; }`
		own      = `handlers { fence-peer "exit 7"; }`
		fencing  = "disk { fencing resource-only; }"
	)
	for _, word := range []string{"drbddisk::user", "drbddisk::user/0", "drbddisk", "drbddisk::all", "Filesystem::/dev/drbd/by-res/user/0::/mnt::ext4"} {
		etc, had := articleTree(t, "serv-a "+word+"\n")
		for _, c := range []struct {
			resource, volume string
			want             int
		}{
			{"", "", 1},
			{fencing, "", 1},
			{own, "", 1},
			{outdater, "", 1},
			{outdater + fencing, "", 1},
			{own, "disk { fencing dont-care; }", 1},
			{own + fencing, "", 0},
			{own, fencing, 0},
		} {
			put(t, etc+"/drbd.conf", "resource user { "+c.resource+" volume 0 { device /dev/drbd0; disk /dev/sdb; meta-disk internal; "+c.volume+
				" } on serv-a { address 192.0.2.1:7788; } on serv-b { address 192.0.2.2:7788; } }", 0o644)
			if got := strings.Join(allStorage(had), "\n"); strings.Count(got, "acknowledged writes can be lost") != c.want {
				t.Errorf("%s with %+v: %s", word, c, got)
			}
		}
	}
}
