package rules

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The sync of uutils ignores its operands unless it has -d or -f. It then waits for all file systems, also suspended ones.
func TestSyncAlwaysHasAnOption(t *testing.T) {
	bare := regexp.MustCompile(`(?m)(^\s*|[;&|] |-exec )sync( ("\$|\{\}|[./]|\w+$)|$)|"sync "\+|\{"sync", [^"]`)
	root := os.DirFS("../..")
	for _, dir := range []string{"heartbeatd", "etc", "resource.d"} {
		err := fs.WalkDir(root, dir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			for _, call := range bare.FindAll(text, -1) {
				t.Errorf("%s: %q needs -d for a file, or -f for a directory", name, call)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
