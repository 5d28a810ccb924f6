package sysenv

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestWhatProtectsAMirrorIsChecked(t *testing.T) {
	etc := t.TempDir()
	for net, want := range map[string]string{
		`cram-hmac-alg sha1; include "drbd.d/r0.secret";`: "all users can read this file",
		`protocol C;`: "only against passive recording",
	} {
		conf := `resource r0 { net { ` + net + ` } device /dev/drbd0; disk /dev/sdb; meta-disk internal;
			on a { address 192.0.2.1:7788; } on b { address 192.0.2.2:7788; } }`
		if err := errors.Join(os.MkdirAll(etc+"/drbd.d", 0o750), os.WriteFile(etc+"/drbd.conf", []byte(conf), 0o600),
			os.WriteFile(etc+"/drbd.d/r0.secret", []byte(`shared-secret "x";`), 0o600), unix.Chmod(etc+"/drbd.d/r0.secret", 0o644)); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%+v", Mirrors(etc+"/ha.d")); !strings.Contains(got, want) {
			t.Errorf("%s: %q is not among the findings: %s", net, want, got)
		}
	}
}
