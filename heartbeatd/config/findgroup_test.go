package config_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestEveryWordForAGroup(t *testing.T) {
	files := configtest.Files("bcast eth0\nnode a b\n", configtest.Auth, `
a drbddisk::r0 Filesystem::/dev/drbd0::/var/lib/pg::ext4::noatime 192.0.2.10/24/eth0 postgresql MailTo::root::urgent
b IPaddr2::192.0.2.1/24 IPv6addr::2001:db8::5/64 db Own::conf::shop MailTo::root
a Delay Own::postgresql
b Delay fd00::1:7/64
b Sleep one
b Sleep two
`)
	files.Ext = configtest.Present("haext.cf", "group db drbddisk::r0\n", 0o600)
	c, _ := config.Load(files, config.Env{Hostname: "a"})
	for group, words := range map[int]string{
		0:  "db drbddisk::r0 a/drbddisk::r0 A/drbddisk::r0 r0 drbddisk postgresql /var/lib/pg /dev/drbd0 IPaddr 192.0.2.10 192.0.2.10/24 192.0.2.10/24/eth0 ext4 noatime urgent",
		1:  "IPaddr2::192.0.2.1/24 192.0.2.1 2001:db8::5 2001:DB8:0::5 2001:db8::5/64 shop Own::conf::shop",
		2:  "a/Delay Own::postgresql",
		3:  "b/Delay fd00::1:7",
		4:  "one b/Sleep",
		5:  "two",
		-1: "eth0 24 post a 192.0.2.10/25 Delay MailTo root Own Sleep",
	} {
		for _, word := range strings.Fields(words) {
			got, err := c.FindGroup(word)
			if err != nil {
				got = -1
			}
			if got != group {
				t.Errorf("%s: got %d, %v; want %d", word, got, err, group)
			}
		}
	}
	for word, want := range map[string]string{"": "the groups are db, IPaddr2::192.0.2.1/24", "Delay": "write a/Delay or b/Delay", "Sleep": "write one or two"} {
		if _, err := c.FindGroup(word); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", word, err, want)
		}
	}
}
