package rules

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestOnlyProcKillsAProcessGroup keeps the handling of reused PIDs and unkillable processes in one place.
func TestOnlyProcKillsAProcessGroup(t *testing.T) {
	killsGroup := regexp.MustCompile(`\.(Kill|FindProcess)\((int\()?(-|0,)`)
	repo := os.DirFS("../..")
	var packages []string
	visit := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(repo, name)
		if killsGroup.Match(text) {
			packages = append(packages, path.Dir(name))
		}
		return err
	}
	for _, dir := range []string{"drbdd", "heartbeatd", "internal"} {
		if err := fs.WalkDir(repo, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	if packages = slices.Compact(packages); !slices.Equal(packages, []string{"internal/proc"}) {
		t.Errorf("%q signal a process group; only internal/proc may, so use proc.Run", packages)
	}
}
