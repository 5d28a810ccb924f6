package rules

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

const replicaInternal = "drbdd/replica/internal/"

// ownerRule returns what is wrong with one node of a package, or "".
type ownerRule func(p *typedPackage, node ast.Node) string

func (c *typeChecker) violations(p *typedPackage, rules ...ownerRule) (list []string) {
	for _, file := range p.files {
		for node := range ast.Preorder(file) {
			for _, rule := range rules {
				if what := rule(p, node); what != "" {
					list = append(list, c.at(node)+": "+what)
				}
			}
		}
	}
	return list
}

// TestStateHasOneOwner checks the rules of "Who owns which state" in docs/architecture.md. It then checks that each rule
// notices a violation.
func TestStateHasOneOwner(t *testing.T) {
	c, packages := loadTyped(t, "./heartbeatd/cluster", "./"+coreInternal+"...", "./drbdd/replica", "./"+replicaInternal+"...")
	rulesOf := func(path string) []ownerRule {
		switch {
		case strings.HasSuffix(path, "test"): // It supports tests.
			return nil
		case path == "drbdd/replica":
			return []ownerRule{longConstructor, changesMetadata}
		case slices.Contains([]string{"metastore", "sumcache", "sched", "rangelock"}, strings.TrimPrefix(path, replicaInternal)):
			return []ownerRule{longConstructor, exposesState}
		case strings.HasPrefix(path, replicaInternal):
			return []ownerRule{longConstructor}
		}
		return []ownerRule{longConstructor, writesOtherComponent, missingDependency}
	}
	for _, p := range packages {
		for _, v := range c.violations(&p, rulesOf(p.path)...) {
			t.Error(v)
		}
	}

	const core, replica, store = "heartbeatd/cluster", "drbdd/replica", replicaInternal + "metastore"
	imports := map[string]string{core: coreInternal + "state/roster", replica: "drbdd/metadata", store: "drbdd/metadata"}
	for _, bad := range []struct{ path, code, want string }{
		{core, `func f(p *x.Peer) { p.Claims.Known = true }`, "changes"},
		{core, `func f(p *x.Peer) { p.Graces++ }`, "changes"},
		{core, `func f(p *x.Peer) { c := p.Claims; c.Groups.Held[0] = true }`, "changes"},
		{core, `func f(p *x.Peer) { c := &p.Claims; *c = x.Claims{} }`, "changes"},
		{core, `func f(p *x.Peer) *bool { return &p.Serves }`, "changes"},
		{core, `func f(r *x.Roster) { delete(r.ByName, "a") }`, "changes"},
		{core, `func f(p *x.Peer) { c := p.Claims; c.Known = true; p.Claims.Reported(c) }`, ""},
		{core, `var _ = x.Deps{Conf: nil}`, "lacks Clock"},
		{core, `func NewThing(a, b, c, d, e, f x.Link) {}`, "6 arguments"},
		{replica, `func f(b *x.Bitmap) { b.Set(0, 1) }`, "uses the bitmap"},
		{replica, `type disk struct{ super x.Superblock }`, "keeps"},
		{replica, `type disk struct{ bitmap *x.Bitmap }`, "keeps"},
		{store, `type Store struct{ Flags x.Flags }`, "exported field"},
		{store, `func UUIDs() *x.UUIDs { return nil }`, "returns a pointer"},
		{store, `type D interface{ A(); B(); C(); D(); E(); F(); G(); H(); I() x.Flags }`, "9 methods"},
	} {
		p := c.check(t, bad.path+"/bad", map[string]any{"bad.go": fmt.Sprintf("package bad; import x %q; %s", ownImportPrefix+imports[bad.path], bad.code)})
		if got := c.violations(&p, rulesOf(bad.path)...); (len(got) == 0) != (bad.want == "") || !strings.Contains(fmt.Sprint(got), bad.want) {
			t.Errorf("%s: got %q, want %q", bad.code, got, bad.want)
		}
	}
}

func longConstructor(_ *typedPackage, node ast.Node) string {
	if f, ok := node.(*ast.FuncDecl); ok && strings.HasPrefix(strings.ToLower(f.Name.Name), "new") && f.Type.Params.NumFields() > 5 {
		return fmt.Sprintf("%s takes %d arguments; name them in a struct Deps", f.Name.Name, f.Type.Params.NumFields())
	}
	return ""
}

// missingDependency does for named arguments what the compiler does for positional ones.
func missingDependency(p *typedPackage, node ast.Node) string {
	literal, ok := node.(*ast.CompositeLit)
	if !ok || !strings.HasSuffix(p.info.TypeOf(literal).String(), ".Deps") {
		return ""
	}
	for field := range p.info.TypeOf(literal).Underlying().(*types.Struct).Fields() {
		if !slices.ContainsFunc(literal.Elts, func(e ast.Expr) bool { return types.ExprString(e.(*ast.KeyValueExpr).Key) == field.Name() }) {
			return "Deps lacks " + field.Name()
		}
	}
	return ""
}

