package sysenv

import (
	"io/fs"
	"os"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestReadableSharedSecretIsAWarning(t *testing.T) {
	const text = `resource r0 { net { cram-hmac-alg sha1; shared-secret "8d1f0c6be2a94477"; } device /dev/drbd0; disk /dev/sdb; meta-disk internal;
on serv-a { address 198.51.100.11:7788; } on serv-b { address 198.51.100.12:7788; } }`
	for mode, want := range map[fs.FileMode]int{0o644: 1, 0o640: 0} {
		dir := t.TempDir()
		for _, err := range []error{os.WriteFile(dir+"/drbd.conf", []byte(text), mode), os.Chmod(dir+"/drbd.conf", mode), os.WriteFile(dir+"/nodeinfo", []byte("serv-a\n"), mode)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		if m := Mirrors(dir); len(m.List) != 1 || len(m.Findings) != want || want > 0 && m.Findings[0].Level != config.Warn {
			t.Errorf("mode %o: %+v", mode, m)
		}
	}
}
