package sysenv_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

func TestMirrorsReportSecretAndMetadata(t *testing.T) {
	for _, c := range []struct {
		secret, meta string
		warnings     int
		want         config.MetadataArea
	}{
		{"write your own", "internal", 1, config.MetadataArea{Device: "/dev/sdb", Index: "internal"}},
		{"8d1f0c6be2a94477", "/dev/sdc", 0, config.MetadataArea{Device: "/dev/sdc", Index: "flex-external"}},
		{"FooFunFactory", "/dev/sdc[2]", 1, config.MetadataArea{Device: "/dev/sdc", Index: "2"}},
	} {
		dir := t.TempDir()
		conf := `common { net { cram-hmac-alg sha1; shared-secret "` + c.secret + `"; } }
resource r0 { device /dev/drbd0; disk /dev/sdb; meta-disk ` + c.meta + `;
	on serv-a { address 198.51.100.11:7788; } on serv-b { address 198.51.100.12:7788; } }`
		for name, text := range map[string]string{"drbd.conf": conf, "nodeinfo": "serv-a\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		m := sysenv.Mirrors(dir)
		if len(m.Findings) != c.warnings || len(m.List) != 1 || !slices.Equal(m.List[0].Metadata, []config.MetadataArea{c.want}) {
			t.Errorf("%s, %s: got %+v", c.secret, c.meta, m)
		}
	}
}
