package sysenv_test

import (
	"strings"
	"testing"
)

// A handler drbd-peer-outdater in drbd.conf wants dopd in ha.cf.
func TestOutdaterWithoutDopd(t *testing.T) {
	etc, had := articleTree(t, "serv-a drbddisk::user\n")
	if got := storage(had); len(got) != 0 {
		t.Errorf("without a handler: %q", got)
	}
	conf := seed(t, etc+"/drbd.conf")
	put(t, etc+"/drbd.conf", strings.Replace(conf, "resource user {", "resource user {\n  handlers { fence-peer \"/usr/lib/heartbeat/drbd-peer-outdater -t 20\"; }", 1), 0o644)
	if got := storage(had); len(got) != 1 || !strings.Contains(got[0], "ha.cf does not start dopd") {
		t.Errorf("with the handler: %q", got)
	}
}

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
