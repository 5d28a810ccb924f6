package writes

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestMain gives the tests a mount namespace with an empty /srv, because files below /tmp are no data.
func TestMain(m *testing.M) {
	if file := os.Getenv("WRITES_MAP"); file != "" {
		mapAndWait(file)
	}
	if os.Geteuid() == 0 && os.Getenv("WRITES_PRIVATE") == "" {
		cmd := exec.Command(os.Args[0], os.Args[1:]...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "WRITES_PRIVATE=1"), os.Stdout, os.Stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
		if cmd.Start() == nil {
			_ = cmd.Wait()
			os.Exit(cmd.ProcessState.ExitCode())
		}
	}
	os.Exit(m.Run())
}

// mapAndWait keeps only a mapping of a file.
func mapAndWait(file string) {
	if fd, err := syscall.Open(file, syscall.O_RDWR, 0); err == nil {
		_, _ = syscall.Mmap(fd, 0, 1, syscall.PROT_WRITE, syscall.MAP_SHARED)
		_ = syscall.Close(fd)
	}
	fmt.Println("ready")
	_, _ = os.Stdin.Read(make([]byte, 1))
	os.Exit(0)
}

// disks mounts a local disk on /srv, and a mirror on /srv/mirror.
func disks(t *testing.T) *sickfs.FS {
	t.Helper()
	testkit.NeedRoot(t)
	if os.Getenv("WRITES_PRIVATE") == "" {
		t.Skip("it needs a mount namespace")
	}
	sickfs.Ext4(t, "/srv")
	must(t, os.Mkdir("/srv/mirror", 0o755))
	return sickfs.Ext4(t, "/srv/mirror")
}

// start runs a script in a shell of the given name, in a mount namespace of its own, until the test ends.
func start(t *testing.T, name, script string) Service {
	t.Helper()
	shell, err := exec.LookPath("sh")
	must(t, err)
	program := filepath.Join(t.TempDir(), name)
	must(t, os.Symlink(shell, program))
	s := Service{Name: "app", Mark: "HA_STARTED_BY=" + program}
	cmd := exec.Command(program, "-ec", script+"\necho ready; read -r _")
	cmd.Env, cmd.Dir, cmd.Stderr = append(os.Environ(), s.Mark, "SELF="+os.Args[0]), "/srv", os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	input, err := cmd.StdinPipe()
	must(t, err)
	output, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = input.Close()
		_ = cmd.Wait()
	})
	_, err = bufio.NewReader(output).ReadString('\n')
	must(t, err)
	return s
}

// stranded returns the file, followed by ! if it is certain.
func stranded(t *testing.T, s Service, exclude ...string) string {
	t.Helper()
	u := Observe(t.Context(), Query{Services: []Service{s}, Mirrored: []string{"/srv/mirror"}, Exclude: exclude})[0]
	if !u.Running {
		t.Fatal("its processes were not found")
	}
	f, _ := u.Stranded()
	if f.Certain {
		return f.Path + "!"
	}
	return f.Path
}

func TestWhereAServiceWrites(t *testing.T) {
	for _, c := range []struct{ name, program, script, state, want string }{
		{"on the mirror", "app", "exec 3<>mirror/db", "", ""},
		{"on the local disk", "app", "exec 3<>db", "", "/srv/db"},
		{"appended", "app", "exec 3>>journal", "", "/srv/journal"},
		{"only read", "app", ": >db; exec 3<db", "", ""},
		{"mapped", "app", "echo x >db; WRITES_MAP=db exec $SELF", "", "/srv/db"},
		{"in a child", "app", "(exec 3<>db; echo ready; read -r _)", "", "/srv/db"},
		{"doubtful beside the mirror", "app", "exec 3<>mirror/db 4<>index", "", ""},
		{"no data", "app", "mkdir cache; mkfifo pipe; exec 2>messages 3>>app.log 4<>db.lock 5<>cache/a 6<>gone 7<>pipe 8>/dev/null; rm gone", "", ""},
		{"in memory", "app", "mkdir ram; mount -t tmpfs t ram; exec 3<>ram/db", "", ""},
		{"a volume on the mirror", "app", "mkdir data; mount --bind mirror data; exec 3<>data/db", "", ""},
		{"a volume on the local disk", "app", "mkdir volume; mount --bind volume mirror; exec 3<>mirror/db", "", "/srv/volume/db"},
		{"the layer of a container", "app", "mkdir upper work root; mount -t overlay -o lowerdir=/usr,upperdir=upper,workdir=work o root; cd root; mkdir data old; exec 3<>data/db; pivot_root . old", "", "/data/db"},
		{"hidden by the mirror", "app", "mkdir data; exec 3<>data/db; mount --bind mirror data", "", "/srv/data/db"},
		{"a state directory", "app", "mkdir state; exec 3<>mirror/db 4<>state/db", "/srv/state", "/srv/state/db!"},
		{"open for a moment", "app", "mkdir -p state/a; sleep 0.05; echo x >state/a/page", "/srv/state", "/srv/state/a/page!"},
		{"an unused state directory", "app", "mkdir state; echo x >state/old; touch -d yesterday state/old; echo x >state/app.log", "/srv/state", ""},
		{"a state directory that links to the mirror", "app", "ln -s mirror state; echo x >state/page", "/srv/state", ""},
		{"a state directory that links elsewhere", "app", "mkdir private; ln -s private state; exec 3<>state/db", "/srv/state", "/srv/private/db!"},
		{"a database", "mariadbd", "mkdir new; cd new; exec 3<>ibdata1", "", "/srv/new/ibdata1!"},
		{"a binary log", "mariadbd", "mkdir log; cd mirror; exec 3<>ibdata1 4<>/srv/log/mysql-bin.index 5>>/srv/log/error.log", "", "/srv/log/mysql-bin.index!"},
		{"a tablespace", "postgres", "cd mirror; exec 3<>1259 4<>/srv/16384", "", "/srv/16384!"},
		{"an export of a database", "postgres", "cd mirror; exec 3<>1259 4>/srv/export.csv", "", ""},
		{"the cache of an application", "redis-server", "mkdir r; cd r; sleep 0.05; echo x >dump.rdb", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			disks(t)
			s := start(t, c.program, c.script)
			s.StateDirs = strings.Fields(c.state)
			if got := stranded(t, s); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if got := stranded(t, s, filepath.Dir(strings.TrimSuffix(c.want, "!"))); got != "" {
				t.Errorf("an exclusion leaves %q", got)
			}
		})
	}
}

