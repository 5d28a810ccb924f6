package drbd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
)

const appliedConf = `resource r0 { device /dev/drbd0; disk /dev/sdb; meta-disk internal;
	net { cram-hmac-alg sha256; shared-secret "old"; } disk { c-max-rate 1M; }
	on a { address 127.0.0.1:7788; } on b { address 192.0.2.2:7788; } }
`

func TestDifferencesFromDrbdConf(t *testing.T) {
	t.Setenv("__DRBD_NODE__", "a")
	file := filepath.Join(t.TempDir(), "drbd.conf")
	idle := control.Resource{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{{}}}} // It is disconnected and detached.
	up := idle
	up.Local, up.Remote, up.Net = "ipv4:127.0.0.1:7788", "ipv4:192.0.2.2:7788", map[string]string{"cram-hmac-alg": "sha256", "shared-secret": "old"}
	up.Volumes = []control.Volume{{Disk: "/dev/sdb", Index: "internal", Options: map[string]string{"c-max-rate": "1024"}}}
	second := strings.NewReplacer("r0", "r1", "drbd0", "drbd1", "sdb", "sdc", "7788", "7789").Replace(appliedConf)
	for _, c := range []struct {
		running        control.Resource
		from, to, want string
	}{
		{up, "", "", ""},
		{up, "net {", "net { protocol C;", ""},
		{idle, "old", "new", ""},
		{up, "old", "new", "drbd.conf is not applied on a: r0 runs with other settings for shared-secret"},
		{up, "192.0.2.2", "192.0.2.3", "for address"},
		{up, "c-max-rate 1M", "fencing resource-only", "for c-max-rate, fencing"},
		{up, "sdb", "sdc", "for disk"},
		{up, "drbd0", "drbd1", "for volume"},
		{up, "", second, "r1 is not up"},
		{up, "r0", "r1", "no longer has it"},
		{up, "net", "ent", "cannot manage the mirrors"},
	} {
		if err := os.WriteFile(file, []byte(strings.Replace(appliedConf, c.from, c.to, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		got := differences("a", file, Uses(groupOf("drbddisk::r0")), []control.Resource{c.running})
		if (got == nil) != (c.want == "") || got != nil && !strings.HasSuffix(got[len(got)-1].text, c.want) {
			t.Errorf("with %q: got %q, want %q", c.to, got, c.want)
		}
	}
}

func TestKeyTroubles(t *testing.T) {
	now := time.Now()
	for c, want := range map[control.Certificates]string{
		{}: "", {Expires: now.AddDate(0, 0, 31)}: "", {Expires: now.AddDate(0, 0, 29)}: "tls_certificate_expiring", {Problem: "no key"}: "tls_keys_unusable",
	} {
		got := keyTroubles("a", []control.Resource{{Certificates: c}, {Certificates: c}}, now)
		if len(got) != min(len(want), 1) || got != nil && got[0].Kind != want {
			t.Errorf("%+v: got %+v, want %q", c, got, want)
		}
	}
}
