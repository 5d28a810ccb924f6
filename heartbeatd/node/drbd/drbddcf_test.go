package drbd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/config/drbddcf"
)

func putFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestDrbddIsAskedAboutItsFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, drbddcf.Name)
	putFile(t, dir+"/drbdd", `#!/bin/sh
[ "$3" = --check ] || exit 2
if grep -q 6s "$2"; then echo "drbdd: $2:2:1: no number; write 6"; exit 1; fi
`)
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for text, want := range map[string]bool{"evict-after 6\n": false, "\nevict-after 6s\n": true} {
		putFile(t, file, text)
		if f, refused := refusalOf(t.Context(), file, "a"); refused != want || refused && (f.Pos.Line != 2 || f.Remedy != "write 6") {
			t.Errorf("%q: %+v", text, f)
		}
	}
}

func TestSettingsThatDrbddDoesNotUseAreReported(t *testing.T) {
	file, run := filepath.Join(t.TempDir(), drbddcf.Name), t.TempDir()
	putFile(t, file, "poll 0\nevict-after 6\n")
	putFile(t, filepath.Join(run, drbddcf.Name), drbddcf.Read("poll 0").Publish("7"))
	putFile(t, filepath.Join(run, drbddcf.PIDName), "7\n")
	if found := unusedSettings(file, run, "a", nil); len(found) != 1 || !strings.HasSuffix(found[0].Text, "for evict-after") {
		t.Errorf("%+v", found)
	}
}
