package rehearse

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestEveryActionHasACase fails when the core gets an action that the simulation neither carries out nor ignores by name.
func TestEveryActionHasACase(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	files, _ := filepath.Glob("../../cluster/*.go")
	method, cases, found := regexp.MustCompile(`(?m)^func \(.*?(\w+)\) action\(\)`), read("actions.go"), 0
	for _, file := range files {
		for _, match := range method.FindAllStringSubmatch(read(file), -1) {
			found++
			if !regexp.MustCompile(`\tcase [\w., ]*cluster\.` + match[1] + `[,:]`).MatchString(cases) {
				t.Errorf("actions.go has no case for cluster.%s; simulate that action, or say there why it cannot change a prediction", match[1])
			}
		}
	}
	if found == 0 {
		t.Error("no action was found in package cluster")
	}
}
