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

// TestDaemonDoesNotImportTools: the commands are clients of the daemon, so neither the daemon nor anything
// that it imports may depend on them. What both need belongs in a package below them, such as daemon/ctl.
func TestDaemonDoesNotImportTools(t *testing.T) {
	imports := productImports(t)
	for _, program := range []string{"heartbeatd", "drbdd"} {
		if chain := importChain(imports, program+"/daemon", program+"/tools"); chain != nil {
			t.Errorf("the daemon depends on the commands: %s", strings.Join(chain, " imports "))
		}
		if importChain(imports, program, program+"/tools") == nil {
			t.Errorf("%s does not seem to import its commands: are the paths right?", program)
		}
	}
}

// importChain returns a chain of imports that leads from a package to target or to a package below target.
// It returns nil if there is none.
func importChain(imports map[string][]string, from, target string) []string {
	seen := map[string]bool{}
	var search func(pkg string) []string
	search = func(pkg string) []string {
		if strings.HasPrefix(pkg+"/", target+"/") {
			return []string{pkg}
		}
		if seen[pkg] {
			return nil
		}
		seen[pkg] = true
		for _, next := range imports[pkg] {
			if chain := search(next); chain != nil {
				return append([]string{pkg}, chain...)
			}
		}
		return nil
	}
	return search(from)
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

// TestDaemonDoesNotImportAdmin: what the daemon and the verbs both need belongs in a package below them.
func TestDaemonDoesNotImportAdmin(t *testing.T) {
	imports := productImports(t)
	if chain := importChain(imports, "heartbeatd/daemon", adminDir); chain != nil {
		t.Errorf("the daemon depends on the verbs: %s", strings.Join(chain, " imports "))
	}
	if importChain(imports, "heartbeatd", adminDir) == nil {
		t.Error("heartbeatd does not seem to import the verbs: is the path right?")
	}
}
