package simworld

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const specsDir = "../../../docs/specs/"

// exceptionsInCode returns, for each constant of type exception, how often the checkers use it.
func exceptionsInCode(t *testing.T) map[string]int {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	uses := map[string]int{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if name := declaredException(t, n); name != "" {
				names = append(names, name)
			}
			if name, ok := usedException(n); ok && name == "" {
				t.Errorf("a checker in package simworld passes an exception that is not one of the constants")
			} else if ok {
				uses[name]++
			}
			return true
		})
	}
	declared := map[string]int{}
	for _, name := range names {
		declared[name] = uses[name]
	}
	return declared
}

// declaredException returns the name of the exception that n declares, if it declares one.
func declaredException(t *testing.T, n ast.Node) string {
	t.Helper()
	spec, ok := n.(*ast.ValueSpec)
	if !ok || len(spec.Values) != 1 {
		return ""
	}
	if typ, ok := spec.Type.(*ast.Ident); !ok || typ.Name != "exception" {
		return ""
	}
	name := spec.Names[0].Name
	if text, ok := spec.Values[0].(*ast.BasicLit); !ok || text.Value != strconv.Quote(name) {
		t.Errorf("the value of exception %s must be its name", name)
	}
	return name
}

// usedException reports whether n applies an exception. The name is empty if the argument is not an identifier.
func usedException(n ast.Node) (name string, ok bool) {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return "", false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || method.Sel.Name != "except" && method.Sel.Name != "allowSplitBrain" {
		return "", false
	}
	if arg, ok := call.Args[0].(*ast.Ident); ok {
		return arg.Name, true
	}
	return "", true
}

// TestExceptionsAreDocumented checks that the exceptions in the code and the rows of invariants.md are the same,
// and that the links of the rows lead to headings of the manual.
func TestExceptionsAreDocumented(t *testing.T) {
	page, err := os.ReadFile(specsDir + "invariants.md")
	if err != nil {
		t.Fatal(err)
	}
	_, mirror, _ := strings.Cut(string(page), "\n## 3. The mirror\n")
	mirror, _, _ = strings.Cut(mirror, "\n## ")
	inCode := exceptionsInCode(t)
	if len(inCode) == 0 {
		t.Fatal("found no exceptions in the code")
	}
	link := regexp.MustCompile(`\]\(([^)#]+)#([^)]+)\)`)
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|.*").FindAllStringSubmatch(mirror, -1) {
		name := row[1]
		if inCode[name] == 0 {
			t.Errorf("invariants.md has a row for %s, but no checker uses that exception, or the row is there twice", name)
		}
		delete(inCode, name)
		for _, m := range link.FindAllStringSubmatch(row[0], -1) {
			manual, err := os.ReadFile(specsDir + m[1])
			if heading := "# " + strings.ReplaceAll(m[2], "-", " ") + "\n"; err != nil || !strings.Contains(strings.ToLower(string(manual)), heading) {
				t.Errorf("the row of %s links to %s#%s, which does not exist", name, m[1], m[2])
			}
		}
	}
	for name := range inCode {
		t.Errorf("exception %s needs a row in section 3 of docs/specs/invariants.md", name)
	}
}
