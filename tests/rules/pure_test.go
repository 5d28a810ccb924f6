package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// pure lists the packages that decide (docs/architecture.md, "A pure core in a thin shell"). Their
// tests may do what they like.
var pure = []string{
	"heartbeatd/cluster/arbiter",
	"heartbeatd/cluster", "heartbeatd/wire/message", "heartbeatd/config", "heartbeatd/config/check", "heartbeatd/cluster/monitor", "heartbeatd/status/metrics", "heartbeatd/catalog/fence", "heartbeatd/cluster/outdate", "heartbeatd/cluster/quorum", "heartbeatd/tools/rehearse", "heartbeatd/status/timeline", "heartbeatd/admin/setup", "heartbeatd/tools/convert", "heartbeatd/catalog/ipaddr", "heartbeatd/catalog/addrword", "heartbeatd/catalog",
	"heartbeatd/status/health", "heartbeatd/status/overview", "heartbeatd/status/stopnote", "heartbeatd/wire/manifest", "heartbeatd/admin/storage", "heartbeatd/admin/storage/disks", "heartbeatd/catalog/services",
	"heartbeatd/service/backup", "heartbeatd/network/announce", "heartbeatd/config/tsigkey", "heartbeatd/wire/seal",
	"heartbeatd/cluster/plan", "heartbeatd/cluster/model",
	"heartbeatd/cluster/problem", "heartbeatd/admin/design", "heartbeatd/admin/files", "heartbeatd/status/proof",
	"drbdd/replica", "drbdd/replica/state", "drbdd/replica/gi", "drbdd/replica/size", "drbdd/replica/internal/actlog", "drbdd/replica/internal/currency", "drbdd/replica/internal/invariants", "drbdd/replica/internal/lag", "drbdd/replica/internal/metastore", "drbdd/replica/internal/pace", "drbdd/replica/internal/rangelock", "drbdd/replica/internal/sched", "drbdd/replica/internal/sumcache", "drbdd/metadata/chunksum", "drbdd/peer/meet", "drbdd/wire", "drbdd/wire/digest", "drbdd/metadata", "drbdd/metadata/v09", "drbdd/config",
	"internal/filetext", "internal/metrics", "internal/random", "internal/redact", "internal/sim", "internal/filetext/typed", "internal/wording",
}

// allowed is every import a pure package may have, besides pure packages of ours.
var allowed = map[string]bool{}

func init() {
	for _, pattern := range []string{"*", "*/*"} {
		dirs, _ := filepath.Glob("../../" + coreInternal + pattern)
		for _, dir := range dirs {
			pure = append(pure, strings.TrimPrefix(dir, "../../"))
		}
	}
	for _, p := range []string{
		"bufio", "bytes", "cmp", "compress/bzip2", "compress/zlib", "container/heap", "crypto/hmac", "crypto/md5",
		"crypto/sha1", "crypto/sha256", "crypto/sha512", "crypto/subtle", "encoding/base64", "encoding/binary", "encoding/hex", "encoding/json",
		"crypto/cipher", "crypto/hkdf", "golang.org/x/crypto/chacha20poly1305",
		"al.essio.dev/pkg/shellescape", "golang.org/x/text/encoding/unicode", "golang.org/x/text/transform",
		"github.com/prometheus/client_model/go", "github.com/prometheus/common/expfmt",
		"errors", "fmt", "hash", "hash/crc32", "io", "io/fs", "iter", "maps", "math", "math/bits", "net/netip", "net/url", "path",
		"regexp", "slices", "sort", "strconv", "strings", "text/tabwriter", "time", "unicode", "unicode/utf8",
	} {
		allowed[p] = true
	}
}

// clock is what of package time a pure package may not call.
var clock = map[string]bool{
	"Now": true, "Since": true, "Until": true, "Sleep": true, "After": true, "AfterFunc": true,
	"NewTimer": true, "NewTicker": true, "Tick": true,
}

func TestPurePackages(t *testing.T) {
	root := filepath.Join("..", "..")
	seen := 0
	for _, dir := range pure {
		files, _ := filepath.Glob(filepath.Join(root, dir, "*.go"))
		if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			seen++
			src, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range violations(t, name, src) {
				t.Error(v)
			}
		}
	}
	if seen < 20 {
		t.Errorf("only %d files looked at: are the paths right?", seen)
	}
}

// violations walks the syntax tree of one file.
func violations(t *testing.T, name string, src []byte) (v []string) {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, name, src, 0)
	if err != nil {
		t.Fatal(err)
	}
	report := func(n ast.Node, what string) {
		v = append(v, fset.Position(n.Pos()).String()+": a pure package must not "+what)
	}
	for _, im := range f.Imports {
		p, _ := strconv.Unquote(im.Path.Value)
		ours := false
		for _, d := range pure {
			ours = ours || p == "example.org/classicha.git/"+d
		}
		if !allowed[p] && !ours {
			report(im, "import "+p)
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			report(n, "start a goroutine")
		case *ast.ChanType:
			report(n, "use a channel")
		case *ast.SendStmt:
			report(n, "send on a channel")
		case *ast.SelectStmt:
			report(n, "select")
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && x.Obj == nil && clock[n.Sel.Name] {
				report(n, "call time."+n.Sel.Name)
			}
		}
		return true
	})
	return v
}

// TestViolationsAreSeen: the rule must be able to fail.
func TestViolationsAreSeen(t *testing.T) {
	bad := `package x
import ("os"; "time")
func f() { go f(); c := make(chan int); c <- 1; _ = time.Now(); os.Exit(1); select {} }`
	if v := violations(t, "bad.go", []byte(bad)); len(v) != 6 {
		t.Errorf("got %d violations, want 6: %q", len(v), v)
	}
}
