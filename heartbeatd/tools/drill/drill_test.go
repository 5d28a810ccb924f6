package drill

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestPlan(t *testing.T) {
	volumes := []volume{
		{paths: []string{"/dev/drbd0"}, aliases: []string{"-Ldata"}, tags: map[string]string{"TYPE": "ext4"}},
		{paths: []string{"/dev/drbd1"}, tags: map[string]string{"TYPE": "xfs"}},
		{paths: []string{"/dev/drbd2"}, tags: map[string]string{"TYPE": "btrfs"}},
		{paths: []string{"/dev/drbd3"}, tags: map[string]string{"TYPE": "ext4", "EXT_JOURNAL": "1234"}},
	}
	for group, want := range map[string]string{
		"Filesystem::-Ldata::/d::ext4::errors=panic app": "Filesystem::/dev/drbd0::/d::ext4::errors=panic,errors=remount-ro app",
		"Filesystem::/dev/drbd1::/d":                     "Filesystem::/dev/drbd1::/d::xfs::nouuid",
		"OCF::Filesystem::d::device=/dev/drbd1":          "OCF::Filesystem::d::device=/dev/drbd1::device=/dev/drbd1::options=nouuid",
		"Filesystem::/dev/drbd2::/d app":                 "SKIP SKIP",
		"Filesystem::/dev/drbd3::/d app":                 "SKIP SKIP",
		"Filesystem::/dev/sdc::/d 10.0.0.1 app":          "SKIP IPaddr::10.0.0.1 SKIP",
		"Filesystem::/d/etc::/etc/app::none::bind":       "Filesystem::/d/etc::/etc/app::none::bind",
		"drbddisk::r0 LVM::vg app":                       "drbddisk::r0 SKIP SKIP",
		"MailTo::root nfs-kernel-server app":             "SKIP SKIP app",
		"OCF::heartbeat:VirtualDomain::vm app":           "SKIP app",
	} {
		c, _ := config.Load(configtest.Files("bcast eth0\nnode a b\n", "auth 1\n1 crc\n", "a "+group+"\n"), config.Env{Hostname: "b"})
		job := Plan(c, 0)
		job.useVolumes(volumes)
		var words []string
		for _, s := range job.Steps {
			word := strings.Join(append([]string{s.Resource.Script}, s.Resource.Args...), "::")
			if s.Skip != "" {
				word = "SKIP"
			}
			words = append(words, word)
		}
		if got := strings.Join(words, " "); got != want {
			t.Errorf("%s: got %s, want %s", group, got, want)
		}
	}
}

func FuzzEvents(f *testing.F) {
	f.Add("{\"Kind\":\"SKIP\",\"Subject\":\"a\"}\n{}\nFailed to mount\n")
	f.Fuzz(func(t *testing.T, text string) {
		for e := range events(strings.NewReader(text)) {
			if e.Kind == "" {
				t.Errorf("%q gives an event without a kind", text)
			}
		}
	})
}
