package rules

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A wrapper such as runuser starts the program test instead of the shell's builtin. That of uutils ignores supplementary
// groups and ACLs.
func TestNothingRunsTheProgramTest(t *testing.T) {
	program := regexp.MustCompile(`\b(as_owner|runuser|setpriv|sudo|timeout|env|xargs|nsenter|unshare|chroot|flock|exec|execdir)( [^\s;&|'#]+)*? (test|\[) +[-!]` +
		`|bin/(test|\[) |"(test|\[)", "[-!]`)
	root := os.DirFS("../..")
	for _, dir := range []string{"heartbeatd", "drbdd", "internal", "etc", "resource.d"} {
		err := fs.WalkDir(root, dir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			for _, call := range program.FindAll(text, -1) {
				t.Errorf("%s: %q runs the program test; use the builtin, with sh -c", name, call)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
