package install

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/docs"
	"example.org/classicha.git/internal/install/manpage"
	"example.org/classicha.git/tests/lab"
)

// programs is a directory with both programs and nothing else.
var programs = sync.OnceValues(func() (string, error) {
	dir, err := scratch()
	if err != nil {
		return "", err
	}
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w -X example.org/classicha.git/internal/release.Version=1.2.3", "-o", dir, "./heartbeatd", "./drbdd")
	cmd.Dir, cmd.Env = repo, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return dir, nil
})

func program(t *testing.T, name string) string {
	t.Helper()
	dir, err := programs()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// put is PROGRAM --install below a directory.
func put(t *testing.T, name, to string, more ...string) string {
	t.Helper()
	out, err := exec.Command(program(t, name), append([]string{"--install", "DESTDIR=" + to}, more...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s --install: %v\n%s", name, err, out)
	}
	return string(out)
}

// tree has a line for each path below dir, and what each file holds.
func tree(t *testing.T, dir string) (lines []string, files map[string]string) {
	t.Helper()
	files = map[string]string{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		rel, _ := filepath.Rel(dir, path)
		st, err := os.Lstat(path)
		if err != nil {
			return err
		}
		if d.Type()&fs.ModeSymlink != 0 {
			to, err := os.Readlink(path)
			lines = append(lines, "link "+rel+" -> "+to)
			return err
		}
		lines = append(lines, fmt.Sprintf("%o %s", st.Mode().Perm(), rel))
		if d.IsDir() {
			return nil
		}
		data, err := os.ReadFile(path)
		files[rel] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(lines, func(a, b string) int { return strings.Compare(strings.Fields(a)[1], strings.Fields(b)[1]) })
	return lines, files
}

func sameTree(t *testing.T, a, b string) {
	t.Helper()
	linesA, filesA := tree(t, a)
	linesB, filesB := tree(t, b)
	for _, l := range linesA {
		if !slices.Contains(linesB, l) {
			t.Errorf("only in %s: %s", a, l)
		}
	}
	for _, l := range linesB {
		if !slices.Contains(linesA, l) {
			t.Errorf("only in %s: %s", b, l)
		}
	}
	for name, text := range filesA {
		if other, ok := filesB[name]; ok && text != other {
			t.Errorf("%s is not the same in %s and %s", name, a, b)
		}
	}
}

// TestTree: what is installed has the paths, modes and links of testdata/tree.txt, which
// people rely on, and each file is one of the repository. "make install" and the programs
// alone install the same, whatever the umask and the name of the directory.
func TestTree(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "it's a stage")
	to := filepath.Join(dir, "made")
	cmd := exec.Command("sh", "-c", `make -s build; umask 077; make -s -o build install "DESTDIR=$1"`, "sh", to)
	cmd.Dir = repo
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	lines, files := tree(t, to)
	inDocs := func(path string) bool {
		return strings.HasPrefix(path, "usr/share/man/man") && len(path) > len("usr/share/man/man8") || strings.Count(path, "/") > 3 && strings.HasPrefix(path, "usr/share/doc/")
	}
	wanted, err := os.ReadFile("testdata/tree.txt")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(strings.TrimSpace(string(wanted)), "\n")
	for _, l := range want {
		if !slices.Contains(lines, l) {
			t.Errorf("not installed: %s", l)
		}
	}
	for _, l := range lines {
		if path := strings.Fields(l)[1]; !inDocs(path) && !slices.Contains(want, l) {
			t.Errorf("%s: add it to testdata/tree.txt if it is meant to be there", l)
		} else if _, page := files[path]; page && inDocs(path) && !strings.HasPrefix(l, "644 ") {
			t.Errorf("%s: a page has mode 644", l)
		}
	}

	sources := map[string][]string{} // by name
	for _, d := range []string{"etc", "resource.d", "docs"} {
		err := filepath.WalkDir(filepath.Join(repo, d), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			data, err := os.ReadFile(path)
			sources[d.Name()] = append(sources[d.Name()], string(data))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	pages, err := manpage.All(os.DirFS(repo + "/docs"))
	noError(t, err)
	for _, p := range pages {
		sources[p.Name+"."+p.Section] = []string{p.Roff()}
		for _, alias := range p.Aliases() {
			sources[alias+"."+p.Section] = []string{p.Link()}
		}
	}
	for name, text := range files {
		if base := filepath.Base(name); base != "heartbeatd" && base != "drbdd" || len(text) < 1<<20 {
			made := strings.Contains(text, "--complete ") // for the shells, with the place of the program
			if !made && !slices.Contains(sources[base], text) {
				t.Errorf("%s is no file of the repository", name)
			}
		}
	}
	for _, p := range pages {
		for _, name := range append(p.Aliases(), p.Name) {
			if at := "usr/share/man/man" + p.Section + "/" + name + "." + p.Section; files[at] == "" {
				t.Errorf("%s is not installed", at)
			}
		}
	}
	for _, p := range []string{"usr/share/doc/heartbeatd/compat/classic.md", "usr/share/doc/heartbeatd/ha.cf", "usr/share/doc/drbdd/compat/classic.md", "usr/share/doc/drbdd/drbdd.cf"} {
		if files[p] == "" {
			t.Errorf("%s is not installed", p)
		}
	}

	alone := filepath.Join(dir, "alone")
	for _, name := range []string{"heartbeatd", "drbdd"} {
		put(t, name, alone, "PROGRAM="+filepath.Join(to, map[string]string{"heartbeatd": "usr/libexec/heartbeat/heartbeatd", "drbdd": "usr/sbin/drbdd"}[name]))
	}
	sameTree(t, to, alone)

	for _, name := range []string{"heartbeatd", "drbdd"} {
		if out, err := exec.Command(program(t, name), "--uninstall", "DESTDIR="+alone).CombinedOutput(); err != nil {
			t.Errorf("%s --uninstall: %v: %s", name, err, out)
		}
	}
	if left, _ := tree(t, alone); slices.ContainsFunc(left, func(l string) bool {
		return !strings.HasPrefix(l, "755 ") || strings.Contains(l, "heartbeat") || strings.Contains(l, "drbd")
	}) {
		t.Errorf("removed, but there is still\n%s", strings.Join(left, "\n"))
	}
}

// TestKept: what others have put in the place of our files is kept, however often we are installed,
// and configuration is left alone.
func TestKept(t *testing.T) {
	t.Parallel()
	to := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		p := filepath.Join(to, name)
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(p, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	theirs := []string{"usr/sbin/drbdadm", "usr/bin/cl_status", "usr/libexec/heartbeat/findif", "usr/share/heartbeat/hb_takeover", "usr/share/man/man8/drbdadm.8",
		"usr/share/man/man1/cl_status.1", "usr/lib/drbd/notify.sh", "etc/init.d/drbd", "etc/ha.d/harc", "etc/ha.d/resource.d/IPaddr2", "etc/systemd/system/drbd.service"}
	left := []string{"etc/drbd.conf", "etc/default/heartbeat", "etc/default/drbdd", "etc/ha.d/ha.cf", "usr/lib/drbd/notify-split-brain.sh", "usr/lib/drbd/crm-fence-peer.sh", "usr/sbin/drbdmon",
		"usr/lib/ocf/resource.d/linbit/drbd"}
	for _, f := range append(slices.Clone(theirs), left...) {
		write(f, "theirs\n")
	}
	write("usr/share/man/man8/heartbeat.8", ".TH HEARTBEATD 8 2020-01-01 heartbeatd \"an older page of ours\"\n")
	write("usr/lib/drbd/outdate-peer.sh", "#!/bin/sh\n# Part of drbdd(8), and older.\n")
	said := put(t, "heartbeatd", to) + put(t, "drbdd", to)
	once, _ := tree(t, to)
	if again := put(t, "heartbeatd", to) + put(t, "drbdd", to); strings.Contains(again, "kept: ") {
		t.Errorf("installed twice, something is kept again:\n%s", again)
	}
	if twice, _ := tree(t, to); !slices.Equal(once, twice) {
		t.Errorf("the second time changed something:\n%q\n%q", once, twice)
	}
	_, files := tree(t, to)
	for _, f := range theirs {
		if files[f+".before"] != "theirs\n" || files[f] == "theirs\n" || !strings.Contains(said, "kept: "+to+"/"+f+".before\n") {
			t.Errorf("%s was not kept as %s.before, or not said", f, f)
		}
	}
	for _, f := range left {
		if files[f] != "theirs\n" {
			t.Errorf("%s has %q now", f, files[f])
		}
	}
	if text := files["usr/lib/drbd/outdate-peer.sh"]; strings.Contains(text, "and older") {
		t.Error("an older handler of ours was not replaced")
	}
	if n := strings.Count(said, "kept: "); n != len(theirs) {
		t.Errorf("%d files kept, want %d:\n%s", n, len(theirs), said)
	}

	// Changed since: both are kept.
	write("etc/ha.d/harc", "mine\n")
	write("etc/logrotate.d/heartbeat", files["etc/logrotate.d/heartbeat"]+"# mine\n")
	put(t, "heartbeatd", to)
	_, files = tree(t, to)
	if files["etc/ha.d/harc.before"] != "mine\n" || files["etc/ha.d/harc.before.1"] != "theirs\n" || !strings.HasPrefix(files["etc/ha.d/harc"], "#!") {
		t.Errorf("harc.before %q, harc.before.1 %q", files["etc/ha.d/harc.before"], files["etc/ha.d/harc.before.1"])
	}
	if !strings.HasSuffix(files["etc/logrotate.d/heartbeat.before~"], "# mine\n") {
		t.Errorf("logrotate's file was not kept")
	}
	if logrotate, err := exec.LookPath("logrotate"); err == nil {
		conf := filepath.Join(t.TempDir(), "conf")
		if err := os.WriteFile(conf, []byte("include "+to+"/etc/logrotate.d\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(logrotate, "--debug", "--state", conf+".state", conf).CombinedOutput(); err != nil {
			t.Errorf("logrotate reads what was kept, too: %v\n%s", err, out)
		}
	}
}

func TestRemovedPagesAreUninstalled(t *testing.T) {
	t.Parallel()
	to := t.TempDir()
	for _, name := range []string{"heartbeatd", "drbdd"} {
		put(t, name, to)
		dir := filepath.Join(to, "usr/share/doc", name)
		stale, notes := filepath.Join(dir, docs.Removed[0]), filepath.Join(dir, "notes.md")
		for _, file := range []string{stale, notes} {
			if err := os.WriteFile(file, []byte("old\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		put(t, name, to)
		if _, err := os.Stat(stale); err == nil {
			t.Errorf("%s is still there", stale)
		}
		if _, err := os.Stat(notes); err != nil {
			t.Errorf("the operator's own file is gone: %v", err)
		}
	}
}

// TestRefused: where not everything can be installed, nothing is, and the answer says why.
func TestRefused(t *testing.T) {
	t.Parallel()
	for what, c := range map[string]struct {
		args    []string
		prepare string // a command for the shell, in DESTDIR
		user    uint32
		code    int
		says    string
	}{
		"a directory in the way": {prepare: "mkdir -p usr/share/man/man8/heartbeatd.8", code: 1, says: "heartbeatd.8, because a directory has that name"},
		"a file in the way":      {prepare: "mkdir -p usr/share; echo >usr/share/doc", code: 1, says: "A file is in the place of a directory: move the file away"},
		"another user":           {prepare: "mkdir -m 755 -p usr/share", user: 65534, code: 1, says: "permission denied; nothing was changed. Run the command as root, or name a directory that you can write to"},
		"a misspelt word":        {args: []string{"PREFX=/usr"}, code: 2, says: `"PREFX=/usr"`},
		"a relative directory":   {args: []string{"PREFIX=usr"}, code: 2, says: "write PREFIX=/usr"},
		"a stray option":         {args: []string{"--force"}, code: 2, says: `"--force"`},
		"no such program":        {args: []string{"PROGRAM=/nonexistent/heartbeatd"}, code: 1, says: "no such file"},
	} {
		t.Run(what, func(t *testing.T) {
			if c.user != 0 && os.Geteuid() != 0 {
				t.Skip("only root can become another user")
			}
			dir, remove, err := lab.Scratch("hb-install-")
			if err != nil {
				t.Fatal(err)
			}
			defer remove()
			to := filepath.Join(dir, "to")
			if out, err := exec.Command("sh", "-ec", `mkdir -m 755 "$1"; cd "$1"; `+c.prepare, "sh", to).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			before, _ := tree(t, to)
			cmd := exec.Command(program(t, "heartbeatd"), append([]string{"--install", "DESTDIR=" + to}, c.args...)...)
			if c.user != 0 {
				cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: c.user, Gid: c.user}}
			}
			out, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(string(out), c.says) {
				t.Errorf("exit code %d, want %d, and %q in\n%s", code, c.code, c.says, out)
			}
			if after, _ := tree(t, to); !slices.Equal(before, after) {
				t.Errorf("before %q\nafter %q", before, after)
			}
		})
	}
}

// TestKilled: wherever an installation is killed, each file is whole or not there, and the next one
// leaves nothing of it behind.
func TestKilled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	whole, to := dir+"/whole", dir+"/to"
	put(t, "drbdd", whole)
	_, want := tree(t, whole)
	for i := range 40 {
		if i%10 == 0 {
			if err := os.RemoveAll(to); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.Command(program(t, "drbdd"), "--install", "DESTDIR="+to)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(i) * time.Millisecond)
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if _, err := os.Stat(to); err != nil {
			continue
		}
		_, files := tree(t, to)
		for name, text := range files {
			if !strings.HasSuffix(name, ".new") && text != want[name] {
				t.Fatalf("killed after %d ms: %s has %d bytes of %d", i, name, len(text), len(want[name]))
			}
		}
	}
	put(t, "drbdd", to)
	sameTree(t, whole, to)
}
