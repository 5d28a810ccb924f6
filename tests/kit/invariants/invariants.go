// Package invariants reports the exceptions of the checkers by their rows in docs/specs/invariants.md.
package invariants

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/internal/sim"
)

// These are the headings under which the page lists the exceptions of each simulation.
const (
	Cluster     = "## 2. What `haext.cf` adds"
	Replication = "## 3. The mirror"
	World       = "## 4. Both together"
)

var row = regexp.MustCompile("(?m)^\\| `(\\w+)` \\|")

// Exceptions returns the names of the rows under the headings. root is the path to the top of the repository.
func Exceptions(t *testing.T, root string, headings ...string) (names []string) {
	t.Helper()
	page, err := os.ReadFile(root + "/docs/specs/invariants.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, heading := range headings {
		_, section, found := strings.Cut(string(page), "\n"+heading+"\n")
		if !found {
			t.Fatalf("invariants.md has no heading %q", heading)
		}
		section, _, _ = strings.Cut(section, "\n## ")
		for _, match := range row.FindAllStringSubmatch(section, -1) {
			names = append(names, match[1])
		}
	}
	return names
}

// Report logs how often each exception under the headings has applied. It fails the test if one without a row has applied.
// make sim shows the messages that start with "checker exceptions".
func Report(t *testing.T, applied sim.Tally, root string, headings ...string) {
	t.Helper()
	names := Exceptions(t, root, headings...)
	var counts strings.Builder
	for _, name := range names {
		fmt.Fprintf(&counts, " %s=%d", name, applied[name])
	}
	t.Logf("checker exceptions in %s:%s", t.Name(), &counts)
	for name := range applied {
		if !slices.Contains(names, name) {
			t.Errorf("exception %s needs a row in docs/specs/invariants.md", name)
		}
	}
}
