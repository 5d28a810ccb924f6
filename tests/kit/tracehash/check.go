package tracehash

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// Check compares the hashes of the seeds that have run with those in testdata/TEST.hashes, or rewrites that file if
// update is set. A failure shows how to repeat a seed, for which it needs the package and the variable that selects a seed.
func Check(t *testing.T, got Table, update bool, pkg, seedVariable string) {
	t.Helper()
	path := "testdata/" + t.Name() + ".hashes"
	command := fmt.Sprintf("go test -run '%s$' %s", t.Name(), pkg)
	var committed Table
	data, err := os.ReadFile(filepath.Clean(path))
	if err == nil {
		committed, err = Parse(data)
	}
	behaviour, texts := got.Compare(committed)
	if update {
		t.Logf("%s: the behaviour has changed in %d seeds, and only the texts in %d", path, len(behaviour), len(texts))
		if err := os.WriteFile(path, got.Format(), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if err != nil {
		t.Fatalf("%s: %v\nTo write the file again, run: %s -update", path, err, command)
	}
	report := func(seeds []uint64, what string) {
		t.Helper()
		if len(seeds) == 0 {
			return
		}
		t.Errorf("%d of %d seeds differ from %s: %s\n"+
			"To see the first difference, run this here, and with /tmp/old in a checkout without your change:\n"+
			"\t%s=%d %s -actions /tmp/new\n\tdiff /tmp/old /tmp/new | head\n"+
			"If the change is intended, run make sim-hashes, and say in the commit message why the hashes change.",
			len(seeds), len(got), path, what, seedVariable, seeds[0], command)
	}
	report(behaviour, "the BEHAVIOUR has changed. A commit that only restructures must not do that.")
	report(texts, "only log lines or other TEXTS have changed. The behaviour of these seeds is the same.")
}
