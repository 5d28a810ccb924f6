package sysenv

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMissingPartsOfClusterGlue(t *testing.T) {
	empty, glue := t.TempDir(), t.TempDir()
	if err := os.Mkdir(filepath.Join(glue, "stonith2"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"stonith", "stonith2/meatware.so"} {
		if err := os.WriteFile(filepath.Join(glue, name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ typ, programs, plugins, want string }{
		{"meatware", empty, empty, "the program stonith"},
		{"ssh", empty, empty, "the program stonith"},
		{"meatware", empty, glue, "the program stonith"},
		{"ssh", glue, glue, "the plugin ssh.so"},
		{"meatware", glue, glue, ""},
		{"meatware", glue, empty, ""},
		{"null", empty, empty, ""},
		{"external/ipmi", empty, empty, ""},
		{"fence_ipmilan", empty, empty, ""},
	} {
		if got := stonithLacks(c.typ, []string{c.programs}, []string{c.plugins}); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
