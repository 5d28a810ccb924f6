package tools

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	resourced "example.org/classicha.git/resource.d"
	"example.org/classicha.git/tests/kit/testkit"
)

// servicePair is aPair with the same haresources and haext.cf on both nodes, and a systemctl that records its calls. In
// both texts, ETC stands for /etc.
func servicePair(t *testing.T, resources, ext string) func(string, ...string) string {
	t.Helper()
	etc := aPair(t)
	for _, h := range []string{"serv-a", "serv-b"} {
		write(t, etc(h, "ha.d", "haresources"), strings.ReplaceAll("serv-a "+resources+"\n", "ETC", etc("serv-a")))
		write(t, etc(h, "ha.d", "haext.cf"), strings.ReplaceAll(ext+"\n", "ETC", etc("serv-a")))
	}
	write(t, filepath.Join(os.Getenv("MACHINES"), "bin", "systemctl"), "#!/bin/sh\necho \"$(hostname) $*\" >>\"$MACHINES/systemctl\"\n")
	return etc
}

const allAgree = "serv-b  ha.cf, haresources, authkeys, haext.cf agree\n"

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// treeOf describes everything below dir.
func treeOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	succeed(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		st := info.Sys().(*syscall.Stat_t)
		contents, _ := os.Readlink(path)
		if d.Type().IsRegular() {
			contents = text(path)
		}
		all[strings.TrimPrefix(path, dir)] = fmt.Sprintf("%v %d:%d %q", info.Mode(), st.Uid, st.Gid, contents)
		return nil
	}))
	return all
}

// unevenTrees gives the directory app a difference of every kind.
func unevenTrees(t *testing.T, etc func(string, ...string) string) {
	t.Helper()
	a := func(name string) string { return etc("serv-a", "my app", name) }
	b := func(name string) string { return etc("serv-b", "my app", name) }
	for path, contents := range map[string]string{
		a("equal"): "1", b("equal"): "1", a("key"): "new s3cr3t\x00\xff", b("key"): "old s3cr3t", a("mode"): "", b("mode"): "", a("owner"): "", b("owner"): "",
		a("new/deep/file"): "n", b("old/file"): "o", a("odd \n\xff'$(id)\\"): "a", b("odd \n\xff'$(id)\\"): "b",
		a("was-dir"): "f", b("was-dir/file"): "d", a("was-link/equal"): "2",
	} {
		write(t, path, contents)
	}
	succeed(t, os.Chmod(a("key"), 0o600), os.Chmod(a("mode"), 0o640), os.Chmod(a("new"), 0o750|fs.ModeSetgid), os.Chown(a("owner"), 1, 1), os.Chown(a("new"), 54321, 1),
		os.Symlink("key", a("link")), os.Symlink("equal", b("link")), os.Symlink(".", b("was-link")))
}

