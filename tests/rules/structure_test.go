package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const coreInternal = "heartbeatd/cluster/internal/"

// productFiles parses the files in dir that match a pattern and are no tests.
func productFiles(t *testing.T, dir string, patterns ...string) map[string]*ast.File {
	t.Helper()
	files := map[string]*ast.File{}
	for _, pattern := range patterns {
		names, _ := filepath.Glob(filepath.Join("../..", dir, pattern))
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files[name] = file
		}
	}
	if len(files) == 0 {
		t.Fatalf("%s has no files %q", dir, patterns)
	}
	return files
}

func TestLayersOfTheCore(t *testing.T) {
	layer := func(pkg string) int { // The mechanisms are below all of these.
		first, _, _ := strings.Cut(strings.TrimPrefix(pkg, coreInternal), "/")
		return slices.Index([]string{"state", "safety", "policy", "coretest"}, first)
	}
	for pkg, imports := range productImports(t) {
		for _, other := range imports {
			isPolicy := layer(other) >= 0 && slices.Contains([]string{"classic", "pergroup", "legacy", "unmanaged"}, filepath.Base(other))
			if strings.HasPrefix(pkg, coreInternal) && (layer(other) > layer(pkg) || isPolicy || other == "heartbeatd/cluster") {
				t.Errorf("%s must not import %s; declare the methods that it needs in an interface", pkg, other)
			}
		}
	}
}

func TestInterfacesToHigherLayersAreSmall(t *testing.T) {
	files := productFiles(t, coreInternal, "state/*/*.go", "safety/*/*.go", "policy/*/*.go")
	maps.Copy(files, productFiles(t, "heartbeatd/daemon/internal", "*/*.go"))
	for name, file := range files {
		for node := range ast.Preorder(file) {
			if i, ok := node.(*ast.InterfaceType); ok && i.Methods.NumFields() > 15 {
				t.Errorf("%s has an interface with more than 15 methods", name)
			}
		}
	}
}

// size describes the central type of a package.
type size struct {
	methods, filesWithMethods, fields, files int
	holders                                  []string // These types have a pointer to it, and these functions take one.
}

func measure(files map[string]*ast.File, central string) size {
	has := func(list *ast.FieldList) bool {
		return list != nil && slices.ContainsFunc(list.List, func(f *ast.Field) bool { return types.ExprString(f.Type) == "*"+central })
	}
	s := size{files: len(files)}
	for _, file := range files {
		before := s.methods
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if has(node.Recv) {
					s.methods++
				} else if has(node.Type.Params) {
					s.holders = append(s.holders, node.Name.Name)
				}
			case *ast.TypeSpec:
				if body, ok := node.Type.(*ast.StructType); ok && node.Name.Name == central {
					s.fields = body.Fields.NumFields()
				} else if ok && has(body.Fields) {
					s.holders = append(s.holders, node.Name.Name)
				}
			}
		}
		s.filesWithMethods += min(s.methods-before, 1)
	}
	slices.Sort(s.holders)
	return s
}

func countLines(t *testing.T, files map[string]*ast.File) (lines int) {
	t.Helper()
	for name := range files {
		text, err := os.ReadFile(filepath.Clean(name))
		if err != nil {
			t.Fatal(err)
		}
		lines += strings.Count(string(text), "\n")
	}
	return lines
}

// TestCeilings keeps state and rules in the components. The holders only forward, or check invariants in tests.
func TestCeilings(t *testing.T) {
	node, daemon := measure(productFiles(t, "heartbeatd/cluster", "*.go"), "Node"), measure(productFiles(t, "heartbeatd/daemon", "*.go"), "Daemon")
	replica := productFiles(t, "drbdd/replica", "*.go")
	backing, volume, resource := measure(replica, "backing"), measure(replica, "volume"), measure(replica, "Resource")
	t.Logf("Node: %+v; Daemon: %+v", node, daemon)
	for what, c := range map[string]struct{ got, most int }{
		"methods of Node":            {node.methods, 160},
		"files with methods of Node": {node.filesWithMethods, 30},
		"files of package cluster":   {node.files, 45},
		"methods of Daemon":          {daemon.methods, 85},
		"fields of Daemon":           {daemon.fields, 40},
		"methods of backing":         {backing.methods, 62},
		"fields of backing":          {backing.fields, 31},
		"methods of volume":          {volume.methods, 208},
		"methods of Resource":        {resource.methods, 133},
		"lines of package replica":   {countLines(t, replica), 15100},
	} {
		t.Logf("%d %s", c.got, what)
		if c.got == 0 || c.got > c.most {
			t.Errorf("there are %d %s, want at most %d; move code into a component", c.got, what, c.most)
		}
	}
	const allowed = "checkAction checkGroup checkPeer facts firstViolation outlet transportOutput backend newClients"
	if got := strings.Join(append(node.holders, daemon.holders...), " "); got != allowed {
		t.Errorf("these hold or take a *Node or a *Daemon: %s; want only: %s", got, allowed)
	}
}
