package rules

import (
	"go/ast"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "example.org/classicha.git/"

// TestDrbddHasNoMutations checks that a release build of drbdd contains no code that breaks a rule on purpose.
// The replication core has no switches for that: its mutations are wrappers in package simworld.
func TestDrbddHasNoMutations(t *testing.T) {
	checkLinksNoTestCode(t, "drbdd", "drbdd/replica", "drbdd/replica/simworld/", "internal/sim/", "tests/")
}

// TestHeartbeatdHasNoMutations checks the same for heartbeatd. The cluster core has switches, so an ordinary build must
// take the file that makes them constant false, and no code may read the switch in another way.
func TestHeartbeatdHasNoMutations(t *testing.T) {
	checkLinksNoTestCode(t, "heartbeatd", "heartbeatd/cluster", "tests/", coreInternal+"coretest") // hb_sim uses internal/sim.
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{join .GoFiles " "}}`, module+coreInternal+"mutation").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	files := strings.Fields(string(out))
	if !slices.Contains(files, "off.go") || slices.Contains(files, "on.go") {
		t.Errorf("an ordinary build must have off.go and not on.go, but it has %q", files)
	}
	for name, file := range productFiles(t, "heartbeatd/cluster", "*.go", "*/*/*.go", "*/*/*/*.go") {
		for node := range ast.Preorder(file) {
			if field, ok := node.(*ast.SelectorExpr); ok && field.Sel.Name == "Broken" && filepath.Base(name) != "settings.go" {
				t.Errorf("%s: this use of the mutation switch would be in a release; call Mutated instead", name)
			}
		}
	}
}

// checkLinksNoTestCode checks that a program links its core, and no package from the directories forTests.
func checkLinksNoTestCode(t *testing.T, program, core string, forTests ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", module+program).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	linked := strings.Fields(string(out))
	if !slices.Contains(linked, module+core) {
		t.Fatalf("go list does not name %s: %q", core, linked)
	}
	for _, pkg := range linked {
		for _, testOnly := range forTests {
			if strings.HasPrefix(pkg+"/", module+testOnly) {
				t.Errorf("%s links %s, which is for tests only", program, pkg)
			}
		}
	}
}
