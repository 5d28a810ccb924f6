package samefiles

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	resourced "example.org/classicha.git/resource.d"
)

// machine is a directory that stands for /. Two scans at different times stand for two nodes.
type machine struct {
	t    *testing.T
	root string
	spec Spec
}

func newMachine(t *testing.T, resources ...string) *machine {
	m := &machine{t: t, root: t.TempDir()}
	m.must(os.Chmod(filepath.Dir(m.root), 0o755))
	m.spec = Spec{Dir: m.root + "/etc/ha.d", Same: []string{m.root + "/etc/app"}}
	for _, word := range resources {
		parts := strings.Split(strings.ReplaceAll(word, "ROOT", m.root), "::")
		m.spec.Resources = append(m.spec.Resources, resourceOf(config.Resource{Script: parts[0], Args: parts[1:]}))
	}
	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) write(text string, names ...string) {
	m.t.Helper()
	for _, name := range names {
		m.must(os.MkdirAll(filepath.Dir(m.root+name), 0o755))
		m.must(os.WriteFile(m.root+name, []byte(text), 0o644))
	}
}

func (m *machine) scan(secret string) *manifest.Manifest {
	return (&Scanner{WithoutSecret: secret == ""}).Scan(m.spec).Sealed([]byte(secret))
}

// expect compares the machine as it is now with an earlier scan.
func (m *machine) expect(before *manifest.Manifest, secret string, want ...string) {
	m.t.Helper()
	now := m.scan(secret)
	var got []string
	for _, d := range manifest.Topmost(manifest.Compare(before, now)) {
		got = append(got, strings.TrimPrefix(d.Path, m.root)+": "+d.Aspect("before", "now"))
	}
	for _, e := range now.Unknowns(before) {
		got = append(got, strings.TrimPrefix(e.Path, m.root)+"? "+e.Sum)
	}
	if !slices.Equal(got, want) {
		m.t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestWhatAStartReads(t *testing.T) {
	m := newMachine(t, "drbddisk::r0", "own", "linked", "my-app::one", "legacy", "postgresql", "OCF::Mine::m")
	read := []string{"/etc/drbd.d/r0.res", "/etc/ha.d/conf/OCF/Dummy/d", "/etc/ha.d/resource.d/own", "/etc/init.d/legacy", "/etc/more/r1.cf",
		"/etc/systemd/system/my-.service.d/a.conf", "/etc/systemd/system/my-app@.service.d/a.conf", "/etc/systemd/system/my-app@one.service.d/a.conf",
		"/etc/systemd/system/postgresql@15-main.service.d/a.conf", "/opt/bin/linked", "/usr/lib/ocf/resource.d/site/Mine", "/usr/lib/systemd/system/my-app@.service"}
	unread := []string{"/etc/drbd.d/r0.res.20260101-000000", "/etc/ha.d/resource.d/unused", "/etc/init.d/own", "/etc/systemd/system/my-app@two.service.d/a.conf"}
	m.write("include \"drbd.d/*.res\";\ninclude drbd.d/nested.conf;\n# include \"/etc/*\";\n", "/etc/drbd.conf")
	m.write(`include "../more/r[0-9].cf";`, "/etc/drbd.d/nested.conf")
	m.write("1", slices.Concat(read, unread)...)
	m.must(os.Symlink("../../../opt/bin/linked", m.root+"/etc/ha.d/resource.d/linked"))
	before := m.scan("key")
	m.write("2", slices.Concat(read, unread)...)
	var want []string
	for _, name := range read {
		want = append(want, name+": contents")
	}
	m.expect(before, "key", want...)
}

func TestDifferences(t *testing.T) {
	m := newMachine(t)
	m.write("1", "/etc/app/gone/file", "/etc/app/mode", "/etc/app/type", "/etc/app/text")
	m.must(os.Symlink("mode", m.root+"/etc/app/link"))
	before := m.scan("key")
	m.write("2", "/etc/app/text", "/etc/app/new \xff\n")
	for _, name := range []string{"gone", "link", "type"} {
		m.must(os.RemoveAll(m.root + "/etc/app/" + name))
	}
	m.must(os.Chmod(m.root+"/etc/app/mode", 0o600))
	m.must(os.Symlink("text", m.root+"/etc/app/link"))
	m.must(os.Mkdir(m.root+"/etc/app/type", 0o755))
	m.expect(before, "key", "/etc/app/gone: only on before", "/etc/app/link: link target", "/etc/app/mode: mode", "/etc/app/new \xff\n: only on now",
		"/etc/app/text: contents", "/etc/app/type: file type")
}

func TestWhatIsNoDifference(t *testing.T) {
	m := newMachine(t, "drbddisk::r0", "Filesystem::/dev/drbd0::ROOT/etc/app/data", "OCF::heartbeat:Filesystem::fs::directory=ROOT/srv")
	m.spec.Same = append(m.spec.Same, m.root+"/etc/linked", m.root+"/etc/through/file", m.root+"/etc/ssh", m.root+"/etc/ha.d")
	m.spec.PerNode = []string{m.root + "/etc/app/local/*.conf"}
	m.write("resource r0 { a; }\n", "/etc/drbd.conf")
	m.write("", "/etc/app/file", "/etc/ssh/sshd_config")
	m.must(os.Symlink("../srv/conf", m.root+"/etc/linked"))
	m.must(os.Symlink("app/data", m.root+"/etc/through"))
	before := m.scan("key")
	m.write("x", "/etc/app/data/file", "/srv/conf/file", "/etc/app/local/a.conf", "/etc/app/.file.swp", "/etc/app/file.dpkg-old",
		"/etc/ssh/ssh_host_rsa_key", "/etc/ha.d/nodeinfo", "/etc/ha.d/shellfuncs", "/etc/ha.d/ha.cf.20260101-000000")
	m.write("# a comment\nresource  r0 { a; } # another\n", "/etc/drbd.conf")
	m.must(os.Chmod(m.root+"/etc/drbd.conf", 0o600))
	m.expect(before, "key")
}

func TestRollingUpgrade(t *testing.T) {
	m := newMachine(t, "Delay")
	const script = "/etc/ha.d/resource.d/Delay"
	shipped, _ := fs.ReadFile(resourced.Scripts, "Delay")
	m.write(string(shipped), script)
	otherRelease := m.scan("key")
	otherRelease.Find(m.root + script).Sum = "as another release ships it"
	m.expect(otherRelease, "key")

	m.write(string(shipped)+"# changed\n", script)
	m.expect(otherRelease, "key", script+": contents")
	notRestarted := new(Scanner).Scan(m.spec)
	notRestarted.ignoreShipped()
	if d := manifest.Compare(otherRelease, notRestarted.Sealed([]byte("key"))); len(d) > 0 {
		t.Errorf("a daemon that is older than the installed scripts reports %+v", d)
	}
}

func TestUnknownIsNotEqual(t *testing.T) {
	m := newMachine(t)
	m.spec.Same = append(m.spec.Same, m.root+"/etc/huge", m.root+"/etc/small")
	m.write("1", "/etc/app/large", "/etc/small")
	before := m.scan("key")
	m.must(os.Truncate(m.root+"/etc/app/large", MaxFileSize+1))
	m.must(syscall.Mkfifo(m.root+"/etc/app/pipe", 0o600))
	m.write("2", "/etc/small", "/etc/huge/0")
	for i := 1; i <= manifest.MaxEntries; i++ {
		m.must(os.Link(m.root+"/etc/huge/0", fmt.Sprint(m.root, "/etc/huge/", i)))
	}
	m.expect(before, "key", "/etc/small: contents", "/etc/app/large? "+ReasonTooLarge, "/etc/app/pipe? "+ReasonSpecial, "/etc/huge? "+ReasonTooMany)
}

func TestDigestsDoNotRevealSecrets(t *testing.T) {
	m := newMachine(t, "drbddisk::r0")
	m.write("hunter2", "/etc/app/private", "/etc/app/closed/file", "/etc/app/public")
	m.write(`net { shared-secret "hunter2"; }`, "/etc/drbd.conf")
	m.must(os.Chmod(m.root+"/etc/app/private", 0o600))
	m.must(os.Chmod(m.root+"/etc/app/closed", 0o700))
	private := m.root + "/etc/app/private"
	if a, b := m.scan("key").Find(private).Sum, m.scan("other key").Find(private).Sum; a == b || strings.HasPrefix(digest([]byte("hunter2")), a) {
		t.Errorf("the digest %s does not depend on the key", a)
	}
	withCRC := m.scan("")
	m.write("guess", "/etc/app/private", "/etc/app/closed/file")
	m.write(`net { shared-secret "guess"; }`, "/etc/drbd.conf")
	if withCRC.Encode() != m.scan("").Encode() {
		t.Error("without a key, the manifest depends on the secrets")
	}
	m.write("changed", "/etc/app/public")
	m.expect(withCRC, "", "/etc/app/public: contents", "/etc/app/closed/file? "+ReasonNoSecret, "/etc/app/private? "+ReasonNoSecret)
}

func TestHungStepIsNotRepeated(t *testing.T) {
	s := &Scanner{Stall: 5 * time.Millisecond}
	var started atomic.Int64
	release := make(chan struct{})
	hang := func() {
		started.Add(1)
		<-release
	}
	for range 3 {
		if s.guard("/etc/app", new(atomic.Int64), hang) {
			t.Fatal("a step that hangs counts as done")
		}
	}
	hung := s.hanging["/etc/app"]
	close(release)
	<-hung
	if s.Stall = time.Minute; !s.guard("/etc/app", new(atomic.Int64), hang) || started.Load() != 2 {
		t.Errorf("the step was started %d times, want once while it hung and once afterwards", started.Load())
	}
}

func TestDRBDMounts(t *testing.T) {
	const table = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 7:3 / /srv/my\\040data rw - ext4 /dev/loop3 rw\n3 1 0:50 / /b rw - btrfs /dev/drbd1 rw\n4 1 7:4 / /c rw - ext4 /dev/loop4 rw\n"
	if got := DRBDMounts(table, []string{"7:3"}); !slices.Equal(got, Mounts{"/srv/my data", "/b"}) {
		t.Errorf("got %q", got)
	}
}

func FuzzDRBDStatements(f *testing.F) {
	f.Add("net { shared-secret \"a  #b\\\"\"; } # c\n\n\"open #\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, line := range DRBDStatements(text) {
			if line == "" || line[0] == '#' || strings.Contains(line, "\n") {
				t.Errorf("%q has the statement %q", text, line)
			}
		}
	})
}
