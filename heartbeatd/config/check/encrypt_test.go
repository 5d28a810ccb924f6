package check_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestEncryptFindings(t *testing.T) {
	good := "1 sha1 " + strings.Repeat("k3", 16)
	for _, c := range []struct{ mode, keys, ha, want string }{
		{"yes", good, "serial /dev/ttyS0", ""},
		{"no", "1 crc", "", ""},
		{"on", good, "", "is not one of no, yes, require"},
		{"yes", "1 crc", "", "FAIL haext.cf:1:1: encrypt yes: key 1 of authkeys uses crc"},
		{"require", good + "\n2 crc", "", "key 2 of authkeys uses crc"},
		{"yes", "1 sha1 short", "", "fewer than 32 characters"},
		{"yes", good, "keepalive 200ms\nserial /dev/ttyS0", "at 19200 baud"},
	} {
		files := configtest.Files("bcast eth0\nnode a b\n"+c.ha+"\n", "auth 1\n"+c.keys+"\n", "a 10.0.0.3\n")
		files.Ext = config.File{Name: "haext.cf", Data: []byte("encrypt " + c.mode + "\n"), Mode: 0o644}
		got := ""
		for _, f := range check.Files(files, check.Env{Env: config.Env{Hostname: "a"}}) {
			if strings.Contains(f.Text, "encrypt") {
				got += f.Level.String() + " " + f.Sentence()
			}
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
