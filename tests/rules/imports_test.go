package rules

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const ownImportPrefix = "example.org/classicha.git/"

// productImports maps each package of the product to the packages that its non-test files import.
// Our own packages are named by their directory, such as heartbeatd/daemon.
func productImports(t *testing.T) map[string][]string {
	t.Helper()
	root := filepath.Join("..", "..")
	imports := map[string][]string{}
	visit := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		dir := strings.TrimPrefix(filepath.Dir(name), root+"/")
		for _, im := range f.Imports {
			path, _ := strconv.Unquote(im.Path.Value)
			imports[dir] = append(imports[dir], strings.TrimPrefix(path, ownImportPrefix))
		}
		return nil
	}
	for _, dir := range []string{"drbdd", "heartbeatd", "internal"} {
		if err := filepath.WalkDir(filepath.Join(root, dir), visit); err != nil {
			t.Fatal(err)
		}
	}
	return imports
}

// TestOnlyMountsImportsMountinfo keeps the library's functions that access a mount point, and so can hang
// on it, out of the product.
func TestOnlyMountsImportsMountinfo(t *testing.T) {
	var importers []string
	for dir, imports := range productImports(t) {
		if slices.Contains(imports, "github.com/moby/sys/mountinfo") {
			importers = append(importers, dir)
		}
	}
	if !slices.Equal(importers, []string{"internal/mounts"}) {
		t.Errorf("mountinfo is imported by %q; only internal/mounts may import it", importers)
	}
}

const adminDir = "heartbeatd/admin"

// TestOnlyHostImportsRemote keeps every request of a verb behind the interface that has a twin in memory.
func TestOnlyHostImportsRemote(t *testing.T) {
	var importers []string
	for dir, imports := range productImports(t) {
		if strings.HasPrefix(dir, adminDir+"/") && slices.Contains(imports, "heartbeatd/admin/remote") {
			importers = append(importers, dir)
		}
	}
	if !slices.Equal(importers, []string{adminDir + "/host"}) {
		t.Errorf("remote is imported by %q; within admin, only host may import it", importers)
	}
}
