package check

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// A secret that a user can copy from the manual or from a sample must be in the table.
func TestSecretsOfTheManualAreKnown(t *testing.T) {
	example := regexp.MustCompile(`(?m)(?:^|['"])[0-9]+ (?:sha1|md5) ([a-zA-Z0-9][\w!-]*)|shared\\?-secret +"(\w[\w -]*)"`)
	found := 0
	for _, dir := range []string{"../../../docs", "../../../etc"} {
		err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Base(filepath.Dir(name)) == "specs" {
				return err
			}
			text, err := os.ReadFile(name)
			for _, m := range example.FindAllStringSubmatch(string(text), -1) {
				if found++; m[2] != "REDACTED" && !IsPublishedSecret(m[1]+m[2]) {
					t.Errorf("%s has the secret %q; add it to the table in published.go", name, m[1]+m[2])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 2 {
		t.Errorf("found only %d examples", found)
	}
}