// writesOtherComponent finds a write to memory of a type that another package of the cluster core declares. A local copy
// may be changed, but not what its slices, maps and pointers refer to.
func writesOtherComponent(p *typedPackage, node ast.Node) string {
	var targets []ast.Expr
	switch node := node.(type) {
	case *ast.AssignStmt:
		targets = node.Lhs
	case *ast.IncDecStmt:
		targets = []ast.Expr{node.X}
	case *ast.UnaryExpr: // Writes through a pointer to one of the core's own types are found where they happen.
		if node.Op == token.AND && !p.isForeign(p.info.TypeOf(node.X)) {
			targets = []ast.Expr{node.X}
		}
	case *ast.CallExpr:
		if slices.Contains([]string{"delete", "clear", "copy"}, types.ExprString(node.Fun)) {
			targets = node.Args[:1]
		}
	}
	for _, target := range targets {
		if foreign, shared := p.reach(target); foreign && shared {
			return "this changes " + types.ExprString(target) + " of another component; give that one a method which names the transition"
		}
	}
	return ""
}

// reach reports whether an expression is part of another component's type, and whether it is outside a local variable.
func (p *typedPackage) reach(e ast.Expr) (foreign, shared bool) {
	switch e := ast.Unparen(e).(type) {
	case *ast.StarExpr:
		return p.isForeign(p.info.TypeOf(e)), true
	case *ast.IndexExpr:
		foreign, _ = p.reach(e.X)
		return foreign, true
	case *ast.SelectorExpr:
		if s := p.info.Selections[e]; s != nil {
			_, shared = p.reach(e.X)
			own := s.Obj().Pkg() == p.pkg || p.pkg.Name() == "settings" && s.Obj().Pkg().Name() == "model" // It embeds model.Config.
			return !own && p.isComponent(s.Obj().Pkg()) && !isMessage(s.Recv()), shared || s.Indirect()
		}
	}
	return false, false
}

func (p *typedPackage) isComponent(pkg *types.Package) bool {
	return pkg != nil && pkg != p.pkg && (strings.HasPrefix(pkg.Path(), ownImportPrefix+coreInternal) || pkg.Path() == ownImportPrefix+"heartbeatd/cluster/model")
}

func (p *typedPackage) isForeign(t types.Type) bool {
	named, ok := types.Unalias(t).(*types.Named)
	return ok && p.isComponent(named.Obj().Pkg())
}

// isMessage reports whether a type is an argument or a result that its sender fills in, and no state of the package that
// declares it.
func isMessage(t types.Type) bool {
	name := strings.TrimPrefix(types.TypeString(t, (*types.Package).Name), "*")
	return slices.Contains([]string{"notify.Snapshot", "notify.Group", "notify.Service", "policy.Summary"}, name)
}

func isMetadata(t types.Type, names ...string) bool {
	name, ok := strings.CutPrefix(strings.TrimPrefix(t.String(), "*"), ownImportPrefix+"drbdd/metadata.")
	return ok && slices.Contains(names, name)
}

// changesMetadata finds a superblock or a bitmap in package replica that could be written to the disk. The exported
// types only carry one in or out, and the checker only compares.
func changesMetadata(p *typedPackage, node ast.Node) string {
	switch node := node.(type) {
	case *ast.SelectorExpr:
		if s := p.info.Selections[node]; s != nil && isMetadata(s.Recv(), "Bitmap") {
			return "this uses the bitmap directly; go through metastore.Store"
		}
	case *ast.TypeSpec:
		body, ok := p.info.TypeOf(node.Type).(*types.Struct)
		if !ok || node.Name.IsExported() || node.Name.Name == "checkedDisk" {
			return ""
		}
		for field := range body.Fields() {
			if isMetadata(field.Type(), "Superblock", "Bitmap") {
				return node.Name.Name + " keeps metadata that belongs to metastore.Store"
			}
		}
	}
	return ""
}

// exposesState keeps the packages below replica closed, and their interfaces to it small.
func exposesState(p *typedPackage, node ast.Node) string {
	switch node := node.(type) {
	case *ast.InterfaceType:
		if n := p.info.TypeOf(node).(*types.Interface).NumMethods(); n > 8 {
			return fmt.Sprintf("the interface has %d methods, want at most 8", n)
		}
	case *ast.TypeSpec:
		body, ok := p.info.TypeOf(node.Type).(*types.Struct)
		isData := !node.Name.IsExported() || slices.Contains([]string{"Config", "Stats", "Write"}, node.Name.Name)
		if ok && !isData && slices.ContainsFunc(slices.Collect(body.Fields()), (*types.Var).Exported) {
			return node.Name.Name + " has an exported field"
		}
	case *ast.FuncDecl:
		for result := range p.info.Defs[node.Name].(*types.Func).Signature().Results().Variables() {
			if node.Name.IsExported() && strings.HasPrefix(result.Type().String(), "*"+ownImportPrefix+"drbdd/metadata.") {
				return node.Name.Name + " returns a pointer to metadata"
			}
		}
	}
	return ""
}
