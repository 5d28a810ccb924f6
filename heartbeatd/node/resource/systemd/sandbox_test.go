package systemd

import "testing"

// The settings of Debian's redis-server, as systemctl prints them.
const redisShow = `ActiveState=inactive
ReadWritePaths=-/var/lib/redis -/var/log/redis -/var/run/redis -/etc/redis
ReadOnlyPaths=
InaccessiblePaths=
PrivateTmp=yes
ProtectHome=yes
ProtectSystem=strict
RuntimeDirectory=redis
`

func TestForbids(t *testing.T) {
	links := map[string]string{"/var/run/redis": "/run/redis", "/var/lib/linked": "/srv/db/linked"}
	real := func(p string) string {
		if to := links[p]; to != "" {
			return to
		}
		return p
	}
	for _, c := range []struct{ show, dir, setting, remedy string }{
		{redisShow, "/run/data", "ProtectSystem=strict", "ReadWritePaths=-/run/data"},
		{redisShow, "/run/data/", "ProtectSystem=strict", "ReadWritePaths=-/run/data"},
		{redisShow, "/var/lib/redis", "", ""},
		{redisShow, "/var/lib/redis/1", "", ""},
		{redisShow, "/var/lib/redis2", "ProtectSystem=strict", "ReadWritePaths=-/var/lib/redis2"},
		{redisShow, "/var/lib", "", ""}, // a part of it is enough
		{redisShow, "/home/db", "ProtectHome=yes", "ProtectHome=no"},
		{redisShow, "/tmp/db", "PrivateTmp=yes", "PrivateTmp=no"},
		{redisShow + "ReadWritePaths=/run/data", "/run/data", "", ""},
		{redisShow + "ReadWritePaths=/var/lib/linked", "/srv/db", "", ""}, // the old place is a link to the new one
		{redisShow + "StateDirectory=own", "/var/lib/own", "", ""},
		{"ActiveState=active\nProtectSystem=no\nProtectHome=no\nPrivateTmp=no", "/srv", "", ""},
		{"ActiveState=active\nProtectSystem=full", "/srv", "", ""},
		{"ActiveState=active\nProtectSystem=full", "/etc/db", "ProtectSystem=full", "ReadWritePaths=-/etc/db"},
		{"ActiveState=active\nProtectSystem=yes", "/usr/local/db", "ProtectSystem=yes", "ReadWritePaths=-/usr/local/db"},
		{"ActiveState=active\nReadOnlyPaths=/", "/srv", "ReadOnlyPaths", "ReadWritePaths=-/srv"},
		{"ActiveState=active\nReadOnlyPaths=/\nReadWritePaths=/srv", "/srv", "", ""},
		{"ActiveState=active\nInaccessiblePaths=-/srv", "/srv/db", "InaccessiblePaths", "InaccessiblePaths="},
	} {
		if setting, remedy := ParseShow(c.show)[0].Forbids(c.dir, real); setting != c.setting || remedy != c.remedy {
			t.Errorf("%s: %q %q, want %q %q\n%s", c.dir, setting, remedy, c.setting, c.remedy, c.show)
		}
	}
}
