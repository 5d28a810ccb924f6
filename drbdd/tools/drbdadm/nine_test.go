package drbdadm

import (
	"strings"
	"testing"
)

func TestNineCalls(t *testing.T) {
	const connect = "drbdsetup-84 connect r0 ipv4:127.0.0.1:7788 ipv4:127.0.0.2:7788"
	b := newBench(t, onePair)
	says := func(want string) {
		t.Helper()
		if got := b.out.String() + b.err.String(); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("said %q, want one line with %q", got, want)
		}
	}
	b.expect(t, "status --json", 0, "drbdsetup-84 status all --json")
	b.expect(t, "status r0 --json --statistics", 0, "drbdsetup-84 status r0 --json --statistics")
	b.expect(t, "adjust --skip-disk r0", 0, "drbdsetup-84 show r0", "drbdsetup-84 new-resource r0", connect)
	b.expect(t, "adjust --skip-net r0", 0, "drbdsetup-84 show r0", "drbdsetup-84 new-resource r0", "drbdsetup-84 new-minor r0 0 0",
		"drbdmeta 0 v08 /dev/sda1 internal apply-al", "drbdsetup-84 attach 0 /dev/sda1 /dev/sda1 internal")
	b.expect(t, "up --skip-net r0", 1)
	b.expect(t, "peer-device-options --c-max-rate=1M r0:bravo/0", 0, "drbdsetup-84 disk-options 0 --c-max-rate=1M")
	b.expect(t, "connect r0:bravo", 0, connect)
	b.expect(t, "disconnect r0:alpha", 1)
	says("'alpha' is not a peer in resource r0; name")
	b.expect(t, "--sta role r0", 1)
	says("not available in stacked mode")
	b.expect(t, "sh-list-config-file r0", 0)
	says(b.conf + ":1:r0")
	for name, instead := range nineOnly {
		b.expect(t, name+" r0:bravo", 1)
		says(instead)
	}
	b.expect(t, "dump-superblock --output-format=json r0", 1)
	says("dump-md")

	b = newBench(t, strings.Replace(onePair, "on bravo", "on charlie { device minor 0; disk /dev/sda1; meta-disk internal; address 127.0.0.3:7788; } on bravo", 1))
	b.expect(t, "connect r0:bravo", 0, connect)
	b = newBench(t, strings.Replace(onePair, "r0", `"r0:bravo"`, 1))
	b.expect(t, "down r0:bravo", 0, "drbdsetup-84 down r0:bravo")
}
