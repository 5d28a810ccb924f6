package audit

import (
	"strings"
	"testing"
)

func TestFilesThatAStartNeeds(t *testing.T) {
	host := Host{Root: t.TempDir()}
	tree{
		"/usr/lib/postgresql/15/bin/postgres": "",
		pgConf:                                "ssl = on\nssl_key_file = '/etc/ssl/key'\nssl_cert_file = 'server.crt'\n",
		"/etc/postgresql/15/plain/postgresql.conf": "ssl_key_file = '/unused'\nunix_socket_directories = '/a, \"/b\", @c'\n",
		"/etc/redis/redis.conf":                    "logfile /var/log/redis/log\ntls-key-file /unused\n",
		"/etc/redis/redis-tls.conf":                "logfile \"\"\ntls-port 6379\ntls-key-file /key\n",
		"/etc/mysql/my.cnf":                        "[client]\nssl-ca = /unused\n[mysqld]\nssl-key = /key\n",
		"/etc/nginx/nginx.conf":                    "error_log /var/log/nginx/error.log warn; access_log off; include site;\n",
		"/etc/nginx/site":                          "server { ssl_certificate \"/my #1; cert\"; ssl_certificate_key /key#1;}# it's ssl_dhparam '/unused';\n",
		"/etc/apache2/apache2.conf":                "ErrorLog ${APACHE_LOG_DIR}/error.log\nIncludeOptional sites-enabled/*.conf\n",
		"/etc/apache2/sites-enabled/a.conf":        "<VirtualHost *:443>\n sslcertificatefile /cert\n CustomLog /logs/a combined\n ErrorLog \"|/bin/logger\"\n</VirtualHost>\n",
		"/etc/apache2/sites-enabled/b.conf":        "<IfFile /unused>\nSSLCertificateFile /unused\n</IfFile>\n",
		"/etc/apache2/sites-enabled/c.conf":        "<IfModule mod_off.c>\nSSLCertificateFile /unused\n</IfModule>\n<IfModule ssl_module>\nSSLCertificateKeyFile /key\n</IfModule>\n",
		"/etc/apache2/sites-enabled/d.conf":        "SSLCertificateFile /etc/pki/tls/certs/localhost.crt\n",
		"/etc/apache2/mods-enabled/ssl.load":       "",
		"/etc/apache2/mods-available/off.load":     "",
	}.write(t, host.Root)
	for word, want := range map[string]string{
		"postgresql": "file /etc/ssl/key directory /a directory /b", "postgresql@15-plain": "directory /a directory /b", "redis-server": "directory /var/log/redis",
		"redis-server@tls": "file /key", "mariadb": "file /key", "nginx": "file /key#1 file /my #1; cert directory /var/log/nginx", "notes": "",
		"apache2": "file /cert file /key directory /logs",
	} {
		var got []string
		for _, need := range host.StartFiles(word) {
			got = append(got, string(need.Kind), need.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s needs %q, want %q", word, got, want)
		}
	}
}
