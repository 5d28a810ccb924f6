package audit

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestFilesOfAnApplication(t *testing.T) {
	const apache, nginx, pem = "/etc/apache2/apache2.conf", "/etc/nginx/nginx.conf", "-----BEGIN CERTIFICATE-----"
	for _, c := range []struct {
		word         string
		files        tree
		data, config string
	}{
		{"apache2", tree{apache: "Alias /wiki \"/var/lib/wiki/\"\nServerAlias /srv\nAlias /icons/ /usr/share/icons/\nAlias /robots.txt /srv/robots.txt\nAlias /gone /gone",
			"/var/lib/wiki/settings": "-> /etc/wiki/settings", "/var/lib/wiki/hosts": "-> /etc/hosts", "/etc/wiki/settings": "", "/etc/hosts": "", "/srv/robots.txt": "", "/usr/share/icons/": ""},
			"/var/lib/wiki", "/etc/apache2 /etc/wiki"},
		{"apache2", tree{apache: "AliasMatch ^/a/(.*)$ \\\n /srv/a/$1\n<Location /b>\nalias /srv/b\n</Location>", "/srv/a/": "", "/srv/b/": ""}, "/srv/a /srv/b", "/etc/apache2"},
		{"nginx", tree{nginx: "root /usr/share/app; location /m/ { alias /srv/media/; }", "/srv/media/": "", "/usr/share/app/files": "-> /var/lib/app", "/var/lib/app/": "",
			"/usr/share/app/logs": "-> /var/log/app", "/var/log/app/": ""}, "/srv/media /var/lib/app", "/etc/nginx"},
		{"apache2", tree{apache: "SSLCertificateFile /etc/ssl/a.pem\nSSLCertificateKeyFile /etc/ssl/snakeoil.key", "/etc/ssl/a.pem": "-> 2027.pem", "/etc/ssl/2027.pem": pem, "/etc/ssl/snakeoil.key": pem},
			"", "/etc/apache2 /etc/ssl/2027.pem /etc/ssl/a.pem"},
		{"nginx", tree{nginx: "ssl_certificate /etc/letsencrypt/live/a/cert.pem;", "/etc/letsencrypt/live/a/cert.pem": "-> ../../archive/a/1.pem", "/etc/letsencrypt/archive/a/1.pem": pem,
			"/etc/letsencrypt/renewal/a.conf": "account = 12ab", "/etc/letsencrypt/accounts/ca/directory/12ab/": "",
			"/etc/letsencrypt/archive/mail/1.pem": pem, "/etc/letsencrypt/accounts/ca/directory/34cd/": ""},
			"", "/etc/nginx /etc/letsencrypt/accounts/ca/directory/12ab /etc/letsencrypt/archive/a /etc/letsencrypt/live/a /etc/letsencrypt/renewal/a.conf"},
		{"haproxy", tree{"/etc/haproxy/haproxy.cfg": "ca-base /etc/ssl\nbind :443 ssl crt /etc/ssl/a.pem\n# crt /etc/ssl/b.pem", "/etc/ssl/a.pem": pem, "/etc/ssl/b.pem": pem}, "", "/etc/haproxy /etc/ssl/a.pem"},
		{"haproxy", tree{"/etc/haproxy/haproxy.cfg": "bind :443 ssl crt /etc/ssl/a.pem# crt /etc/ssl/b.pem", "/etc/ssl/a.pem": pem, "/etc/ssl/b.pem": pem}, "", "/etc/haproxy /etc/ssl/a.pem"},
		{"haproxy", tree{"/etc/haproxy/haproxy.cfg": "bind :443 ssl crt /etc/ssl/sites/ crt-list /etc/ssl/list", "/etc/ssl/sites/a.pem": pem, "/etc/ssl/list": "/etc/ssl/b.pem [alpn h2] b", "/etc/ssl/b.pem": pem},
			"", "/etc/haproxy /etc/ssl/b.pem /etc/ssl/list /etc/ssl/sites"},
		{"php8.2-fpm", tree{"/etc/php/": ""}, "", "/etc/php"},
		{"valkey-server", tree{"/etc/valkey/valkey.conf": "dir /data"}, "/data", "/etc/valkey"},
	} {
		h := Host{Root: t.TempDir()}
		c.files.write(t, h.Root)
		if l := h.Layout(c.word); strings.Join(l.Data, " ") != c.data || strings.Join(l.Config, " ") != c.config || l.Gaps.Data || l.Gaps.Config {
			t.Errorf("got %+v, want the data %q and the configuration %q", l, c.data, c.config)
		}
	}
}