func TestOtherServicesAndAFrozenMirrorDoNotMatter(t *testing.T) {
	mirror := disks(t)
	start(t, "other", "exec 3<>other")
	s := start(t, "app", "exec 3<>mirror/db")
	s.StateDirs = []string{"/srv/mirror"}
	mirror.Freeze()
	defer mirror.Thaw()
	if u := Observe(t.Context(), Query{Services: []Service{s}, Mirrored: s.StateDirs})[0]; !u.OnMirror || len(u.Local) > 0 {
		t.Errorf("got %+v", u)
	}
}

func TestDataThatIsNoLongerOpen(t *testing.T) {
	disks(t)
	s := start(t, "postgres", "mkdir ts mirror/own mirror/pg_tblspc; cd mirror; ln -s /srv/ts pg_tblspc/1; ln -s ../own pg_tblspc/2; sleep 0.05; echo x >/srv/table")
	q := Query{Services: []Service{s}, Mirrored: []string{"/srv/mirror"}}
	u := Observe(t.Context(), q)[0]
	if got := fmt.Sprint(u.Local, Linked(q, u.Databases)); got != "[] [{/srv/mirror/pg_tblspc/1 /srv/ts true false}]" {
		t.Errorf("the files and the links are %s", got)
	}
	if got := Linked(Query{Mirrored: q.Mirrored, Exclude: []string{"/srv/ts"}}, u.Databases); got != nil {
		t.Errorf("an exclusion leaves %v", got)
	}
	s.Known = []File{{Path: "/srv/table", Dir: "/srv", Certain: true}}
	if got := stranded(t, s); got != "/srv/table!" {
		t.Errorf("a file that was seen before gives %q", got)
	}
	must(t, os.Chtimes("/srv/table", time.Time{}, time.Now().Add(-time.Hour)))
	if got := stranded(t, s); got != "" {
		t.Errorf("a file from before the start gives %q", got)
	}
}

func TestNames(t *testing.T) {
	for name := range strings.FieldsSeq(`/var/log/mysql/x /var/cache/samba/gencache.tdb /run/app/state /tmp/x /var/tmp/x /srv/app/logs/out.json /srv/app/access_log
		/srv/app/error.log.1 /srv/app/app.pid /srv/db/LOCK /srv/db/pgsql_tmp/pgsql_tmp1.0 /fast/#sql-temptable-1.MAI /fast/ibtmp1 /home/app/.cache/x
		/var/lib/php/sessions/sess_1 /var/lib/nginx/proxy/1/00/01 /srv/db/galera.cache temp-12.rdb postmaster.pid
		/srv/app/error-log.txt /srv/app/app.log.json /srv/app/thumbcache.db-wal /var/lib/containers/storage/db.sql`) {
		if !isScratch(name) {
			t.Errorf("%s counts as data", name)
		}
	}
	for name := range strings.FieldsSeq(`/srv/blog/posts.db /srv/catalog/items /srv/app/blog /srv/app/login.db /srv/templates/a /srv/app/block /srv/clock/x
		/srv/app/checkout ib_logfile0 appendonlydir/appendonly.aof.1.incr.aof dump.rdb /srv/app/temperature.rrd /srv/app/catalog.json
		/var/lib/containers/storage/volumes/v/_data/db`) {
		if isScratch(name) {
			t.Errorf("%s counts as no data", name)
		}
	}
	for file, want := range map[string]string{"/var/lib/app/a/b": "/var/lib/app", "/var/lib/private/app/a": "/var/lib/private/app", "/var/lib/app.db": "/var/lib",
		"/srv/app/db/a": "/srv/app/db", "/var/lib/docker/volumes/v/_data/a": "/var/lib/docker/volumes/v/_data"} {
		if got := dirOf(file); got != want {
			t.Errorf("the directory of %s is %s, want %s", file, got, want)
		}
	}
}

func FuzzProcFiles(f *testing.F) {
	for _, name := range []string{"stat", "maps", "fdinfo/0"} {
		f.Add(process{pid: os.Getpid()}.read(name))
	}
	f.Add("7f00-7f01 rw-s 00000000 08:01 12   /srv/a b (deleted)\n")
	f.Fuzz(func(t *testing.T, text string) {
		parseStat(text)
		parseInfo(text)
		for _, name := range parseMaps(text) {
			if !isNamed(name) {
				t.Errorf("%q is no file", name)
			}
		}
	})
}
