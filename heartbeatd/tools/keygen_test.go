package tools

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
)

// TestHbKeygen: what it prints is an authkeys without a warning, and no secret comes twice.
func TestHbKeygen(t *testing.T) {
	seen := map[string]bool{}
	for _, args := range [][]string{nil, {"-n", "1"}, {"-n15"}, {"--number=0"}} {
		var out, errs bytes.Buffer
		if code := HbKeygen(args, "", &out, &errs); code != 0 || errs.Len() > 0 {
			t.Fatalf("hb_keygen %q: %d %s", args, code, errs.String())
		}
		if !regexp.MustCompile(`^auth ([0-9]+)\n[0-9]+ sha1 [0-9a-f]{40}\n$`).MatchString(out.String()) {
			t.Errorf("hb_keygen %q prints %q", args, out.String())
		}
		keys, found := config.ParseAuthkeys("authkeys", out.Bytes(), 0o600)
		if len(found) > 0 {
			t.Fatalf("%+v", found)
		}
		secret := string(keys.ByNum[keys.Current].Secret)
		if seen[secret] {
			t.Errorf("%s came twice", secret)
		}
		seen[secret] = true
	}
}

// TestKeygenFile: the file is for its owner only, and an existing one is replaced on demand only.
func TestKeygenFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "auth keys; $(x)")
	keygen := func(want int, says string, args ...string) {
		t.Helper()
		var out, errs bytes.Buffer
		if code := HbKeygen(args, "", &out, &errs); code != want || out.Len() > 0 || !strings.Contains(errs.String(), says) || (says == "") != (errs.Len() == 0) {
			t.Errorf("hb_keygen %q: exit code %d, want %d\n%s%s\nwant %q", args, code, want, out.String(), errs.String(), says)
		}
	}
	read := func() string {
		t.Helper()
		st, err := os.Stat(file)
		if err != nil || st.Mode() != 0o600 {
			t.Fatalf("%v %v, want mode 600", st, err)
		}
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	keygen(0, "", "-o", file)
	first := read()
	keygen(1, "exists, and nodes that use it would reject a new key; use -f to replace it", "-o", file)
	if read() != first {
		t.Error("the file was replaced without -f")
	}
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(dir, "link")
	if err := os.Symlink(file, link); err != nil {
		t.Fatal(err)
	}
	keygen(0, "", "-f", "-o", link)
	if read() == first {
		t.Error("the file was not replaced with -f")
	}
	if st, err := os.Lstat(link); err != nil || st.Mode()&os.ModeSymlink == 0 {
		t.Errorf("the link is gone: %v %v", st, err)
	}
	keygen(1, "no such file", "-o", filepath.Join(dir, "none", "authkeys"))
	keygen(1, "is not a regular file; it was not changed", "-f", "-o", dir)
	keygen(2, `-n "16" is not a valid key number; use 0 to 15`, "-n", "16")
	keygen(2, `-n "-1" is not a valid key number`, "-n", "-1")
	keygen(2, `-o "": the file name is empty`, "-o", "")
	keygen(2, `unexpected argument "authkeys"; to write a file, use -o authkeys`, "authkeys")
	keygen(2, "invalid option -- 'x'", "-x")
	if left, _ := filepath.Glob(dir + "/.*"); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestHbKeygenForAWitness(t *testing.T) {
	dir := t.TempDir()
	run := func(want int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		if code := HbKeygen(args, dir, &out, &out); code != want {
			t.Fatalf("%v: exit code %d: %s", args, code, &out)
		}
		return out.String()
	}
	run(keygenFailed, "--witness")
	run(keygenDone, "-o", dir+"/authkeys")
	run(keygenFailed, "--witness", "-fo", dir+"/authkeys")
	own, _ := os.ReadFile(dir + "/authkeys") //nolint:gosec // The test has made the directory.
	keys, _ := config.ParseAuthkeys("authkeys", own, 0o600)
	if got := run(keygenDone, "--witness"); got != witness.KeyFile(keys) {
		t.Errorf("got %q", got)
	}
}
