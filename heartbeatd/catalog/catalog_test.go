package catalog

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
)

// identities has the spellings of one thing on each line. Those of the first line may run everywhere.
const identities = `MailTo::root OCF::Route::r Filesystem::none::/a::tmpfs Filesystem::nas:/x::/a Filesystem::/dev/drbd0::/a::gfs2
192.0.2.1 192.0.2.1/24/192.0.2.255 ipaddr2::192.0.2.1/24/eth0:1 OCF::heartbeat:IPaddr2::v::OCF_RESKEY_ip=192.0.2.1
2001:db8::1/64 IPv6addr::2001:DB8:0:0:0:0:0:1 IPaddr2::2001:db8::1/64/eth0
OCF::IPaddr2::a OCF::heartbeat:IPaddr2::a
OCF::IPaddr2::b
drbddisk::r0 drbddisk::r0/1
drbddisk drbddisk::all
LVM::r0 LVM::/dev/r0 OCF::LVM-activate::x::vgname=r0
Raid1::/etc/mdadm.conf::/dev/md0 OCF::mdraid::m::md_dev=/dev/md0
Raid1::/etc/mdadm.conf::/dev/md1
Filesystem::/dev/drbd0::/a-b Filesystem::/dev/drbd/by-res/r0/0::/a-b/::ext4 a\x2db.mount
Filesystem::/dev/my-vg/lv::/a Filesystem::/dev/mapper/my--vg-lv::/b::xfs::ro
Filesystem::-Ldata::/a Filesystem::LABEL=data::/a Filesystem::/dev/disk/by-label/data::/a
Filesystem::/srv::/a::none::bind
Filesystem::/srv::/b::none::bind
Filesystem::overlay::/c::overlay
Filesystem::overlay::/d::overlay
OCF::Filesystem::unknown
postgresql::15-main postgresql@15-main postgresql@15-main.service postgresql@::15-main
postgresql postgresql.service
mysql mariadb
app@a.socket app.socket::a
app@a
OCF::Dummy::a OCF::Dummy::a::state=/x
OCF::Dummy::b
Compose::/srv/a/ Compose::/srv/a/compose.yaml::podman
Compose::/srv/b`

func TestOneIDForOneThing(t *testing.T) {
	lineOf := map[string]int{"": 0}
	for n, line := range strings.Split(identities, "\n") {
		words := strings.Fields(line)
		id := DescribeWord(words[0]).ID
		if other, taken := lineOf[id]; taken != (n == 0) {
			t.Errorf("%s has the ID %q; compare line %d", words[0], id, other)
		}
		lineOf[id] = n
		for _, word := range words {
			if got := DescribeWord(word).ID; got != id {
				t.Errorf("%s has the ID %q, want %q", word, got, id)
			}
		}
	}
}

func TestUnknownStorageIsStorage(t *testing.T) {
	for _, word := range []string{"OCF::Filesystem::x", "OCF::LVM-activate::x", "srv.mount", "srv.automount"} {
		if s := DescribeWord(word); !s.Kind.IsStorage() || s.ID == "" || s.Unknown == "" {
			t.Errorf("%s: %+v", word, s)
		}
	}
}

func TestInterfaceOfVirtualIP(t *testing.T) {
	for word, want := range map[string]string{
		"10.0.0.3/24/10.0.0.255":           "{10.0.0.3  true}",
		"IPaddr2::10.0.0.3/24/eth0:1":      "{10.0.0.3 eth0 false}",
		"IPv6addr::2001:db8::3/64/bond0.7": "{2001:db8::3 bond0.7 false}",
		"IPsrcaddr::10.0.0.3":              "{invalid IP  false}",
	} {
		if got := fmt.Sprint(DescribeWord(word).VIP); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}

func FuzzDescribeWord(f *testing.F) {
	for word := range strings.FieldsSeq(identities) {
		f.Add(word)
	}
	f.Fuzz(func(t *testing.T, word string) {
		s := DescribeWord(word)
		if s.VIP.IP.IsValid() != (s.Kind == VirtualIP && s.Unknown == "") || slices.ContainsFunc(s.Paths, func(p string) bool { return !path.IsAbs(p) }) {
			t.Errorf("%q: %+v", word, s)
		}
	})
}
