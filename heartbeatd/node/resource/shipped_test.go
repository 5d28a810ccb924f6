package resource

import (
	"os"
	"path/filepath"
	"testing"

	resourced "example.org/classicha.git/resource.d"
)

func TestStatusIsSkippedOnlyForAShippedScriptOfAStoppedGroup(t *testing.T) {
	shipped, err := resourced.Scripts.ReadFile("drbddisk")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, edit string
		stopped    bool
		want       string
	}{
		{"a stopped group", "", true, "start\n"},
		{"a group that may run", "", false, "status\nstart\n"},
		{"an edited script", "# edited\n", true, "status\nstart\n"},
	} {
		e := newEnv(t, quick(Options{}))
		dir, calls := filepath.Join(e.r.o.HaDir, "resource.d"), filepath.Join(t.TempDir(), "calls")
		// The script begins by reading hafuncs, so this one can record the operation in its place.
		for name, text := range map[string]string{"drbddisk": string(shipped) + c.edit, "hafuncs": "echo $2 >>" + calls + "; exit 0\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		res := e.r.TakeGroup(t.Context(), group("node1", "drbddisk::r0"), GroupOptions{Stopped: c.stopped})
		if got, _ := os.ReadFile(calls); !res.OK || string(got) != c.want {
			t.Errorf("%s: the calls are %q, want %q; the result is %+v", c.name, got, c.want, res)
		}
	}
}