func TestPropagateSame(t *testing.T) {
	etc := servicePair(t, "apache2", "same 'ETC/my app'")
	unevenTrees(t, etc)
	before := treeOf(t, etc("serv-b", "my app"))
	const shown = `serv-b  /etc/my app/key  has different contents, has mode 0600 on serv-a and 0644 on serv-b
serv-b  /etc/my app/link  has another link target
serv-b  /etc/my app/mode  has mode 0640 on serv-a and 0644 on serv-b
serv-b  /etc/my app/new  is missing on serv-b (the directory has 2 entries)
serv-b  "/etc/my app/odd \n\xff'$(id)\\"  has different contents
serv-b  /etc/my app/old  exists only on serv-b (the directory has 1 entry); it would be removed
serv-b  /etc/my app/owner  belongs to daemon:daemon on serv-a and to root:root on serv-b
serv-b  /etc/my app/was-dir  is a file on serv-a and a directory on serv-b (the directory has 1 entry)
serv-b  /etc/my app/was-link  is a directory on serv-a and a symbolic link on serv-b (the directory has 1 entry)
` + allAgree
	propagate(t, etc, 1, shown, "-n")

	dir := etc("serv-a", "ha.d")
	c, found := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	warnings := 0
	for _, f := range Peers(dir, nil, false, false)(c, found) {
		if f.Level == config.Warn && strings.Contains(f.Text, "/my app/") && strings.Contains(f.Remedy, "ha_propagate serv-b") {
			warnings++
		}
	}
	if warnings != 9 {
		t.Errorf("hb_check --peer has %d warnings about the directory, want 9", warnings)
	}

	var out bytes.Buffer
	if code := HaPropagate([]string{"-y"}, dir, strings.NewReader(""), &out, &out); code != 0 || strings.Contains(out.String(), "s3cr3t") {
		t.Fatalf("exit code %d:\n%s", code, &out)
	}
	if d := cmp.Diff(treeOf(t, etc("serv-a", "my app")), treeOf(t, etc("serv-b", "my app"))); d != "" {
		t.Errorf("after the copy (-serv-a +serv-b):\n%s", d)
	}
	backups, _ := filepath.Glob(etc("serv-a", "..", "var/lib/heartbeat/backup/*"))
	if len(backups) != 1 || !strings.Contains(out.String(), backups[0]) {
		t.Fatalf("backups %q; output:\n%s", backups, &out)
	}
	wantMode(t, filepath.Dir(backups[0]), fs.ModeDir|0o700)
	for name := etc("serv-a"); ; name = filepath.Dir(name) { // cp -a BACKUP/. / applies these modes.
		original, err := os.Stat(name)
		succeed(t, err)
		wantMode(t, backups[0]+name, original.Mode())
		if name == "/" {
			break
		}
	}
	kept := treeOf(t, backups[0]+etc("serv-a", "my app"))
	for name, was := range before {
		if name != "/equal" && kept[name] != was {
			t.Errorf("the backup of %q is %s, want %s", name, kept[name], was)
		}
	}
	propagate(t, etc, 0, allAgree, "-n")
	leftovers(t, etc("serv-b"))
	if calls := text(os.Getenv("MACHINES") + "/systemctl"); strings.Contains(calls, "daemon-reload") {
		t.Errorf("no unit has changed, but systemctl was called: %s", calls)
	}
}

// A refusal, and a failure in the middle of the changes, leave the peer as it was.
func TestPropagateSameRefusals(t *testing.T) {
	for _, c := range []struct{ name, there, want string }{
		{"unknown user", `grep -v ^daemon: /etc/passwd >"$MACHINES/passwd" && mount --bind "$MACHINES/passwd" /etc/passwd`,
			"the user daemon, which owns ETC/my app/owner, does not exist on that node"},
		{"full disk", `mount -t tmpfs -o size=4k t "$SEEN/full" && head -c 4096 /dev/zero >"$SEEN/full/other"`,
			"ETC/full/file cannot be written on that node: No space left on device"},
		{"no room for the backup", `mkdir -p "$SEEN/../var" && mount -t tmpfs -o size=4k t "$SEEN/../var"`, "cannot be backed up"},
		{"a file cannot be replaced", `mount --bind "$SEEN/my app/owner" "$SEEN/my app/owner"`, "ETC/my app/owner cannot be replaced on that node: Device or resource busy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			etc := servicePair(t, "apache2", "same 'ETC/my app' ETC/full/file")
			unevenTrees(t, etc)
			write(t, etc("serv-a", "full", "file"), "x")
			write(t, etc("serv-b", "full", "other"), "x")
			write(t, etc("serv-a", "ha.d", "ha.cf"), pairHA+"warntime 3\n")
			before := treeOf(t, etc("serv-b"))
			t.Setenv("THERE", c.there)
			var out bytes.Buffer
			code := HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
			if got := strings.ReplaceAll(out.String(), etc("serv-a"), "ETC"); code != 1 || !strings.Contains(got, "serv-b: nothing was changed: ") || !strings.Contains(got, c.want) {
				t.Errorf("exit code %d, want 1 and %q:\n%s", code, c.want, got)
			}
			if d := cmp.Diff(before, treeOf(t, etc("serv-b"))); d != "" {
				t.Errorf("serv-b has changed (-before +after):\n%s", d)
			}
		})
	}
}

