package audit

import (
	"path"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// These are shortened outputs of the programs of Debian 12 and 13.
const (
	doveconf23 = "mail_location = mbox:~/mail:INBOX=/var/mail/%u\nuserdb {\n  driver = passwd\n}\n"
	doveconf24 = "mail_home = /home/%{user | username}\nmail_inbox_path = /var/mail/%{user}\nmail_path = %{home}/mail\nuserdb passwd {\n}\n"
	testparm   = "[global]\n\tprivate dir = /var/lib/samba/private\n\tstate directory = /var/lib/samba\n\tread only = Yes\n\n[homes]\n\n" +
		"[printers]\n\tpath = /var/spool/samba\n\tprintable = Yes\n\n[team]\n\tpath = /data/team/%U\n\tread only = No\n"
	imapdConf = "configdirectory: /var/lib/cyrus\nproc_path: /run/cyrus/proc\npartition-default: /var/spool/cyrus/mail\n#partition-old: /old\nsievedir: /var/spool/sieve\n"
)

func TestLayout(t *testing.T) {
	for _, c := range []struct {
		name, word   string
		files        tree
		unit         Unit
		printed      string
		data, config string
	}{
		{"binary log", "mysql", tree{"/etc/mysql/my.cnf": ""}, nil, "mariadbd would have been started with:\n--user=mysql --log-bin=/var/log/mysql/bin \n", "/var/lib/mysql /var/log/mysql", "/etc/mysql"},
		{"system directory", "mysql", tree{"/etc/mysql/my.cnf": "[mysqld]\nlog_bin=/var/log/bin"}, nil, "", "/var/lib/mysql", "/etc/mysql"},
		{"MariaDB on RHEL", "mariadb", tree{"/etc/my.cnf": "[mysqld]\nfile_key_management_filename=/etc/keys", "/etc/keys": "", "/etc/my.cnf.d/": ""}, nil, "", "/var/lib/mysql", "/etc/keys /etc/my.cnf /etc/my.cnf.d"},
		{"Redis", "redis-server", tree{"/etc/redis/redis.conf": "dir /data"}, nil, "", "/data", "/etc/redis"},
		{"Cyrus", "cyrus-imapd", tree{"/etc/imapd.conf": imapdConf + "@include: /etc/more", "/etc/more": "metapartition-default: /fast"}, nil, "",
			"/var/lib/cyrus /fast /var/spool/cyrus /var/spool/sieve", "/etc/imapd.conf /etc/cyrus.conf /etc/more"},
		{"EnvironmentFile", "cyrus-imapd", tree{"/etc/own": "configdirectory: /mail", "/etc/default/cyrus-imapd": "CONF=\"/etc/own\"\n#CONF=/old\n"},
			Unit{"ExecStart": "argv[]=/m -C $CONF ; x", "Environment": "CONF=/etc/imapd.conf", "EnvironmentFiles": "/etc/default/cyrus-imapd (ignore_errors=no)"}, "", "/mail", "/etc/default/cyrus-imapd /etc/own"},
		{"Dovecot 2.3", "dovecot", tree{"/etc/dovecot/": ""}, nil, doveconf23, "/var/mail /home", "/etc/dovecot"},
		{"Dovecot 2.4", "dovecot", tree{"/etc/dovecot/": ""}, nil, doveconf24, "/var/mail /home", "/etc/dovecot"},
		{"virtual users", "dovecot", tree{"/etc/dovecot/": ""}, nil, "mail_location = maildir:~/Maildir\nuserdb {\n  args = uid=vmail home=/var/vmail/%d/%n\n}\n", "/var/vmail", "/etc/dovecot"},
		{"ssh keys", "dovecot", tree{"/etc/dovecot/": "", "/etc/passwd": "a:x:1000:1000::/home/a:/bin/sh\n", "/home/a/.ssh/authorized_keys": ""}, nil, doveconf23, "/var/mail", "/etc/dovecot"},
		{"Samba", "smbd", tree{"/etc/samba/": ""}, nil, testparm, "/var/lib/samba /data/team", "/etc/samba"},
		{"nginx", "nginx", tree{"/etc/nginx/nginx.conf": "http { include sites/*; }", "/etc/nginx/sites/a": "server { root /data/$host; }\n# root /old;"}, nil, "", "/data", "/etc/nginx"},
		{"Apache on RHEL", "httpd", tree{"/etc/httpd/conf/httpd.conf": "IncludeOptional conf.d/*.conf", "/etc/httpd/conf.d/a.conf": `DocumentRoot "/var/www/html"`}, nil, "", "/var/www", "/etc/httpd/conf /etc/httpd/conf.d"},
		{"PostgreSQL on RHEL", "postgresql", nil, Unit{"Environment": "PGDATA=/var/lib/pgsql/data"}, "", "/var/lib/pgsql", ""},
		{"PGDG", "postgresql-16", nil, Unit{"Environment": "PGDATA=/data/16"}, "", "/data/16", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := scenario{haresources: onMirror, files: c.files}
			if c.unit != nil {
				s.units = map[string]Unit{c.word + ".service": c.unit}
			}
			h, _ := s.host(t)
			h.Ask = func(string, ...string) (string, error) { return c.printed, nil }
			l := h.Layout(c.word)
			if strings.Join(l.Data, " ") != c.data || strings.Join(l.Config, " ") != c.config || l.Unknown != "" || !strings.HasSuffix(l.Monitor, "hb_service check "+c.word) {
				t.Errorf("got %+v, want the data %q and the configuration %q", l, c.data, c.config)
			}
		})
	}
}

