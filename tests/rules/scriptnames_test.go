package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mayNameScripts are the catalog with its table of services, the packages that write haresources, and the package that
// implements the address scripts.
var mayNameScripts = []string{"heartbeatd/catalog", "heartbeatd/catalog/services",
	"heartbeatd/tools/convert", "heartbeatd/admin/setup", "heartbeatd/catalog/ipaddr"}

// scriptName matches a string that only serves to recognize a resource. Some names are ordinary words in lower case.
var scriptName = regexp.MustCompile(`^.(OCF|IPaddr|Route|Compose|VirtualMachine|Delay|MailTo|` +
	`(?i:IPaddr2|IPv6addr|IPsrcaddr|drbddisk|drbdupper|Filesystem|LVM|LVM-activate|Raid1|SendArp|portblock|WakeOnLan)).$`)

// TestOnlyTheCatalogKnowsScriptNames makes features ask for a resource's Spec. A comparison with a name would miss the
// other spellings of that resource.
func TestOnlyTheCatalogKnowsScriptNames(t *testing.T) {
	fset, permitted := token.NewFileSet(), 0
	for dir := range productImports(t) {
		names, _ := filepath.Glob(filepath.Join("../..", dir, "*.go"))
		for _, name := range names {
			if !strings.HasPrefix(dir, "heartbeatd/") || strings.HasSuffix(dir, "test") || strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for node := range ast.Preorder(file) {
				switch literal, ok := node.(*ast.BasicLit); {
				case !ok || !scriptName.MatchString(literal.Value):
				case slices.Contains(mayNameScripts, dir):
					permitted++
				default:
					t.Errorf("%s: %s belongs in the catalog; use the resource's Spec", fset.Position(node.Pos()), literal.Value)
				}
			}
		}
	}
	if permitted == 0 {
		t.Error("the rule does not even find the names in the catalog")
	}
}
