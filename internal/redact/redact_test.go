package redact

import (
	"strings"
	"testing"
)

// In these texts, <...> marks what has to be replaced.
var withSecrets = []string{
	"Filesystem:://nas/share::/mnt::cifs::username=u,password=<s3cr3t>",
	"Filesystem:://nas/share::/mnt::cifs::pass=<a,b>,vers=3.0",
	"Filesystem:://nas/share::/mnt::cifs::user=u%<s3cr3t>,vers=3.0",
	"Filesystem::mon:/::/mnt::ceph::name=admin,secret=<AQB+x/y==>",
	"OCF::pgsql::db::primary_conninfo_opt=password=<x>::port=5432",
	"Svc::api_key=<x>::API-KEY=<y>::apiKey=<z>::AWS_SECRET_ACCESS_KEY=</x+y>",
	"Svc::PGPASSWORD=<x>::dbpass=<x>::rootpw=<x>::MYSQL_PWD=<x>::auth_token=<x>::snmp_priv_passwd=<x>::community=<x>",
	"Svc::--password::<x>::--verbose",
	"Running /etc/ha.d/resource.d/Svc --token <x> start",
	"Svc::http://u:<50%x@y/z>@host/path::MailTo=root@example.org",
	"Svc::redis://:<x>@host:6379",
	"Svc::https://<ghp_0123456789abcdefghij>@example.org/",
	"http://host/status?access_token=<x>&full=1",
	"Server=db;Uid=u;Pwd=<x>;Database=d",
	`stonith_host * fence_x password="<two words # and more>" ip=10.0.0.1`,
	`passwd='<it is>' ip=10.0.0.1`,
	`password="<a \" b>" ip=10.0.0.1`,
	`"password=\"<two words>\"" is not valid`,
	`password="<never closed>`,
	`{"user":"u","password":"<x y>"}`,
	`{"tls.key": "<x>", "db/password": <1234> }`,
	"password = <x>", "Password: <x>", "Authorization: Bearer <x.y.z>", "X-Api-Key: <x>", "curl -u me:<x> http://host/",
	"Command 'drbdsetup-84 connect r0 --shared-secret=<x> --protocol=C' failed",
	`group Svc::password=<x>: start failed ("token=<y>")`,
}

var withoutSecrets = []string{
	"", "IPaddr2::10.0.0.1/24/eth0", "IPv6addr::2001:db8::1", "MailTo::root@example.org::subject", "systemd:getty@tty1",
	"Filesystem:://nas/share::/mnt::cifs::credentials=/etc/cifs,user=u@example.org", "Filesystem::nas:/export::/mnt::nfs::sec=krb5",
	"Svc::password_file=/etc/pw::passwd_script=/bin/pw::secretfile=/etc/s::ssl_key=/etc/ssl/a.key", "witness s3://ha secrets=/etc/ha.d/bucket.secrets",
	"Svc::passive=1::bypass=2::passno=2::keymap=de::use_token=yes::password=", "Svc::password::x", "OCF::keystone::token",
	"http://host:8080/users/a@b", "http://[::1]:80/a@b", "ssh://root@host", "auth=md5",
	"packets are signed with another secret: make authkeys the same", "/etc/passwd: no such file",
	`could not load "/etc/ssl/a.key": Permission denied`, `could not access "server.key": No such file`,
	"password: not shown; write password=...",
}

func TestSecretsAreRecognisedByTheirContext(t *testing.T) {
	for _, marked := range withSecrets {
		text, want := strings.NewReplacer("<", "", ">", "").Replace(marked), ""
		for i, part := range strings.Split(strings.ReplaceAll(marked, ">", "<"), "<") {
			want += []string{part, Mark}[i%2]
		}
		if got := Text(text); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
		if again := Text(want); again != want {
			t.Errorf("redacting %s again gives %s", want, again)
		}
	}
	for _, text := range withoutSecrets {
		if got := Text(text); got != text {
			t.Errorf("%s has no secret, but became %s", text, got)
		}
	}
}

func TestPublicNamesAreDistinctAndResolve(t *testing.T) {
	names := []string{"Svc::password=one!.", "Svc::password=one!.x", "Svc::password=3", "Svc::a"}
	s := New(append(names, names[0]), nil)
	for i, want := range []string{"Svc::password=REDACTED", "Svc::password=REDACTED-2", "Svc::password=REDACTED-3", "Svc::a"} {
		if got := s.Text("group " + names[i] + ": failed"); got != "group "+want+": failed" {
			t.Errorf("%s is shown in %q, want %s", names[i], got, want)
		}
		if s.Resolve(want) != names[i] || s.Resolve(names[i]) != names[i] {
			t.Errorf("%s resolves to %s, want %s", want, s.Resolve(want), names[i])
		}
	}
}

func TestKnownSecretsNeedNoContext(t *testing.T) {
	s := New([]string{"postgresql", "Svc::http://u:p%40ssw0rd@host/", "Fs::password=hunter22,ro"}, []string{"active", "postgres", "x", "secret"})
	for _, c := range []struct{ text, own, output string }{
		{"mysql -phunter22 failed", "mysql -pREDACTED failed", "mysql -pREDACTED failed"},
		{"p@ssw0rd is wrong", "REDACTED is wrong", "REDACTED is wrong"},
		{"node is active, not inactive", "node is active, not inactive", "node is REDACTED, not inactive"},
		{"secret=other", "secret=REDACTED", "secret=REDACTED"},
		{"postgresql x", "postgresql x", "postgresql x"},
	} {
		if own, output := s.Text(c.text), s.Output(c.text); own != c.own || output != c.output {
			t.Errorf("%q: Text %q, Output %q; want %q, %q", c.text, own, output, c.own, c.output)
		}
	}
}

func TestWriterKeepsLinesAndTabs(t *testing.T) {
	var b strings.Builder
	text := "a\tb\r\n\x1b[31mhunter22\x1b[0m \xff\ntoken=x"
	if n, err := New(nil, []string{"hunter22"}).Writer(&b).Write([]byte(text)); n != len(text) || err != nil {
		t.Fatal(n, err)
	}
	if want := "a\tb\nREDACTED \ufffd\ntoken=REDACTED"; b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}

func FuzzRedact(f *testing.F) {
	for _, s := range append(withSecrets, withoutSecrets...) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if got := Word(s); len(Find(s)) == 0 && got != s {
			t.Errorf("%q has no secret, but became %q", s, got)
		}
		set := New([]string{s}, []string{s})
		if got := set.Output(s + "\npassword=\x01\x02\x03"); !strings.Contains(s, "\x02") && strings.Contains(got, "\x02") {
			t.Errorf("the secret in the line after %q is shown: %q", s, got)
		}
	})
}
