package audit

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/node/writes"
)

// daemon is a unit without a row in the table. All its files belong to its account, except those of root.
type daemon struct {
	name      string
	unit      Unit
	pkg       string // These are its name and its files.
	files     tree
	running   Running
	greetings map[string]string
}

func (d daemon) host(t *testing.T) *Host {
	t.Helper()
	unit := Unit{"FragmentPath": "/usr/lib/systemd/system/" + d.name + ".service"}
	for property, value := range d.unit {
		unit[property] = value
	}
	h, _ := scenario{haresources: onMirror, files: d.files, units: map[string]Unit{d.name + ".service": unit}}.host(t)
	uid := max(os.Getuid(), 1)
	tree{"/etc/passwd": fmt.Sprintf("root:x:0:0::/root:/bin/sh\nown:x:%d:4242::/nonexistent:/bin/false\n", uid), "/etc/hosts": "192.0.2.11 serv-a\n"}.write(t, h.Root)
	for name := range d.files {
		if strings.HasSuffix(name, "/") && !strings.Contains(name, "other") {
			if err := os.Chown(h.Root+name, uid, -1); err != nil {
				t.Fatal(err)
			}
		}
	}
	if words := strings.Fields(d.pkg); len(words) > 0 {
		h.Package = func(string) Package { return Package{words[:1], words[1:]} }
	}
	d.running.UIDs = []string{"0", fmt.Sprint(uid)}
	h.Inspect = func(writes.Service) Running { return d.running }
	h.Greet = func(at netip.AddrPort) string { return d.greetings[at.String()] }
	h.Identity = func() []string { return []string{"serv-a", "192.0.2.11"} }
	return h
}

func listens(addresses ...string) (r Running) {
	for _, a := range addresses {
		r.Listeners = append(r.Listeners, sockets.Listener{At: netip.MustParseAddrPort(a)})
	}
	return r
}

// These are shortened from the packages of Debian 13.
var (
	postfix = daemon{name: "postfix",
		pkg: "postfix /etc /etc/network /etc/network/if-up.d /etc/network/if-up.d/postfix /etc/postfix /etc/postfix/postfix-files /etc/rsyslog.d /etc/rsyslog.d/postfix.conf " +
			"/usr/sbin/sendmail /var/lib /var/lib/postfix /var/spool/postfix",
		files: tree{"/etc/postfix/postfix-files": "", "/etc/network/if-up.d/postfix": "", "/etc/rsyslog.d/postfix.conf": "", "/etc/aliases": "", "/etc/aliases.db": "\x00",
			"/etc/mailname": "serv-a\n", "/etc/ssl/certs/ssl-cert-snakeoil.pem": "", "/etc/old": "", "/var/lib/postfix/": "", "/var/spool/postfix/": "", "/var/mail/": "",
			"/etc/postfix/main.cf": "alias_maps = hash:/etc/aliases\nmyorigin = /etc/mailname\nsmtpd_tls_cert_file=/etc/ssl/certs/ssl-cert-snakeoil.pem\n#x = /etc/old serv-a\n"},
		running: listens("[::]:25", "0.0.0.0:25", "0.0.0.0:24", "0.0.0.0:40000"), greetings: map[string]string{"127.0.0.1:25": "220 mail ESMTP", "[::1]:25": "220 mail ESMTP"}}
	slapd = daemon{name: "slapd", unit: Unit{"EnvironmentFiles": "/etc/default/slapd (ignore_errors=no)", "ExecStart": "argv[]=sh -c exec slapd ; x"},
		pkg:   "slapd /etc/default /etc/default/slapd /etc/ldap /etc/ldap/schema /etc/ldap/schema/core.ldif",
		files: tree{"/etc/default/slapd": "", "/etc/default/ssh": "", "/etc/ldap/schema/core.ldif": "", "/etc/ldap/slapd.d/db.ldif": "olcDbDirectory: /var/lib/ldap\n", "/var/lib/ldap/": ""}}
)

