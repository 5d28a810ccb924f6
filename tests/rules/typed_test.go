package rules

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// typedPackage is the product code of a package, with its types.
type typedPackage struct {
	path  string // It is relative to the module.
	files []*ast.File
	info  *types.Info
	pkg   *types.Package
}

// typeChecker checks packages against the compiler's export data for their imports.
type typeChecker struct {
	fset   *token.FileSet
	config types.Config
}

// loadTyped returns the packages that match the patterns, which are relative to the module.
func loadTyped(t *testing.T, patterns ...string) (*typeChecker, []typedPackage) {
	t.Helper()
	const format = "{{.ImportPath}}\t{{.Export}}\t{{if not .DepOnly}}{{join .GoFiles \" \"}}{{end}}"
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-export", "-deps", "-f", format}, patterns...)...)
	list.Dir, list.Stderr = "../..", os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	c := &typeChecker{fset: token.NewFileSet()}
	c.config.Importer = importer.ForCompiler(c.fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(filepath.Clean(exports[path])) })
	var all []typedPackage
	for line := range strings.Lines(string(out)) { // A package comes after its imports.
		f := strings.Split(line, "\t")
		exports[f[0]] = f[1]
		path, sources := strings.TrimPrefix(f[0], ownImportPrefix), map[string]any{}
		for name := range strings.FieldsSeq(f[2]) {
			sources[filepath.Join("../..", path, name)] = nil
		}
		if len(sources) > 0 {
			all = append(all, c.check(t, path, sources))
		}
	}
	return c, all
}

// check parses and checks one package. A nil source is read from its file.
func (c *typeChecker) check(t *testing.T, path string, sources map[string]any) typedPackage {
	t.Helper()
	p := typedPackage{path: path, info: &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}}
	for name, source := range sources {
		file, err := parser.ParseFile(c.fset, name, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		p.files = append(p.files, file)
	}
	var err error
	if p.pkg, err = c.config.Check(ownImportPrefix+path, c.fset, p.files, p.info); err != nil {
		t.Fatal(err)
	}
	return p
}

// at returns the place of a node for a message.
func (c *typeChecker) at(node ast.Node) string {
	return strings.TrimPrefix(c.fset.Position(node.Pos()).String(), "../../")
}
