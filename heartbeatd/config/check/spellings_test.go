package check_test

import (
	"net/netip"
	"path"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
	"example.org/classicha.git/tests/kit/spellings"
)

// expectOne checks that haresources has exactly one finding of the level and text in want, or none if want is empty.
func expectOne(t *testing.T, s spellings.Spelling, haresources, ext, want string) {
	t.Helper()
	env := check.Env{Env: s.Env(), Mirrors: spellings.Mirrors, InterfaceOf: func(netip.Addr) string { return "eth0" }}
	got := configtest.Sentences(slices.DeleteFunc(check.Files(s.Files(haresources, ext), env), func(f config.Finding) bool {
		return f.Level < config.Warn || path.Base(f.Pos.File) != config.HaresourcesName
	}))
	level, text, _ := strings.Cut(want, " ")
	if len(got) != min(len(want), 1) || want != "" && (!strings.HasPrefix(got[0], level) || !strings.Contains(got[0], text)) {
		t.Errorf("%s in %q: got %q, want %q", s.Name, haresources, got, want)
	}
}

func TestSpellings(t *testing.T) {
	for _, s := range spellings.Mounts(spellings.Devices...) {
		for haresources, want := range map[string]string{
			"node1 drbddisk::r0 WORD Filesystem::/dev/drbd/by-res/r0/1::/b": "",
			"node1 drbddisk::r0 WORD Filesystem::/dev/drbd7::/b":            "WARN occurs twice",
			"node1 WORD drbddisk::r0":                                       "FAIL is listed after",
			"node1 WORD":                                                    "FAIL nothing in this group promotes the DRBD resource r0",
			"node1 drbddisk::r0\nnode1 WORD":                                "FAIL promoted by another group",
			"node1 drbddisk::r0 WORD\nnode1 App::/srv/data/app":             "FAIL this group and the group in line 1 may run on different nodes",
		} {
			expectOne(t, s, haresources, "failover per-group", want)
		}
	}
	for _, s := range spellings.Mounts("/dev/sdb2") {
		expectOne(t, s, "node1 drbddisk::r0 WORD", "", "FAIL corrupt the mirror; write /dev/drbd_data")
	}
	for _, s := range spellings.Addresses() {
		expectOne(t, s, "node1 WORD\nnode2 192.0.2.10", "", "FAIL is also in the group in line 1")
		expectOne(t, s, "node1 WORD", "", "WARN no failover when eth0 loses carrier")
	}
}

func TestFindingsFromTheModel(t *testing.T) {
	const dns = "announce 192.0.2.1 dns name=db.example.org server=192.0.2.53 key=/etc/key\n"
	for _, c := range [][3]string{
		{"node1 OCF::Filesystem::x", "", "WARN cannot determine its device"},
		{"node1 LVM::vg\nnode2 OCF::LVM-activate::x::vgname=vg", "", "FAIL also uses the volume group vg"},
		{"node1 a web\nnode1 b web", "failover per-group", "FAIL both have web"},
		{"node1 a web\nnode1 b web", "", ""},
		{"node1 IPaddr2::203.0.113.9/32/lo", "announce 203.0.113.9 route", "WARN loses carrier"},
		{"node1 IPaddr2::203.0.113.9/32/lo", "", ""},
		{"node1 web", dns, "WARN loses carrier"},
		{"node1 web", dns + "monitor all", ""},
	} {
		expectOne(t, spellings.Spelling{}, c[0], c[1], c[2])
	}
}

func TestMirrorWithoutSectionForThePeer(t *testing.T) {
	conf := spellings.Mirrors()
	conf.List[0].Hosts[1] = "other"
	for _, word := range []string{"drbddisk", "drbddisk::r0"} {
		got := storageFindings("node1 "+word+"\n", func() config.Mirrors { return conf })
		if len(got) != 1 || !strings.Contains(got[0], "defined for node1 and other, but not for node2") {
			t.Errorf("%s: got %q", word, got)
		}
	}
}
