package rules

import (
	"go/ast"
	"go/types"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers returns the folders of each program, highest first, from the tree in the architecture.
func layers(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile("../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	folders := map[string][]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(heartbeatd|drbdd)/(\\w+)/` \\|").FindAllStringSubmatch(string(text), -1) {
		folders[row[1]] = append(folders[row[1]], row[2])
	}
	return folders
}

func subfolders(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir("../../" + dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && e.Name() != "testdata" {
			names = append(names, e.Name())
		}
	}
	return names
}

// testHelpers are imported only by tests, so they may import anything.
var testHelpers = regexp.MustCompile(`/\w+test$`)

func TestAFolderImportsOnlyFoldersBelowIt(t *testing.T) {
	folders := layers(t)
	for _, program := range []string{"heartbeatd", "drbdd"} {
		if got := subfolders(t, program); !slices.Equal(got, slices.Sorted(slices.Values(folders[program]))) {
			t.Errorf("%s has the folders %q, but architecture.md lists %q", program, got, folders[program])
		}
	}
	// heartbeatd reads drbdd's files and status, and both use the shared packages.
	tops := []string{"tests", "heartbeatd", "drbdd", "internal"}
	rank := func(pkg string) []int {
		parts := strings.Split(pkg+"/", "/")
		return []int{slices.Index(tops, parts[0]), slices.Index(folders[parts[0]], parts[1])}
	}
	for pkg, imports := range productImports(t) {
		for _, other := range imports {
			if rank(other)[0] >= 0 && slices.Compare(rank(other), rank(pkg)) < 0 && !testHelpers.MatchString(pkg) {
				t.Errorf("%s imports %s, which is above it; move what both need into a lower folder", pkg, other)
			}
		}
	}
}

func TestCeilingsOfFolders(t *testing.T) {
	most := map[string]int{"heartbeatd": 12, "drbdd": 11, "internal": 26, "heartbeatd/cluster/internal": 7,
		coreInternal + "mechanism": 25, "heartbeatd/daemon/internal": 26}
	var visit func(dir string)
	visit = func(dir string) {
		names := subfolders(t, dir)
		limit, listed := most[dir]
		if !listed {
			limit = 15
		}
		if len(names) > limit {
			t.Errorf("%s has %d folders, want at most %d; merge two of them", dir, len(names), limit)
		}
		for _, name := range names {
			visit(path.Join(dir, name))
		}
	}
	for _, dir := range []string{"heartbeatd", "drbdd", "internal"} {
		visit(dir)
	}
}

// TestTheCoreHasOneVocabulary forbids "type T other.T", "type T = other.T", "const C = other.C" and "const C = T(other.C)".
func TestTheCoreHasOneVocabulary(t *testing.T) {
	forwards := regexp.MustCompile(`^(\w+\()?[a-z]\w*\.[A-Z]\w*\)?$`)
	for name, file := range productFiles(t, "heartbeatd/cluster", "*.go", "model/*.go") {
		for _, decl := range file.Decls {
			list, ok := decl.(*ast.GenDecl)
			if !ok {
				continue
			}
			for _, spec := range list.Specs {
				var meanings []ast.Expr
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					meanings = []ast.Expr{spec.Type}
				case *ast.ValueSpec:
					meanings = spec.Values
				}
				for _, meaning := range meanings {
					if text := types.ExprString(meaning); forwards.MatchString(text) && !strings.HasPrefix(text, "time.") {
						t.Errorf("%s gives %s a second name; declare it once, in package model", name, text)
					}
				}
			}
		}
	}
}

// TestNoCodeTestsForAnOldRelease looks for versions before 0.6.0 in the product's strings.
func TestNoCodeTestsForAnOldRelease(t *testing.T) {
	old := regexp.MustCompile(`^.0\.[1-5]\.\d+.$`)
	for pkg := range productImports(t) {
		for name, file := range productFiles(t, pkg, "*.go") {
			for node := range ast.Preorder(file) {
				if literal, ok := node.(*ast.BasicLit); ok && old.MatchString(literal.Value) {
					t.Errorf("%s names the release %s, whose nodes are not supported", name, literal.Value)
				}
			}
		}
	}
}
