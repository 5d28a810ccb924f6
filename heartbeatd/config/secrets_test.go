package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindingsNeverQuoteASecret(t *testing.T) {
	good := map[string]string{HACfName: "bcast eth0\nnode a b\n", AuthkeysName: "auth 1\n1 sha1 x\n", HaresourcesName: "a Svc\n"}
	for _, c := range []struct{ file, text string }{
		{AuthkeysName, "auth 1\n1 s3cr3t\n"},
		{AuthkeysName, "auth 1\nsha1 s3cr3t\n"},
		{AuthkeysName, "auth 1\n1 sha1\ns3cr3t\n"},
		{AuthkeysName, "auth 1\n1 s3cr3t sha1\n"},
		{AuthkeysName, "auth 1\n1 sha1\nas3cr3t\n"},
		{AuthkeysName, "auth 1\n1 sha1\n7s3cr3t\n"},
		{AuthkeysName, "auth 1\n1 sha1\n94711s3cr3t\n"},
		{AuthkeysName, "auth sha1 s3cr3t\n"},
		{ExtName, "monitor Svc http://u:50%s3cr3t@127.0.0.1/\n"},
		{ExtName, "monitor Svc http://u:s3cr3t/x@127.0.0.1/\n"},
		{ExtName, "monitor Svc http://u:s3cr3t@:80/\n"},
		{ExtName, "monitor Other::password=s3cr3t\n"},
		{HaresourcesName, "Svc::password=s3cr3t\n"},
		{HaresourcesName, "a Svc::password=s3cr3t*\n"},
		{HACfName, "bcast eth0\nnode a b\npassword=s3cr3t\n"},
	} {
		file := func(name string) File {
			if name == c.file {
				return File{Name: name, Data: []byte(c.text), Mode: 0o600}
			}
			return File{Name: name, Data: []byte(good[name]), Mode: 0o600}
		}
		_, found := Load(Files{HA: file(HACfName), Authkeys: file(AuthkeysName), Haresources: file(HaresourcesName), Ext: file(ExtName)}, Env{Hostname: "a"})
		said := ""
		for _, f := range found {
			if f.Pos.File == c.file && f.Level >= Warn {
				said += fmt.Sprintln(f.Sentence(), f.Original)
			}
		}
		if said == "" || strings.Contains(said, "3cr3t") || strings.Contains(said, "94711") {
			t.Errorf("%s %q: want a finding without the secret, got %q", c.file, c.text, said)
		}
	}
}

func TestRedactFile(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{HACfName, "node a\nstonith_host * fence_x ip=h password=\"a b # c\" plug=1 # rack 4\n", "node a\nstonith_host * fence_x ip=h password=REDACTED plug=1 # rack 4\n"},
		{HACfName, `stonith_host * fence_x passwd='a\' token="b # c`, "stonith_host * fence_x passwd=REDACTED token=REDACTED REDACTED REDACTED"},
		{HACfName, "stonith_host * apcmaster 10.0.0.1 apc s3cr3t", "stonith_host * apcmaster REDACTED REDACTED REDACTED"},
		{HACfName, "stonith_host * fence_x passwd_script=/bin/pw", "stonith_host * fence_x passwd_script=/bin/pw"},
		{AuthkeysName, "auth 1\n1 sha1 s3cr3t\n", "auth 1\n1 sha1 REDACTED\n"},
		{HaresourcesName, "a Fs::x::user=u,pass=s3cr3t Svc", "a Fs::x::user=u,pass=REDACTED Svc"},
		{ExtName, "monitor a /check -P 3306 -p s3cr3t\nmonitor b /check -p 80 -a u:s3cr3t", "monitor a /check -P 3306 -p REDACTED\nmonitor b /check -p 80 -a u:REDACTED"},
		{"drbd.d/r0.res", "net { shared-secret # see wiki\n  \"a; b\"; }\nshared-secret x;", "net { shared-secret # see wiki\n  \"REDACTED\"; }\nshared-secret \"REDACTED\";"},
	} {
		if got := RedactFile(c.file, c.text); got != c.want || HasSecrets(c.file, c.text) != (c.text != c.want) {
			t.Errorf("%s %q:\n got %q\nwant %q", c.file, c.text, got, c.want)
		}
	}
}

func FuzzRedactFileKeepsLines(f *testing.F) {
	f.Add("stonith_host * x password=\"a\nshared-secret\n#\n\"b\\\n -p\nx")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{HACfName, AuthkeysName, HaresourcesName, ExtName, "drbd.conf"} {
			if got := RedactFile(name, text); strings.Count(got, "\n") != strings.Count(text, "\n") {
				t.Errorf("%s %q became %q", name, text, got)
			}
		}
	})
}
