package audit

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// tree maps paths to contents. "-> TARGET" is a symbolic link, and a path that ends in a slash is a directory.
type tree map[string]string

func (files tree) write(t *testing.T, root string) {
	t.Helper()
	for name, text := range files {
		file := root + name
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if target, ok := strings.CutPrefix(text, "-> "); ok && err == nil {
			err = os.Symlink(target, file)
		} else if err == nil && !strings.HasSuffix(name, "/") {
			err = os.WriteFile(file, []byte(text), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func disk(magic uint32) string { return diskWith(metadata.Superblock{Magic: magic}) }

func diskWith(s metadata.Superblock) string {
	return string(s.Append(make([]byte, 2*metadata.SuperSize)))
}

const (
	onMirror = "serv-a drbddisk::r0 Filesystem::/dev/drbd0::/srv::ext4 "
	pgConf   = "/etc/postgresql/15/main/postgresql.conf"
	pgOnSrv  = "data_directory = '/srv/pg' # moved\ninclude_dir = 'conf.d'\n"
)

// scenario is a node and the findings that it must have: one text for each, in order.
type scenario struct {
	name, haresources string
	files             tree
	mounted           []Mount
	units             map[string]Unit // nil: the node has no systemd
	want              []string
}

func (s scenario) host(t *testing.T) (*Host, *config.Config) {
	t.Helper()
	h := &Host{Name: "serv-a", Root: t.TempDir(), ConfDir: config.HADir, InUse: true, Mounts: s.mounted}
	tree{"/dev/sdb": disk(metadata.MagicClean), "/usr/lib/postgresql/15/bin/postgres": "", "/usr/sbin/update-rc.d": ""}.write(t, h.Root)
	s.files.write(t, h.Root)
	h.Attached = func(string) bool { return false }
	h.Beneath = func(dir string) (string, func(), error) { return h.Root + "/beneath" + dir, func() {}, nil }
	h.Mirrors = func() config.Mirrors {
		return config.Mirrors{List: []config.Mirror{{Name: "r0", Here: strings.Contains(s.haresources, "drbd"), Devices: []string{"/dev/drbd0"}, Disks: []string{"/dev/sdb"},
			Volumes:  []config.MirrorVolume{{Device: "/dev/drbd0", Disk: "/dev/sdb"}},
			Metadata: []config.MetadataArea{{Device: "/dev/sdb", Index: "internal"}}}}}
	}
	if s.units != nil {
		h.Show = func(name string) Unit {
			u, ok := s.units[name]
			if !ok {
				return Unit{"LoadState": "not-found"}
			}
			if u["Id"] = name; u["LoadState"] == "" {
				u["LoadState"] = "loaded"
			}
			return u
		}
	}
	env := config.Env{ReadFile: func(name string) ([]byte, error) { return os.ReadFile(h.Root + name) }}
	resources, found := config.ParseHaresources(config.HADir+"/haresources", []byte(s.haresources+"\n"), []string{"serv-a", "serv-b"}, env)
	if found.Refused() {
		t.Fatal(found)
	}
	return h, &config.Config{Resources: resources}
}

func expect(t *testing.T, found config.Findings, want ...string) {
	t.Helper()
	ok := len(found) == len(want)
	var got []string
	for i, f := range found {
		got = append(got, f.Level.String()+" "+f.Sentence())
		if ok {
			level, text, _ := strings.Cut(want[i], " ")
			ok = level == f.Level.String() && strings.Contains(f.Sentence(), text) && !f.Refuse
		}
	}
	if !ok {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func run(t *testing.T, list []scenario) {
	for _, s := range list {
		t.Run(s.name, func(t *testing.T) {
			h, c := s.host(t)
			expect(t, h.Check(c), s.want...)
		})
	}
}

var active = []Mount{{Dir: "/srv", Source: "/dev/drbd0", Type: "ext4"}}

func TestPostgresData(t *testing.T) {
	stock := "data_directory = '/var/lib/postgresql/15/main'\n"
	second := tree{pgConf: pgOnSrv, "/etc/postgresql/15/second/postgresql.conf": "DATA_DIRECTORY '/opt/second'"}
	run(t, []scenario{
		{"on the mirror", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/srv/pg/pg_wal/": ""}, active, nil, nil},
		{"standby", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/srv/pg/pg_wal": "-> /stale"}, nil, nil, []string{"INFO run hb check on the active node"}},
		{"stock", onMirror + "postgresql", tree{pgConf: stock}, nil, nil, []string{"FAIL /var/lib/postgresql/15/main (data_directory in " + pgConf + "), which is not on the mirror"}},
		{"link to the mirror", onMirror + "postgresql", tree{pgConf: stock, "/var/lib/postgresql": "-> ../../srv/pg"}, active, nil, nil},
		{"link off the mirror", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/srv/pg": "-> /opt/pg"}, active, nil, []string{"FAIL which leads to /opt/pg"}},
		{"similar name", onMirror + "postgresql", tree{pgConf: "data_directory='/srv2/pg'"}, active, nil, []string{"FAIL /srv2/pg"}},
		{"include wins", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/etc/postgresql/15/main/conf.d/a.conf": stock}, active, nil, []string{"FAIL conf.d/a.conf"}},
		{"include loop", onMirror + "postgresql", tree{pgConf: "include 'postgresql.conf'\ninclude 'postgresql.conf'"}, active, nil, []string{"INFO included in a loop"}},
		{"link loop", onMirror + "postgresql", tree{pgConf: "data_directory='/a'", "/a": "-> a"}, active, nil, []string{"FAIL not on the mirror"}},
		{"log and tablespace", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/srv/pg/pg_wal": "-> /wal", "/srv/pg/pg_tblspc/1": "-> /fast", "/srv/pg/pg_tblspc/2": "-> /srv/space"},
			active, nil, []string{"FAIL a tablespace, which leads to /fast", "FAIL the write-ahead log, which leads to /wal"}},
		{"second cluster", onMirror + "postgresql", second, active, nil, []string{"FAIL /opt/second"}},
		{"only one instance", onMirror + "postgresql@15-main", second, active, nil, nil},
		{"manual cluster", onMirror + "postgresql", tree{pgConf: pgOnSrv, "/etc/postgresql/15/b/postgresql.conf": stock, "/etc/postgresql/15/b/start.conf": "# auto\nmanual\n"}, active, nil, nil},
		{"configuration on the mirror", onMirror + "postgresql", tree{"/etc/postgresql": "-> /srv/etc"}, nil, nil, []string{"INFO not mounted here"}},
		{"PGDATA", onMirror + "postgresql", nil, active, map[string]Unit{"postgresql.service": {"Environment": "A=b PGDATA=/var/lib/pgsql/data"}}, []string{"FAIL PGDATA"}},
		{"OCF", onMirror + "OCF::heartbeat:pgsql::db", tree{"/etc/ha.d/conf/OCF/pgsql/db": "pgdata=\"/opt/pg\"\n"}, active, nil, []string{"FAIL /opt/pg"}},
		{"listed too early", "serv-a drbddisk::r0 postgresql Filesystem::/dev/drbd0::/srv", tree{pgConf: pgOnSrv}, active, nil, []string{"FAIL listed before the file system /srv"}},
		{"another group", onMirror + "\nserv-b postgresql", tree{pgConf: pgOnSrv}, active, nil, []string{"FAIL mounted by another group, in line 1"}},
		{"bind mount", onMirror + "Filesystem::/srv/pg::/var/lib/postgresql::none::bind postgresql", tree{pgConf: stock}, active, nil, nil},
		{"bind mount of a local directory", onMirror + "Filesystem::/opt::/var/lib/postgresql::none::bind postgresql", tree{pgConf: stock}, active, nil, []string{"FAIL /opt/15/main"}},
		{"mirror is not mounted", "serv-a drbddisk::r0 postgresql", tree{pgConf: stock}, nil, nil, []string{"WARN does not mount its mirror"}},
		{"no mirror", "serv-a 192.0.2.10 postgresql", tree{pgConf: stock}, nil, nil, []string{"INFO does not take the data along"}},
		{"shared storage", onMirror + "postgresql", tree{pgConf: stock}, []Mount{{Dir: "/var/lib/postgresql", Type: "nfs4"}}, nil, nil},
	})
}

func TestDataOfOtherServices(t *testing.T) {
	const redis, myCnf, server = "/etc/redis/redis.conf", "/etc/mysql/my.cnf", "/etc/mysql/conf.d/server.cnf"
	const includes = "[client]\n!includedir /etc/mysql/conf.d/\n"
	run(t, []scenario{
		{"stock Redis", onMirror + "redis-server", tree{redis: "# dir /srv\ndir /var/lib/redis\n"}, nil, nil, []string{"FAIL /var/lib/redis"}},
		{"Redis with include", onMirror + "redis-server", tree{redis: "dir /var/lib/redis\ninclude /etc/redis/*.inc\n", "/etc/redis/a.inc": `DIR "/srv/my redis"`}, nil, nil, []string{"WARN appendonly is not"}},
		{"Redis as a cache", onMirror + "redis-server", tree{redis: "dir /var/lib/redis\nsave \"\"\nappendonly no\n"}, nil, nil, nil},
		{"Redis without dir", onMirror + "redis-server", tree{redis: "port 1\n"}, nil, nil, []string{"INFO relative path"}},
		{"Redis with another file", onMirror + "redis-server", tree{redis: "dir /srv", "/etc/r.conf": "dir /opt"}, nil,
			map[string]Unit{"redis-server.service": {"ExecStart": "{ path=/bin/r ; argv[]=/bin/r /etc/r.conf --daemonize no ; ignore_errors=no }"}}, []string{"FAIL /opt"}},
		{"stock MariaDB", onMirror + "mariadb", tree{myCnf: includes, server: "[mysqld]\n#datadir = /srv\n[client]\ndatadir=/srv\n"}, nil, nil, []string{"FAIL /var/lib/mysql (the default datadir)"}},
		{"MariaDB moved", onMirror + "mysql", tree{myCnf: includes, server: "[mariadb-10.11]\ndatadir = /srv/db # moved\n"}, nil, nil, nil},
		{"InnoDB log", onMirror + "mariadb", tree{myCnf: "[server]\ndatadir=/srv/db\ninnodb-log-group-home-dir='/log'\n"}, nil, nil, []string{"FAIL /log"}},
		{"MariaDB instance", onMirror + "mariadb@x", tree{myCnf: "[mariadbd.x]\ndatadir=/srv/x\n[mariadbd.y]\ndatadir=/y\n"}, nil,
			map[string]Unit{"mariadb@x.service": {"ExecStart": "argv[]=/m $MULTI ; x", "Environment": "MULTI=--defaults-group-suffix=.x"}}, nil},
		{"exports", onMirror + "nfs-server", tree{"/etc/exports": "/ *(rw,fsid=0)\n/srv/a *(rw)\n/iso *(ro)\n#/old *(rw)\n", "/etc/exports.d/b.exports": "/my\\040home \\\n -rw host\n"},
			nil, nil, []string{"FAIL /my home"}},
		{"StateDirectory", onMirror + "app", nil, nil, map[string]Unit{"app.service": {"StateDirectory": "app"}}, []string{"WARN /var/lib/app"}},
		{"StateDirectory linked", onMirror + "app", tree{"/var/lib/app": "-> /srv/app"}, nil, map[string]Unit{"app.service": {"StateDirectory": "app"}}, nil},
		{"containers too early", "serv-a Compose::/srv/app Filesystem::/dev/sdc::/srv", nil, nil, nil, []string{"FAIL listed before the file system"}},
		{"unknown", onMirror + "app nginx MailTo::root", nil, nil, nil, []string{"INFO cannot tell on serv-a whether all data of app"}},
		{"own script", onMirror + "redis-server", tree{redis: "dir /opt", "/etc/ha.d/resource.d/redis-server": "#!"}, nil, nil, []string{"INFO cannot tell"}},
	})
}

func TestBoot(t *testing.T) {
	enabled := func() Unit { return Unit{"UnitFileState": "enabled", "WantedBy": "multi-user.target"} }
	sysv := tree{"/etc/inittab": "", "/etc/init.d/heartbeat": "", "/etc/init.d/drbd": "", "/etc/init.d/nginx": "",
		"/etc/rc2.d/S01heartbeat": "-> ../init.d/heartbeat", "/etc/rc2.d/K01drbd": "-> ../init.d/drbd", "/etc/rc3.d/S02nginx": "-> ../init.d/nginx"}
	run(t, []scenario{
		{"as the packages install", onMirror, nil, nil, map[string]Unit{"heartbeat.service": enabled(), "drbd.service": {}, "drbdd.service": {"WantedBy": "drbd.service"}},
			[]string{"WARN systemctl enable drbd", "WARN drbdd does not start at boot on serv-a"}},
		{"drbd starts drbdd", onMirror, nil, nil, map[string]Unit{"drbd.service": enabled(), "drbdd.service": {"WantedBy": "drbd.service"}}, nil},
		{"masked", onMirror, nil, nil, map[string]Unit{"drbdd.service": {"LoadState": "masked"}}, []string{"WARN unmask drbdd"}},
		{"no mirror", "serv-a nginx", nil, nil, map[string]Unit{"heartbeat.service": {}, "drbd.service": {}}, []string{"WARN heartbeat does not start at boot"}},
		{"SysV", onMirror + "nginx", sysv, nil, nil, []string{"WARN update-rc.d drbd enable", "WARN update-rc.d nginx disable"}},
		{"member of an umbrella unit", "serv-a openvpn", nil, nil, map[string]Unit{"openvpn.service": {"ConsistsOf": "openvpn@a.service openvpn@b.service"}, "openvpn@a.service": enabled(), "openvpn@b.service": {}},
			[]string{"WARN systemctl disable openvpn@a.service"}},
		{"static socket", "serv-a app", nil, nil, map[string]Unit{"app.service": {"TriggeredBy": "app.socket"}, "app.socket": {"WantedBy": "sockets.target"}}, []string{"WARN mask app.socket"}},
		{"socket of the group", "serv-a app.socket app", nil, nil, map[string]Unit{"app.service": {"TriggeredBy": "app.socket"}, "app.socket": {"RequiredBy": "app.service"}}, nil},
		{"unit beside a script", "serv-a apache", tree{"/etc/ha.d/resource.d/apache": "#!", "/etc/systemd/system/multi-user.target.wants/apache2.service": ""}, nil,
			map[string]Unit{"apache2.service": enabled()}, []string{"WARN systemctl disable apache2.service"}},
		{"fstab", onMirror, tree{"/dev/disk/by-uuid/42": "-> ../../sdb", "/etc/fstab": "/dev/sda1 / ext4 defaults\n#/dev/drbd0 /srv ext4 defaults\n/dev/drbd0 /srv ext4 noauto\n" +
			"LABEL=x /srv/ ext4 nofail\nUUID=42 /mnt ext4 defaults\n/dev/drbd0 /b ext4 noauto,x-systemd.automount\n"}, nil, nil, []string{"FAIL line 4 of", "FAIL line 5 of", "FAIL line 6 of"}},
		{"mount unit", "serv-a Filesystem::/dev/sdc::/srv/a-b", nil, nil, map[string]Unit{`srv-a\x2db.mount`: enabled()}, []string{"FAIL mounts /srv/a-b at boot"}},
	})
}

func TestFstabMayMountAMirrorWithTwoPrimaries(t *testing.T) {
	h, c := scenario{haresources: "serv-a drbddisk::r0", files: tree{"/etc/fstab": "/dev/drbd0 /srv ocfs2 _netdev\n"}}.host(t)
	expect(t, h.Check(c), "FAIL line 1 of /etc/fstab")
	mirrors := h.Mirrors()
	mirrors.List[0].TwoPrimaries = true
	h.Mirrors = func() config.Mirrors { return mirrors }
	expect(t, h.Check(c))
}

func TestDisks(t *testing.T) {
	run(t, []scenario{
		{"no metadata", onMirror, tree{"/dev/sdb": disk(0)}, nil, nil, []string{"FAIL /dev/sdb has no DRBD metadata on serv-a"}},
		{"tiny disk", onMirror, tree{"/dev/sdb": "x"}, nil, nil, []string{"FAIL has no DRBD metadata"}},
		{"snapshots of 0.3.0", onMirror, tree{"/dev/sdb": diskWith(metadata.Superblock{Magic: metadata.MagicClean, Seal: metadata.Seal{1}})}, nil, nil, []string{"INFO util-linux 2.40"}},
		{"new snapshots", onMirror, tree{"/dev/sdb": diskWith(metadata.Superblock{Magic: metadata.MagicClean, Seal: metadata.Seal{1}, RecordTag: 1})}, nil, nil, nil},
		{"DRBD 9", onMirror, tree{"/dev/sdb": disk(metadata.MagicV09)}, nil, nil, nil},
		{"data on the standby", onMirror, tree{"/srv/15/main/PG_VERSION": "15"}, nil, nil, []string{"WARN will hide files on the local disk of serv-a, such as 15/main/PG_VERSION"}},
		{"data under the mount", onMirror, tree{"/srv/new": "x", "/beneath/srv/old": "x"}, active, nil, []string{"WARN hides files on the local disk of serv-a, such as old"}},
		{"no data", onMirror, tree{"/srv/empty/": "", "/srv/NOT_MOUNTED": "", "/srv/lost+found/1": "x"}, nil, nil, nil},
	})
	h, c := scenario{haresources: onMirror, files: tree{"/dev/sdb": disk(0)}}.host(t)
	h.InUse = false
	expect(t, h.Check(c), "WARN has no DRBD metadata")
	h.Attached = func(string) bool { return true }
	expect(t, h.Check(c))
}

func TestRetiredCopyIsReportedOnlyAfterAChange(t *testing.T) {
	h, c := scenario{haresources: onMirror, files: tree{"/srv/db/data": "x", "/srv/" + services.StaleNote: "note"}}.host(t)
	setAge := func(name string, hours time.Duration) {
		if err := os.Chtimes(h.Root+"/srv/"+name, time.Time{}, time.Now().Add(-hours*time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	setAge(services.StaleNote, 2)
	setAge("db/data", 3)
	expect(t, h.Check(c))
	setAge("db/data", 1)
	expect(t, h.Check(c), "WARN /srv/db/data was written on the local disk")
}

func TestBeneathSeesUnderAMount(t *testing.T) {
	dir := t.TempDir()
	tree{"/hidden": "x"}.write(t, dir)
	if err := unix.Mount("none", dir, "tmpfs", 0, "size=64k"); err != nil {
		t.Skipf("cannot mount: %v", err)
	}
	defer func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }()
	under, done, err := beneath(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	if file, err := findData(under, func(time.Time) bool { return true }); file != "hidden" {
		t.Errorf("found %q, %v", file, err)
	}
}

// fakeNode runs the real scripts, with its own accounts and mount table.
func fakeNode(t *testing.T, name, mounted, passwd string) Node {
	dir := t.TempDir()
	tree{"/mounts": "30 1 147:0 / " + mounted + " rw - ext4 /dev/drbd0 rw\n", "/passwd": passwd, "/group": ""}.write(t, dir)
	getent := `getent() { db=$1; shift 2; for k; do awk -F: -v k="$k" '$1 == k || $3 == k' ` + dir + "/$db; done; }\n"
	return Node{name, func(script string) (string, error) {
		out, err := exec.Command("sh", "-c", getent+strings.ReplaceAll(script, "/proc/self/mountinfo", dir+"/mounts")).Output()
		return string(out), err
	}}
}

func TestCompareOwners(t *testing.T) {
	dir, id := t.TempDir(), os.Getuid()
	line := func(name string, id int) string { return fmt.Sprintf("%s:x:%d\n", name, id) }
	for _, c := range []struct {
		name, service, mounted, active, standby string
		want                                    []string
	}{
		{"equal", "app", dir, line("app", id) + line("other", id+1), line("app", id) + line("other", id+2), nil},
		{"different", "app", dir, line("app", id), line("app", id+1), []string{"WARN the user app has UID"}},
		{"after a failover", "app", dir, line("app", id+1), line("app", id), []string{"WARN the user app has UID"}},
		{"missing", "app", dir, line("app", id), "", []string{"WARN exists only on serv-a"}},
		{"only numbers", "app", dir, "", "", nil},
		{"before the first start", "postgresql", "/other", line("postgres", id+1), line("postgres", id+2), []string{"INFO mounted on neither", "FAIL the user postgres has UID"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, conf := scenario{haresources: "serv-a Filesystem::/dev/drbd0::" + dir + " " + c.service}.host(t)
			nodes := [2]Node{fakeNode(t, "serv-a", c.mounted, c.active), fakeNode(t, "serv-b", "/other", c.standby)}
			for range 2 {
				expect(t, h.CompareOwners(conf, nodes), c.want...)
				slices.Reverse(nodes[:])
			}
		})
	}
}

func FuzzServiceConfigurations(f *testing.F) {
	for _, text := range []string{pgOnSrv, imapdConf, "a { root /b/$c; include d/; }", "[mysqld]\n!include a\ndatadir='/x", "dir \"/a b\"\nsave \"\"", "/a\\040b \\\n*(rw)\\04"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, parse := range []syntax{parsePostgres, parseRedis, parseCyrus, parseMosquitto, webSyntax("/etc", webDirective), webSyntax("/etc", webStartDirective), mysqlSyntax(".x")} {
			parse(text, func(name, value string) {
				if len(value) > len(text) {
					t.Errorf("%s has the value %q, which is longer than the file", name, value)
				}
			}, func(string) {})
		}
		writableExports(text)
		Unit{"ExecStart": text, "Environment": text}.command()
	})
}

func TestRedisPersistence(t *testing.T) {
	const conf, line, durable = "/etc/redis/redis.conf", onMirror + "redis-server", "dir /srv\nappendonly yes\nappendfsync always\n"
	const dump, manifest, lost = "/srv/dump.rdb", "/srv/appendonlydir/appendonly.aof.manifest", "FAIL would lose all its keys"
	run(t, []scenario{
		{"dump only", line, tree{conf: "dir /srv\n", dump: "x"}, active, nil, []string{"WARN do not just edit the file"}},
		{"every second", line, tree{conf: "dir /srv\nappendonly yes\n", manifest: "x"}, active, nil, []string{"WARN appendfsync is not"}},
		{"no sync in a rewrite", line, tree{conf: durable + "no-appendfsync-on-rewrite yes\n"}, active, nil, []string{"WARN no-appendfsync-on-rewrite is"}},
		{"only the file was edited", line, tree{conf: durable, dump: "x"}, active, nil, []string{lost}},
		{"another dump", line, tree{conf: durable + "dbfilename a.rdb\n", "/srv/a.rdb": "x"}, active, nil, []string{lost}},
		{"keys only in memory", line, tree{conf: durable}, active, map[string]Unit{"redis-server.service": {"ActiveState": "active"}}, []string{lost}},
		{"option of the unit", line, tree{conf: "dir /srv\nappendfsync always\n", dump: "x"}, active,
			map[string]Unit{"redis-server.service": {"ExecStart": "argv[]=/bin/r --appendonly yes ; x"}}, []string{lost}},
		{"converted", line, tree{conf: durable, dump: "x", manifest: "x"}, active, nil, nil},
		{"Redis 6", line, tree{conf: durable, dump: "x", "/srv/appendonly.aof": "x"}, active, nil, nil},
		{"before the first start", line, tree{conf: durable}, active, nil, nil},
		{"standby", line, tree{conf: durable}, nil, nil, []string{"INFO on the active node"}},
	})
}

func TestOtherNamesOfAMirrorAtBoot(t *testing.T) {
	const uuid, wants = "01234567-89ab-4def-8123-456789abcdef", "/etc/systemd/system/multi-user.target.wants/"
	image := t.TempDir() + "/image"
	if out, err := exec.Command("/sbin/mkfs.ext4", "-q", "-U", uuid, "-L", "data", image, "4M").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	formatted, _ := os.ReadFile(image)
	fstab := "/dev/drbd/by-res/r0 /a ext4\n/dev/drbd/by-res/r0/0 /b ext4\nUUID=" + uuid + " /c ext4\nLABEL=data /d ext4\n/dev/drbd/by-res/r01 /e ext4\nUUID=42 /f ext4\n"
	run(t, []scenario{
		{"fstab", onMirror, tree{"/dev/sdb": string(formatted) + disk(metadata.MagicClean), "/etc/fstab": fstab}, nil, nil,
			[]string{"FAIL line 1 ", "FAIL line 2 ", "FAIL line 3 ", "FAIL line 4 "}},
		{"units", onMirror, tree{wants + "a.mount": "", wants + "b.automount": "", wants + "c.mount": ""}, nil, map[string]Unit{
			"a.mount":     {"UnitFileState": "enabled", "What": "/dev/drbd0", "Where": "/a"},
			"b.automount": {"UnitFileState": "enabled"}, "b.mount": {"What": "/dev/sdb", "Where": "/b"},
			"c.mount": {"UnitFileState": "enabled", "What": "/dev/sdc", "Where": "/c"},
		}, []string{"FAIL a.mount mounts /a", "FAIL b.automount mounts /b"}},
	})
}

func TestMissingDiskOfAMirrorThatIsUp(t *testing.T) {
	for _, meta := range []string{"/dev/gone", "/dev/sdb"} {
		h, c := scenario{haresources: onMirror}.host(t)
		mirrors := h.Mirrors()
		mirrors.List[0].Disks, mirrors.List[0].Metadata[0].Device = []string{"/dev/gone"}, meta
		h.Mirrors, h.Attached = func() config.Mirrors { return mirrors }, func(string) bool { return true }
		expect(t, h.Check(c), "FAIL the disk /dev/gone of the DRBD resource r0 does not exist")
	}
}

func TestBackingFiles(t *testing.T) {
	const sparse, loose = "WARN /var/disk on serv-a is sparse and lacks", "WARN nothing seems to attach /dev/loop7"
	for _, c := range []struct {
		disk, unit string
		size       int64
		want       []string
	}{
		{"/var/disk", "", 0, nil},
		{"/var/disk", "", 1 << 30, []string{sparse}},
		{"/dev/loop7", "", 1 << 30, []string{loose, sparse}},
		{"/dev/loop7", "ExecStart=losetup /dev/loop7 /var/disk", 0, nil},
		{"/var/gone", "", 0, []string{"FAIL the file /var/gone does not exist on serv-a, so the DRBD resource r0 " + NoMetadata}},
	} {
		h, conf := scenario{haresources: onMirror, files: tree{"/var/disk": "data", "/dev/loop7": "", "/sys/block/loop7/loop/backing_file": "/var/disk\n",
			"/etc/systemd/system/loop.service": c.unit}}.host(t)
		if err := os.Truncate(h.Root+"/var/disk", max(c.size, 4)); err != nil {
			t.Fatal(err)
		}
		mirrors := h.Mirrors()
		mirrors.List[0].Disks = []string{c.disk}
		h.Mirrors = func() config.Mirrors { return mirrors }
		expect(t, h.Check(conf), c.want...)
	}
}

func TestFileSystemWithoutBarriers(t *testing.T) {
	for options, want := range map[string][]string{"noatime,nobarrier": {"WARN has no barriers"}, "barrier=0": {"WARN has no barriers"}, "barrier=1": nil} {
		h, conf := scenario{haresources: strings.TrimSpace(onMirror) + "::" + options}.host(t)
		expect(t, h.Check(conf), want...)
	}
}

// TestForeseeData looks into the mount point before the mirror exists, where Check cannot see the links.
func TestForeseeData(t *testing.T) {
	h, c := scenario{haresources: onMirror + "postgresql",
		files: tree{pgConf: pgOnSrv, "/srv/pg/pg_wal": "-> /wal", "/srv/pg/pg_tblspc/1": "-> /fast", "/srv/pg/pg_tblspc/2": "-> /srv/space"}}.host(t)
	expect(t, h.ForeseeData(c), "FAIL a tablespace, which leads to /fast", "FAIL the write-ahead log, which leads to /wal")
}

func TestMirrorThatNoGroupNames(t *testing.T) {
	host, conf := scenario{"own script", "serv-a my-drbd", nil, nil, nil, nil}.host(t)
	if found := host.Check(conf); len(found) != 1 || !strings.Contains(found[0].Remedy, "write drbddisk::r0 before that script") {
		t.Errorf("got %v", found)
	}
}