func TestLayoutNamesWhatIsUnknown(t *testing.T) {
	h, _ := scenario{haresources: onMirror, files: tree{"/etc/dovecot/": ""}, units: map[string]Unit{"nginx.service": {}}}.host(t)
	for word, gaps := range map[string]services.Gaps{
		"app": {Data: true, Config: true, Check: true}, "haproxy": {Check: true}, "dovecot": {Data: true}, "nginx": {Config: true}, "nmbd": {},
	} {
		if got := h.Layout(word).Unknown; got != gaps.Explain(word) {
			t.Errorf("%s: got %q, want %+v", word, got, gaps)
		}
	}
}

func TestMariaDBRecovery(t *testing.T) {
	const line, file, base = onMirror + "mariadb", "/etc/mysql/my.cnf", "[mysqld]\ndatadir=/srv\n"
	run(t, []scenario{
		{"binary log", line, tree{file: base + "log-bin=/log/bin\nsync_binlog=1"}, active, nil, []string{"FAIL /log (log_bin in"}},
		{"disabled again", line, tree{file: base + "log-bin=/log/bin\nskip-log-bin"}, active, nil, nil},
		{"relative relay log", line, tree{file: base + "relay_log=../log/relay"}, active, nil, []string{"FAIL /log (relay_log in"}},
		{"second data file", line, tree{file: base + "innodb_data_file_path=ibdata1:12M;/big/ibdata2:1G"}, active, nil, []string{"FAIL /big"}},
		{"tables elsewhere", line, tree{file: base, "/srv/a": "-> /opt/a", "/srv/b/t.isl": "/fast/b/t.ibd"}, active, nil, []string{"FAIL /opt/a", "FAIL /fast/b"}},
		{"no flush", line, tree{file: base + "log_bin\ninnodb_flush_log_at_trx_commit=2"}, active, nil, []string{"WARN trx_commit", "WARN sync_binlog"}},
		{"lost+found", line, tree{file: base, "/srv/lost+found/": ""}, active, nil, []string{"WARN mariadb-dump"}},
		{"lost+found is ignored", line, tree{file: base + "ignore-db-dir=lost+found\nignore-db-dir=x", "/srv/lost+found/": ""}, active, nil, nil},
	})
}

func TestMailAndSharesOutsideTheMirror(t *testing.T) {
	for word, c := range map[string]struct{ printed, want string }{
		"dovecot": {strings.ReplaceAll(doveconf23, "/var/mail", "/srv"), "FAIL /home (the home directories"},
		"smbd":    {strings.ReplaceAll(testparm, "/var/lib", "/srv"), "FAIL /data/team (the share team)"},
	} {
		h, conf := scenario{haresources: onMirror + word, mounted: active}.host(t)
		h.Ask = func(string, ...string) (string, error) { return c.printed, nil }
		expect(t, h.Check(conf), c.want)
	}
}

func TestSafeguards(t *testing.T) {
	const complete = "same /etc/mysql\nmonitor mysql /bin/check\n"
	for _, c := range []struct {
		word, haext, guard string
		want               []string
	}{
		{"mysql", complete, "/srv", nil},
		{"mysql", complete, "/other", []string{"WARN mariadb.service has no mount guard"}},
		{"mysql", "monitor all\n", "/srv", []string{"WARN hb_service check mysql", "WARN same /etc/mysql"}},
		{"mysql", "", "/srv", []string{"INFO no health check", "INFO same /etc/mysql"}},
		{"app", "monitor all\n", "", []string{"INFO all data of app", "WARN no health check is known", "INFO the files of app are unknown"}},
		{"notes", "same /etc/notes\nmonitor notes /bin/check\n", "/srv", []string{"INFO all data of notes"}},
		{"notes", "same /etc/notes\nmonitor notes /bin/check\n", "/other", []string{"INFO all data of notes", "WARN notes.service has no mount guard"}},
	} {
		h, _ := scenario{haresources: onMirror, mounted: active, units: map[string]Unit{"mariadb.service": {"DropInPaths": "/etc/guard"}, "notes.service": {"DropInPaths": "/etc/guard"}},
			files: tree{"/etc/mysql/my.cnf": "[mysqld]\ndatadir=/srv", "/etc/guard": "[Unit]\nConditionPathIsMountPoint=" + c.guard}}.host(t)
		var files config.Files
		files.HA.Data, files.Haresources.Data, files.Ext.Data = []byte("bcast eth0\nnode serv-a serv-b\n"), []byte(onMirror+c.word+"\n"), []byte(c.haext)
		conf, _ := config.Load(files, config.Env{Hostname: "serv-a"})
		expect(t, h.Check(conf), c.want...)
	}
}

func FuzzPrintedSettings(f *testing.F) {
	for _, text := range []string{doveconf23, doveconf24, testparm} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, l := range parseDovecot(text).list {
			if !path.IsAbs(l.dir) || strings.Contains(l.dir, "%") {
				t.Errorf("%q is not a directory", l.dir)
			}
		}
		if parseSamba(text)["global"] == nil {
			t.Error("the global section is missing")
		}
	})
}

func TestLayoutHasTheUnitsThatStartAService(t *testing.T) {
	h, _ := scenario{haresources: onMirror, units: map[string]Unit{
		"notes.service": {"TriggeredBy": "notes.socket notes.timer notes.path"},
		"notes.socket":  {"ActiveState": "active"}, "notes.timer": {"UnitFileState": "enabled"}, "notes.path": {"ActiveState": "inactive"},
	}}.host(t)
	if got := strings.Join(h.Layout("notes").With, " "); got != "notes.socket notes.timer" || h.Layout("notes.socket").Unknown != "" {
		t.Errorf("got %q, and the warning %q", got, h.Layout("notes.socket").Unknown)
	}
}