// What a start reads is copied without a line in haext.cf.
func TestPropagateWhatAStartReads(t *testing.T) {
	etc := servicePair(t, "drbddisk::r0 OCF::Dummy::d app", "")
	shipped, _ := fs.ReadFile(resourced.Scripts, "drbddisk")
	write(t, etc("serv-a", "ha.d/resource.d/drbddisk"), string(shipped))
	write(t, etc("serv-b", "ha.d/resource.d/drbddisk"), "#!/bin/sh\n# of another release\n")
	write(t, etc("serv-a", "ha.d/resource.d/unused"), "#!/bin/sh\n")
	write(t, etc("serv-a", "ha.d/conf/OCF/Dummy/d"), "state=/x\n")
	write(t, etc("serv-a", "systemd/system/app.service"), "[Service]\n")
	write(t, etc("serv-b", "systemd/system/app.service.d/old.conf"), "[Service]\n")
	write(t, etc("serv-b", "systemd/system/other.service"), "[Service]\n")
	for _, h := range []string{"serv-a", "serv-b"} {
		write(t, etc(h, "drbd.conf"), "include \"drbd.d/*\"; include \"more/*.cf\"; # "+h+"\n")
		write(t, etc(h, "drbd.d/r0.res"), "resource "+h+" {}\n")
	}
	write(t, etc("serv-a", "more/r1.cf"), "resource r1 {}\n")
	write(t, filepath.Join(os.Getenv("MACHINES"), "bin", "drbdadm"), "#!/bin/sh\ntest -e \"${2%/*}/more/r1.cf\"\n")
	propagate(t, etc, 0, `serv-b  drbd.d/r0.res  -resource serv-b {}   +resource serv-a {}
serv-b  /etc/ha.d/conf/OCF/Dummy/d  is missing on serv-b
serv-b  /etc/more/r1.cf  is missing on serv-b
serv-b  /etc/systemd/system/app.service  is missing on serv-b
serv-b  /etc/systemd/system/app.service.d/old.conf  exists only on serv-b; it would be removed
serv-b  /etc/ha.d/resource.d/drbddisk  is not copied, because it is part of heartbeatd and serv-b runs another version or Heartbeat
serv-b  ha.cf, haresources, authkeys, haext.cf, drbd.conf agree
serv-b  drbd.d/r0.res copied
serv-b  /etc/ha.d/conf/OCF/Dummy/d copied
serv-b  /etc/more/r1.cf copied
serv-b  /etc/systemd/system/app.service copied
serv-b  /etc/systemd/system/app.service.d/old.conf removed
serv-b  the files that were replaced or removed are in /var/lib/heartbeat/backup/DATE; see RESTORING in ha_propagate(8)
serv-b  systemctl daemon-reload was run
serv-b  to apply DRBD's files, run "drbdadm adjust all" there and on this node
`+reloadHint+servicesHint, "-y")
	if included, _ := filepath.Glob(etc("serv-b", "drbd.d/*")); len(included) != 1 {
		t.Errorf("DRBD would read %q", included)
	}
	if kept, _ := filepath.Glob(etc("serv-a", "..", "var/lib/heartbeat/backup/*") + etc("serv-a", "drbd.d/r0.res")); len(kept) != 1 {
		t.Errorf("the backup lacks r0.res under its own name")
	}
	if calls := text(os.Getenv("MACHINES") + "/systemctl"); !strings.Contains(calls, "serv-b daemon-reload\n") {
		t.Errorf("calls of systemctl: %q", calls)
	}
	wantMode(t, etc("serv-b", "ha.d/conf/OCF"), fs.ModeDir|0o755)
}