func TestPreparationOfForks(t *testing.T) {
	h, _ := scenario{haresources: onMirror, files: tree{"/etc/my.cnf": "[mysqld]", "/etc/valkey/valkey.conf": "dir /data"},
		units: map[string]Unit{"mysqld.service": {}, "mariadb.service": {}}}.host(t)
	for word, want := range map[string]string{"mysqld": "", "mariadb": "make MariaDB ignore the directory lost+found", "valkey": "make Valkey write each change to an append-only file"} {
		if got := h.Layout(word).PrepareText; got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}

func TestCronJobsThatUseTheMirror(t *testing.T) {
	const table, always = "/etc/cron.d/wiki", "* * * * * www-data "
	named := []string{"INFO uses /srv/wiki"}
	run(t, []scenario{
		{"argument", onMirror, tree{table: always + "php /srv/wiki/job.php"}, nil, nil, named},
		{"variable", onMirror, tree{"/var/spool/cron/crontabs/www": "D = /srv\n@daily job >$D/wiki"}, nil, nil, named},
		{"script", onMirror, tree{table: always + "/opt/job", "/opt/job": "#!/bin/sh\ncd '/srv/wiki'"}, nil, nil, named},
		{"quoted script", onMirror, tree{table: always + `"/opt/a b#c"`, "/opt/a b#c": "#!/bin/sh\ncd /srv/wiki"}, nil, nil, named},
		{"escaped space", onMirror, tree{table: always + `/opt/a\ b`, "/opt/a b": "#!/bin/sh\ncd /srv/wiki"}, nil, nil, named},
		{"relative script", onMirror, tree{table: always + "cd /opt; php job.php", "/opt/job.php": "'/srv/wiki'"}, nil, nil, named},
		{"daily", onMirror, tree{"/etc/cron.daily/job": "#!/bin/sh\n# hb active wiki\nrm /srv/wiki/x"}, nil, nil, named},
		{"other paths", onMirror, tree{table: "#" + always + "/srv/job\n" + always + "curl http://host/srv/x >/srv2/log"}, nil, nil, nil},
		{"own test", onMirror, tree{table: always + "mountpoint -q /srv && /srv/job"}, nil, nil, nil},
		{"not compared", onMirror, tree{table: always + "hb active wiki -- /srv/job"}, nil, nil, []string{"WARN same " + table}},
		{"bare test", onMirror, tree{"/var/spool/cron/crontabs/www": "@daily hb active wiki && /srv/job"}, nil, nil, []string{"WARN only tests"}},
	})
}

func TestNamedPipeOfACronJobIsLeftAlone(t *testing.T) {
	h, c := scenario{haresources: onMirror, files: tree{"/etc/cron.d/report": "* * * * * root report >/var/lib/commands", "/var/lib/": ""}}.host(t)
	if err := syscall.Mkfifo(h.Root+"/var/lib/commands", 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := syscall.Open(h.Root+"/var/lib/commands", syscall.O_RDWR|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Close(pipe) }()
	_, _ = syscall.Write(pipe, []byte("line"))
	h.Check(c)
	if n, err := syscall.Read(pipe, make([]byte, 8)); n != len("line") {
		t.Errorf("the reader of the pipe gets %d bytes: %v", n, err)
	}
}

func TestWorkForACronTableIsBounded(t *testing.T) {
	const table, job = "/var/spool/cron/crontabs/user", "@daily job "
	for name, files := range map[string]tree{
		"variable":  {table: "V=" + strings.Repeat("x", 10_000) + "\n" + job + strings.Repeat("$V", 1000)},
		"long path": {table: job + strings.Repeat("/a", 20_000)},
		"many jobs": {table: strings.Repeat(job+strings.Repeat("/a", 500)+"\n", 500)},
		"scripts":   {table: strings.Repeat(job+"/opt/job\n", 1000), "/opt/job": "#!" + strings.Repeat("x\n", 1<<19)},
		"links":     {table: strings.Repeat(job+"/opt/loop\n", 1000), "/opt/loop": "-> " + strings.Repeat("./", 1000) + "loop"},
	} {
		files["/etc/cron.d/wiki"] = job + "/srv/wiki"
		h, c := scenario{haresources: onMirror, files: files}.host(t)
		a := h.newAudit(c)
		a.checkCron()
		expect(t, a.found, "INFO uses /srv/wiki", "INFO are not examined from line")
		if work := a.work.Load(); work > 2*maxTableWork {
			t.Errorf("%s: %d steps", name, work)
		}
	}
}

// Each line that a finding advises must be valid, and name the path that was meant.
func TestAdvisedLinesAreValid(t *testing.T) {
	advised := regexp.MustCompile(`add "((?:same|proofs_exclude) .*)" to haext.cf`)
	for _, name := range []string{"plain", "my files", "a,b", "o'brien"} {
		dir, cert := "/var/www/"+name, "/etc/ssl/"+name+".pem"
		h, c := scenario{haresources: onMirror + "apache2", mounted: active, files: tree{
			"/etc/apache2/apache2.conf": `Alias /files "` + dir + `"` + "\n" + `SSLCertificateFile "` + cert + `"`,
			dir + "/":                   "", "/etc/cron.d/" + name: "@daily root hb active wiki && job",
			cert: testkit.Certificate(t, "wiki", time.Unix(1e9, 0), time.Unix(1.1e9, 0)),
		}}.host(t)
		c.Ext = config.DefaultExt()
		var lines string
		for _, f := range h.Check(c) {
			if m := advised.FindStringSubmatch(f.Remedy); m != nil {
				lines += m[1] + "\n"
			}
		}
		ext, found := config.ParseExt(config.ExtName, []byte(lines))
		var same []string
		for _, w := range ext.Same {
			same = append(same, w.Text)
		}
		if found.Refused() || !slices.Contains(same, dir) || !slices.Contains(same, cert) || !slices.Contains(same, "/etc/cron.d/"+name) || !slices.Contains(ext.ProofsExclude, cert) {
			t.Errorf("%q: the advice is\n%s%v", name, lines, found)
		}
	}
}

func FuzzPathsIn(f *testing.F) {
	f.Add("ssl_cert = </etc/a.pem")
	f.Fuzz(func(t *testing.T, line string) {
		for _, name := range pathsIn(line) {
			if !path.IsAbs(name) || strings.ContainsAny(name, " \n*") {
				t.Errorf("%q is not a plain path", name)
			}
		}
	})
}
