package redact

import (
	"strings"
	"testing"
)

func FuzzSetting(f *testing.F) {
	for _, line := range []string{"requirepass hunter2", "rootpw\thunter2", "  password: hunter2", `define('DB_PASSWORD', 'hunter2');`, `$c['secret'] => "a hunter2";`,
		"ldap ldapbindpasswd=hunter2", "url postgres://shop:hunter2@db/shop", "hook https://chat.example.org/hunter2aB3dE6gH9jK2mN5p", "# token hunter2",
		"ssl_passphrase_command = 'echo hunter2'", "DSN=u:hunter2@tcp(h)/db"} {
		if got := Setting(line); strings.Contains(got, "hunter2") {
			f.Errorf("%q is shown as %q", line, got)
		}
		f.Add(line)
	}
	for _, line := range []string{"listen 192.0.2.20:80;", "proxy_pass http://127.0.0.1:8080;", "ssl_certificate_key /etc/ssl/web.key;", "PasswordAuthentication no"} {
		if got := Setting(line); got != line {
			f.Errorf("%q is shown as %q", line, got)
		}
	}
	f.Fuzz(func(t *testing.T, line string) {
		if got := Setting(line); got != line && !strings.Contains(got, Mark) {
			t.Errorf("%q is changed to %q without a mark", line, got)
		}
	})
}