func TestPropagateLeavesAlone(t *testing.T) {
	etc := servicePair(t, "Filesystem::/dev/x::ETC/mirror apache2", "same ETC/app ETC/absent ETC/mirror/conf ETC/typo\nper_node ETC/app/local* ETC/app/own/file ETC/drbd.d/own.res")
	for _, name := range []string{"app/local.conf", "app/.conf.swp", "mirror/conf", "drbd.d/own.res"} {
		write(t, etc("serv-a", name), "a")
	}
	for _, name := range []string{"app/local.conf", "app/own/file", "app/conf.dpkg-old", "app/pipe", "absent/file"} {
		write(t, etc("serv-b", name), "b")
	}
	succeed(t, syscall.Mkfifo(etc("serv-a", "app/pipe"), 0o600))
	before := treeOf(t, etc("serv-b"))
	propagate(t, etc, 1, `serv-b  /etc/app/pipe  cannot be compared on serv-a: it is a FIFO, socket or device; fix the cause, or list the path under per_node in haext.cf
serv-b  /etc/absent  exists only on serv-b and is not removed; install or copy it on serv-a, remove it on serv-b, or list it under per_node in haext.cf
serv-b  /etc/mirror/conf  is not compared, because it is on a file system that moves with a group
serv-b  /etc/typo  is listed under same, but exists on neither node
`+allAgree, "-y")
	network := host.Open(etc("serv-a", "ha.d"), false)
	defer network.Close()
	s := run.New(network, etc("serv-a", "ha.d"), run.Options{})
	if err := s.Reach(t.Context(), "serv-b", "serv-b"); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(before, treeOf(t, etc("serv-b"))); d != "" {
		t.Errorf("ha_propagate has changed serv-b (-before +after):\n%s", d)
	}
	write(t, etc("serv-b", "app/mail/key"), "b") // No plan has named it.
	before = treeOf(t, etc("serv-b"))
	if remarks, err := change.Push(t.Context(), s, "serv-b", nil); err != nil || len(remarks) != 3 {
		t.Errorf("hb_init gets the remarks %q and the error %v", remarks, err)
	}
	if d := cmp.Diff(before, treeOf(t, etc("serv-b"))); d != "" {
		t.Errorf("serv-b has changed (-before +after):\n%s", d)
	}
	s.Removals = map[string][]string{"serv-b": {etc("serv-a", "app/mail")}}
	_, err := change.Push(t.Context(), s, "serv-b", nil)
	if _, gone := os.Stat(etc("serv-b", "app/mail")); err != nil || gone == nil {
		t.Errorf("the directory that the plan has named was not removed: %v", err)
	}
}

func TestPropagateNeverWidensAnACL(t *testing.T) {
	testkit.NeedPrograms(t, "setfacl", "getfacl")
	etc := servicePair(t, "apache2", "same ETC/app")
	in := func(host, script string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir = etc(host)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	in("serv-a", `mkdir app app/private app/default app/plain; touch app/key app/denied app/plain/file; echo "# x" >drbd.conf
chmod 600 app/key drbd.conf; chmod 700 app/private; setfacl -m u:daemon:rw app/key drbd.conf app/private
setfacl -m u:daemon:- app/denied; setfacl -dm g:daemon:r app/default`)
	in("serv-b", "mkdir app; setfacl -dm u:bin:rwx app ha.d .")
	in("serv-a", "setfacl -dm u:bin:rwx app")
	var out bytes.Buffer
	t.Setenv("THERE", `grep -v ^daemon: /etc/passwd >"$MACHINES/passwd" && mount --bind "$MACHINES/passwd" /etc/passwd`)
	if code := HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out); code != 1 || !strings.Contains(out.String(), "nothing was changed: the ACL of") {
		t.Fatalf("with an unknown user, exit code %d:\n%s", code, &out)
	}
	t.Setenv("THERE", ":")
	if code := HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, &out)
	}
	const show = "getfacl app/* app/plain/file"
	if d := cmp.Diff(in("serv-a", show), in("serv-b", show)); d != "" {
		t.Errorf("the ACLs differ (-serv-a +serv-b):\n%s", d)
	}
	if got := in("serv-b", "getfacl -c drbd.conf"); got != "user::rw-\ngroup::---\nother::---\n\n" {
		t.Errorf("drbd.conf on serv-b has\n%s", got)
	}
}

// Starting processes for each file took minutes.
func TestPropagateManyFilesWithFewProcesses(t *testing.T) {
	etc := servicePair(t, "apache2", "same ETC/site")
	for i := range 450 {
		write(t, etc("serv-a", "site", fmt.Sprint("new", i)), "new")
		write(t, etc("serv-a", "site", "sub", fmt.Sprint(i)), "new")
		write(t, etc("serv-b", "site", "sub", fmt.Sprint(i)), "old")
	}
	t.Setenv("THERE", `mkdir -p "$MACHINES/counting" && for p in cp mv find sync chown chmod sha256sum; do
		printf '#!/bin/sh\necho >>"%s"\nexec %s "$@"\n' "$MACHINES/calls" "$(command -v $p)" >"$MACHINES/counting/$p"; chmod +x "$MACHINES/counting/$p"
	done; PATH=$MACHINES/counting:$PATH`)
	var out bytes.Buffer
	if code := HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, &out)
	}
	if calls := len(text(os.Getenv("MACHINES") + "/calls")); calls == 0 || calls > 150 {
		t.Errorf("the peer has started %d programs", calls)
	}
	if !maps.Equal(treeOf(t, etc("serv-a", "site")), treeOf(t, etc("serv-b", "site"))) {
		t.Error("the copy differs")
	}
}
