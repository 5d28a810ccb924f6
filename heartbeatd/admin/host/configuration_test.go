package host

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/files"
)

// inTemporaryRoot returns the local machine with its configuration below a temporary directory, and a shell in its /etc.
func inTemporaryRoot(t *testing.T) (m *machine, etc string, sh func(script string) string) {
	etc = filepath.Join(t.TempDir(), "etc")
	if err := os.MkdirAll(etc+"/ha.d", 0o755); err != nil {
		t.Fatal(err)
	}
	if !IsRoot() { // A backup copies the owners of / and of the other parent directories, which only root can do.
		bin := t.TempDir()
		if err := os.Symlink("/bin/true", bin+"/chown"); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	}
	return machineOf(Open(etc+"/ha.d", false).Local()), etc, func(script string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir = etc
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
}

func TestTheHistoryNeedsNoTar(t *testing.T) {
	m, etc, sh := inTemporaryRoot(t)
	sh("mkdir bin; printf '#!/bin/sh\nexit 127\n' >bin/tar; chmod +x bin/tar")
	t.Setenv("PATH", etc+"/bin:"+os.Getenv("PATH"))
	want := map[string]string{ChangeFile: "{}", "old/a/ha.cf": "\xff\x00\x00'\\", "new/a/drbd.d/$(exit 1) '.res": "%s\n", "old/a/empty": ""}
	texts := maps.Clone(want)
	texts["old/a.tar"], texts["new/a.services/etc/x"] = "large", "large"
	for _, id := range []string{"000001-a", "000002-a", "000002-a"} {
		if _, err := m.call(t.Context(), withTexts(texts, "configuration.store_change", etc+"/changes", id, "0")); err != nil {
			t.Fatal(err)
		}
	}
	got, err := m.dump(t.Context(), "configuration.read_history", etc+"/changes")
	for name, text := range want {
		if stored, ok := got["000002-a/"+name]; err != nil || !ok || stored != text || len(got) != len(want) {
			t.Fatalf("%v: %q", err, got)
		}
	}
}

func TestWriteConfigKeepsModesAndRefusesAnEditedFile(t *testing.T) {
	m, etc, sh := inTemporaryRoot(t)
	sh("echo old >linked; chmod 640 linked; ln -s ../linked ha.d/ha.cf; echo x >ha.d/haext.cf")
	old := files.Set{"ha.cf": "old\n", "haext.cf": "x\n"}
	included := files.Name(m.dir, etc+"/mirrors/r0")
	if err := m.WriteConfig(t.Context(), old, files.Set{"ha.cf": "new", included: `net { shared-secret "s"; }`}); err != nil {
		t.Fatal(err)
	}
	if got := sh("stat -c '%n %a' mirrors mirrors/*; ls -A ha.d; stat -c %a linked; cat linked"); got != "mirrors 755\nmirrors/r0 600\nha.cf\n640\nnew" {
		t.Error(got)
	}
	if set, err := m.ReadConfig(t.Context(), etc+"/mirr[o]rs/*"); err != nil || set.Find(included) == nil {
		t.Errorf("%v: %+v", err, set)
	}
	if err := m.WriteConfig(t.Context(), old, files.Set{"ha.cf": "other"}); err == nil || sh("cat ha.d/ha.cf") != "new" {
		t.Errorf("an edit was overwritten: %v", err)
	}
}

func TestSavedFilesAreRestored(t *testing.T) {
	m, etc, sh := inTemporaryRoot(t)
	const show = "find app other -printf '%p %y %m %s %l\n' | grep -v ' d ' | sort; stat -c %a app/dir"
	before := sh("mkdir -p app/dir other; chmod 750 app/dir; echo 1 >app/dir/f; echo 2 >app/conf; chmod 600 app/conf; echo 3 >other/f; ln -s ../other app/link; " + show)
	var paths []string
	for name := range strings.FieldsSeq("conf dir dir/f link link/f new new/f") {
		paths = append(paths, etc+"/app/"+name)
	}
	saved, err := m.SaveFiles(t.Context(), paths)
	if err != nil {
		t.Fatal(err)
	}
	sh("cd app; rm -r dir link; mkdir link new; touch link/f new/f dir; echo changed >conf; chmod 644 conf")
	for range 2 {
		if err := m.RestoreFiles(t.Context(), paths, saved); err != nil || sh(show) != before {
			t.Fatalf("%v:\n%s\nwant\n%s", err, sh(show), before)
		}
	}
}

func TestInUseIsRead(t *testing.T) {
	u := parseInUse("drbdd-pid 7\ndrbdd-line # drbdd with PID 7 uses these settings.\ndrbdd-line poll 0\nlistener *:80\nlistener 192.0.2.9:123\n" +
		"listener [::ffff:192.0.2.1]:80\nlistener 192.0.2.2%eth0:53\nlistener [2001:db8::1]%eth0:80\n")
	var listeners []string
	for _, ip := range u.Listeners {
		listeners = append(listeners, ip.String())
	}
	if u.Drbdd == nil || *u.Drbdd != "poll 0\n" || !slices.Equal(listeners, []string{"192.0.2.1", "192.0.2.2", "2001:db8::1"}) {
		t.Errorf("%+v", u)
	}
}

func FuzzConfigurationOutput(f *testing.F) {
	f.Add("ADEgYQAAeA==")
	f.Add("loaded {}\nup r0\n")
	f.Fuzz(func(t *testing.T, out string) {
		texts, _ := parseDump(out)
		if size := len(strings.Join(slices.Collect(maps.Values(texts)), "")); size > len(out) || !reflect.DeepEqual(parseInUse(out), parseInUse(out+"\n")) {
			t.Errorf("%q is misread", out)
		}
	})
}
