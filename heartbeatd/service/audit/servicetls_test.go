package audit

import (
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestCertificateFiles(t *testing.T) {
	const day = 24 * time.Hour
	cert := func(name string, age, left time.Duration) string {
		return testkit.Certificate(t, name, time.Now().Add(-age), time.Now().Add(left))
	}
	with := func(file, text string) tree {
		return tree{pgConf: pgOnSrv + "ssl = on\nssl_cert_file = '" + file + "'\n", file: text}
	}
	const line, own = onMirror + "postgresql", "/etc/postgresql/server.crt"
	run(t, []scenario{
		{"expired", line, with(own, cert("db", 400*day, -day)), active, nil, []string{"WARN has expired on"}},
		{"in its last tenth", line, with(own, cert("db", 82*day, 8*day)), active, nil, []string{"WARN expires on"}},
		{"before its renewal", line, with(own, cert("db", 4*day, 2*day)), active, nil, nil},
		{"more than 14 days ahead", line, with(own, cert("db", 350*day, 15*day)), active, nil, nil},
		{"of a package", line, with("/etc/ssl/certs/ssl-cert-snakeoil.pem", cert("db", 400*day, -day)), active, nil, nil},
		{"of a server", line, with(own, cert("MariaDB Server", 400*day, -day)), active, nil, nil},
	})
}

var tlsPorts = []struct{ word, file, text, want string }{
	{"nginx", "/etc/nginx/nginx.conf", "server { listen 80; listen [::]:8443 ssl http2;\n listen 8443;\n listen 443 ssl proxy_protocol; } # listen 1 ssl;", "map[80:false 443:false 8443:true]"},
	{"apache2", "/etc/apache2/apache2.conf", "Listen 80\nListen 9443 https\n<VirtualHost *:8443>\n SSLEngine on\n</VirtualHost>\n<VirtualHost *:81>\n</VirtualHost>", "map[8443:true 9443:true]"},
	{"haproxy", "/etc/haproxy/haproxy.cfg", "frontend a\n bind :443\n bind 192.0.2.10:444 ssl crt /x\n", "map[443:false 444:true]"},
	{"haproxy", "/etc/haproxy/haproxy.cfg", "frontend a\n bind :80# ssl\n bind :443 name a\\#b ssl#1\n", "map[80:false 443:true]"},
	{"nginx", "/etc/nginx/nginx.conf", "server { listen 443 ssl proxy_protocol; } server { listen 443 ssl; }", "map[443:false]"},
	{"apache2", "/etc/apache2/apache2.conf", "Listen 8443 https\n<VirtualHost *:443>\n RemoteIPProxyProtocol On\n SSLEngine on\n</VirtualHost>", "map[443:false 8443:true]"},
	{"apache2", "/etc/apache2/apache2.conf", "RemoteIPProxyProtocol On\n<VirtualHost *:443>\n SSLEngine on\n</VirtualHost>", "map[443:false]"},
	{"redis-server", "/etc/redis/redis.conf", "port 6379\ntls-port 6380\n", "map[6380:true]"},
}

func TestTLSPorts(t *testing.T) {
	for _, c := range tlsPorts {
		h, _ := scenario{haresources: onMirror, files: tree{c.file: c.text}}.host(t)
		if got := fmt.Sprint(h.Instance(c.word).TLS().Ports); got != c.want {
			t.Errorf("%s: got %s, want %s", c.word, got, c.want)
		}
	}
}

func TestServerNames(t *testing.T) {
	for _, c := range []struct{ word, file, text, want string }{
		{"nginx", "/etc/nginx/nginx.conf", "server { server_name A.example\n .b.example *.c.example ~^d _ \"\"; proxy_ssl_server_name on; } # server_name e;",
			"[a.example b.example hb-check.c.example]"},
		{"apache2", "/etc/apache2/apache2.conf", "ServerName https://a.example:443\n serveralias b.example c.example\n", "[a.example b.example c.example]"},
	} {
		h, _ := scenario{haresources: onMirror, files: tree{c.file: c.text}}.host(t)
		if got := fmt.Sprint(h.Instance(c.word).TLS().Names); got != c.want {
			t.Errorf("%s: got %s, want %s", c.word, got, c.want)
		}
	}
}

func FuzzTLSPorts(f *testing.F) {
	for _, c := range tlsPorts {
		f.Add(c.text, c.word == "apache2")
	}
	f.Fuzz(func(t *testing.T, text string, apache bool) {
		s := TLSSettings{Ports: map[uint16]bool{}}
		if s.addPorts(text, apache); s.Ports[0] {
			t.Error("0 is no port")
		}
	})
}