func TestDiscovery(t *testing.T) {
	for _, c := range []struct {
		daemon
		data, config, check string
	}{
		{postfix, "/var/spool/postfix /var/lib/postfix /var/mail", "/etc/aliases /etc/aliases.db /etc/postfix", "tcp:127.0.0.1:25 expect=220"},
		{slapd, "/var/lib/ldap", "/etc/default/slapd /etc/ldap", ""},
		{daemon{name: "named", pkg: "bind9 /etc/bind /etc/bind/named.conf /etc/ufw/applications.d/bind9 /var/cache/bind", running: Running{Dirs: []string{"/var/cache/bind"}},
			files: tree{"/etc/bind/named.conf": "", "/etc/ufw/applications.d/bind9": "", "/var/cache/bind/": ""}}, "/var/cache/bind", "/etc/bind", ""},
		{daemon{name: "radicale", pkg: "radicale /etc/apache2 /etc/apache2/conf-available/radicale.conf /etc/radicale /var/lib/radicale",
			files: tree{"/etc/apache2/conf-available/radicale.conf": "", "/var/lib/radicale/": "", "/var/cache/radicale/": "", "/etc/users": "",
				"/etc/radicale/config": "htpasswd = /etc/users\ncache = /var/cache/radicale\nhosts = /etc/hosts\nlog = /var/log/radicale\n"}}, "/var/lib/radicale", "/etc/radicale /etc/users", ""},
		{daemon{name: "vsftpd", pkg: "vsftpd /etc/pam.d /etc/pam.d/vsftpd /etc/vsftpd.conf", running: listens("192.0.2.11:990", "[::]:21"), greetings: map[string]string{"[::1]:21": "220 (vsFTPd)"},
			files: tree{"/etc/pam.d/vsftpd": "envfile=/etc/default/locale\n", "/etc/default/locale": "", "/etc/vsftpd.conf": "anon_root=/srv/ftp\nrsa_cert_file=/opt/site.pem\n",
				"/srv/ftp/": "", "/opt/site.pem": "-----BEGIN CERTIFICATE-----"}}, "/srv/ftp", "/etc/pam.d/vsftpd /etc/vsftpd.conf /opt/site.pem", "tcp:[::1]:21 expect=220"},
		{daemon{name: "sftp", unit: Unit{"ExecStart": "argv[]=/usr/sbin/sshd -D -f /etc/ssh/sftp_config ; x"}, running: listens("0.0.0.0:2222"), greetings: map[string]string{"127.0.0.1:2222": "SSH-2.0-OpenSSH_10.0"},
			files: tree{"/etc/ssh/sftp_config": "HostKey /etc/ssh/ssh_host_rsa_key\nHostKey /etc/ssh/sftp_key\n", "/etc/ssh/ssh_host_rsa_key": "", "/etc/ssh/sftp_key": ""}},
			"", "/etc/ssh/sftp_config /etc/ssh/sftp_key", "tcp:127.0.0.1:2222 expect=SSH-2.0"},
		{daemon{name: "notes", unit: Unit{"ExecStart": "argv[]=/usr/bin/python3 /usr/local/bin/notes.py ; x", "StateDirectory": "notes"},
			files: tree{"/usr/bin/python3": "", "/etc/python3/a": "", "/usr/local/bin/notes.py": ""}}, "/var/lib/notes", "/usr/local/bin/notes.py", ""},
	} {
		l := c.host(t).Layout(c.name)
		check := strings.TrimPrefix(l.Monitor, "interval=1m timeout=10s kill=10s ")
		if strings.Join(l.Data, " ") != c.data || strings.Join(l.Config, " ") != c.config || check != c.check || len(l.Personal) > 0 || l.Gaps.Config || l.Refusal != "" {
			t.Errorf("%s: got %+v, want the data %q, the files %q and the check %q", c.name, l, c.data, c.config, c.check)
		}
	}
}

func TestDiscoveryNamesTheFilesOfThisNode(t *testing.T) {
	for line, want := range map[string]string{
		"myhostname = serv-a": "serv-a", "url = https://SERV-A.example.org/": "serv-a", "listen 192.0.2.11:25": "192.0.2.11",
		"peer = serv-ab 192.0.2.110 old-serv-a /var/serv-a": "", "# serv-a": "",
	} {
		l := daemon{name: "app", files: tree{"/etc/app.conf": line}}.host(t).Layout("app")
		if got := fmt.Sprint(l.Personal); want == "" && got != "[]" || want != "" && got != "[{/etc/app.conf "+want+"}]" {
			t.Errorf("%q: got %s, want %q", line, got, want)
		}
	}
}

func TestUnitsOfTheNodeAreRefused(t *testing.T) {
	for _, d := range []daemon{
		{name: "ssh"}, {name: "cron"}, {name: "systemd-networkd"},
		{name: "remote", running: listens("[::]:22")}, {name: "ifupdown-ng", unit: Unit{"WantedBy": "network-online.target"}},
	} {
		if l := d.host(t).Layout(d.name); l.Refusal == "" {
			t.Errorf("%s is accepted", d.name)
		}
	}
}

func withHaext(resources, haext string) *config.Config {
	var files config.Files
	files.HA.Data, files.Haresources.Data, files.Ext.Data = []byte("bcast eth0\nnode serv-a serv-b\n"), []byte(onMirror+resources+"\n"), []byte(haext)
	conf, _ := config.Load(files, config.Env{Hostname: "serv-a"})
	return conf
}

func TestUncomparedFiles(t *testing.T) {
	app := daemon{name: "app", unit: Unit{"ExecStart": "argv[]=/opt/app/run ; x"}, files: tree{"/opt/app/run": ""}}
	for _, c := range []struct {
		daemon
		haext, want string
	}{
		{slapd, "same /etc/dovecot/site.pem", "the files of slapd are not compared: /etc/default/slapd /etc/ldap"},
		{slapd, "same for=slapd /etc/ldap\nper_node /etc/default/slapd", ""},
		{app, "same /etc/dovecot/site.pem", "the files of app are unknown"},
		{app, "same /opt/app", ""},
		{app, "same for=app", ""},
	} {
		if got := c.host(t).Uncompared(withHaext(c.name, c.haext+"\n"), 0); got != c.want {
			t.Errorf("%s with %q: got %q, want %q", c.name, c.haext, got, c.want)
		}
	}
}

func TestCheckExplainsAMonitorThatOnlyConnects(t *testing.T) {
	for check, want := range map[string]bool{"tcp:127.0.0.1:25": true, "tcp:127.0.0.1:25 expect=220": false} {
		text := fmt.Sprint(postfix.host(t).Check(withHaext("postfix", "monitor postfix "+check+"\n")))
		if strings.Contains(text, "no health check") || strings.Contains(text, "only connects") != want {
			t.Errorf("%s: got %s", check, text)
		}
	}
}
