package cluster

import (
	"go/ast"
	goparser "go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"

	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/kit/invariants"
)

// exception names a case in which a checker accepts what an invariant would otherwise forbid.
// Each one has a row in docs/specs/invariants.md, which says what it means.
type exception string

// These exceptions are under the heading "Ownership and membership".
const (
	splitBrainWithoutFencing exception = "splitBrainWithoutFencing"
	fenceDeviceLied          exception = "fenceDeviceLied"
	peerStopsItself          exception = "peerStopsItself"
	lossyNetwork             exception = "lossyNetwork"
	recentOutage             exception = "recentOutage"
	peerDidNotHearUs         exception = "peerDidNotHearUs"
	daemonNotRunning         exception = "daemonNotRunning"
	exitWithError            exception = "exitWithError"
	leftRunning              exception = "leftRunning"
	clockWasPaused           exception = "clockWasPaused"
)

// These exceptions are under the heading "The state at the end".
const (
	failedStop        exception = "failedStop"
	startAlwaysFails  exception = "startAlwaysFails"
	leftToOperator    exception = "leftToOperator"
	movedForAReason   exception = "movedForAReason"
	legacyFailback    exception = "legacyFailback"
	addressNotWatched exception = "addressNotWatched"
)

// These exceptions are under the heading "Monitors, maintenance mode and placement".
const (
	checkPassed           exception = "checkPassed"
	movesForgotten        exception = "movesForgotten"
	moveCameToNothing     exception = "moveCameToNothing"
	ipfailMoves           exception = "ipfailMoves"
	wasUnhealthy          exception = "wasUnhealthy"
	shutdownInMaintenance exception = "shutdownInMaintenance"
	lossNotNoticed        exception = "lossNotNoticed"
	clockDrift            exception = "clockDrift"
	alreadyActive         exception = "alreadyActive"
	waitWaived            exception = "waitWaived"
	waitOfThreeNodes      exception = "waitOfThreeNodes"
)

// These exceptions are under the heading "Fencing and quorum".
const (
	noFenceDelay           exception = "noFenceDelay"
	switchoverInPartition  exception = "switchoverInPartition"
	fencesAfterBoot        exception = "fencesAfterBoot"
	lieNotDetectable       exception = "lieNotDetectable"
	fencingDecides         exception = "fencingDecides"
	justResumed            exception = "justResumed"
	staleMaintenanceRecord exception = "staleMaintenanceRecord"
	restartNotHeard        exception = "restartNotHeard"
)

// These exceptions are under the heading "Alerts".
const (
	alertForgotten        exception = "alertForgotten"
	partitionOfThreeNodes exception = "partitionOfThreeNodes"
)

// exceptions says for each exception that a checker allows whether it applies now.
type exceptions map[exception]bool

// except reports whether one of the exceptions applies, counts those that do, and names them in the trace.
// A checker calls it when it has found what would otherwise be a violation.
func (w *simWorld) except(allowed exceptions) bool {
	found := false
	for _, name := range slices.Sorted(maps.Keys(allowed)) {
		if allowed[name] {
			w.note("exception %s applies", name)
			w.excepted[string(name)]++
			found = true
		}
	}
	return found
}

func reportExceptions(t *testing.T, applied sim.Tally) {
	t.Helper()
	invariants.Report(t, applied, "../..", invariants.Cluster)
}

// exceptionsInUse returns the keys of all literals of the type exceptions. It checks that they are the declared constants.
func exceptionsInUse(t *testing.T) map[string]bool {
	t.Helper()
	files, err := filepath.Glob("sim*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	declared, used := map[string]bool{}, map[string]bool{}
	for _, name := range files {
		file, err := goparser.ParseFile(token.NewFileSet(), name, nil, goparser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.ValueSpec); ok && identifier(spec.Type) == "exception" {
				text, ok := spec.Values[0].(*ast.BasicLit)
				declared[spec.Names[0].Name] = ok && text.Value == strconv.Quote(spec.Names[0].Name)
			}
			if literal, ok := node.(*ast.CompositeLit); ok && identifier(literal.Type) == "exceptions" {
				for _, element := range literal.Elts {
					if pair, ok := element.(*ast.KeyValueExpr); ok {
						used[identifier(pair.Key)] = true
					}
				}
			}
		}
	}
	if len(used) == 0 || !maps.Equal(declared, used) {
		t.Errorf("each exception must be a constant whose value is its name, and be used by a checker\ndeclared: %v\nused: %v", declared, used)
	}
	return used
}

// identifier returns the name of e, or "" if e is not an identifier.
func identifier(e ast.Expr) string {
	if id, ok := e.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}

// TestExceptionsAreDocumented checks that the exceptions in the code and the rows of invariants.md are the same.
func TestExceptionsAreDocumented(t *testing.T) {
	used := exceptionsInUse(t)
	for _, row := range invariants.Exceptions(t, "../..", invariants.Cluster) {
		if !used[row] {
			t.Errorf("invariants.md has a row for %s, but no checker uses that exception, or the row is there twice", row)
		}
		delete(used, row)
	}
	for name := range used {
		t.Errorf("exception %s needs a row in docs/specs/invariants.md", name)
	}
}

func TestOnlyAnExceptionThatAppliesExcuses(t *testing.T) {
	w := newSimWorld(1, mutation.None, true)
	if w.except(nil) || !w.except(exceptions{lossyNetwork: false, failedStop: true}) || w.except(exceptions{lossyNetwork: false}) {
		t.Error("a violation must be excused exactly if one of the exceptions applies")
	}
	if !maps.Equal(w.excepted, sim.Tally{"failedStop": 1}) {
		t.Errorf("the counts are %#v, want failedStop once", w.excepted)
	}
	if len(w.trace) != 1 || !strings.Contains(w.trace[0], "failedStop") {
		t.Errorf("the trace is %q, want one line that names failedStop", w.trace)
	}
}
