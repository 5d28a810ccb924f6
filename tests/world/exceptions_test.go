package world_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"example.org/classicha.git/tests/kit/invariants"
	"example.org/classicha.git/tests/world"
)

func reportExceptions(t *testing.T, stats world.Stats) {
	t.Helper()
	invariants.Report(t, stats.Exceptions, "../..", invariants.World, invariants.Replication)
}

// TestExceptionsAreDocumented checks that the exceptions in the code and the rows of invariants.md are the same.
func TestExceptionsAreDocumented(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	call := regexp.MustCompile(`\.except\("?(\w+)`)
	var used []string
	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range call.FindAllSubmatch(source, -1) {
			used = append(used, string(match[1]))
		}
	}
	rows := invariants.Exceptions(t, "../..", invariants.World)
	slices.Sort(rows)
	slices.Sort(used)
	if used = slices.Compact(used); !slices.Equal(used, rows) {
		t.Errorf("the checkers use the exceptions %q, but invariants.md has rows for %q", used, rows)
	}
}
