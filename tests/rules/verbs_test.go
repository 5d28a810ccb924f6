package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// oldName matches the commands that a verb of hb replaces.
const oldName = `(?:hb_(?:check|cleanup|convert|drill|init|link|maint|mon|ra|sim|standby|takeover|timeline)|ha_propagate)\b`

var (
	oldCommand = regexp.MustCompile(oldName)

	// notAdvice matches the uses of an old name that do not tell the operator what to run.
	notAdvice = regexp.MustCompile(strings.ReplaceAll(strings.Join([]string{
		`^NAME-?$`,                  // the name of a program or of a message type
		`^# NAME: `,                 // the first comment of a script with that name
		`NAME(\\fR)?\(8\)`,          // a manual page
		`[/.=]NAME|NAME\.[a-z]`,     // a file, or the value of a variable
		`(?s).*Heartbeat 3\.0\.6.*`, // a node that has no hb
	}, "|"), "NAME", oldName))
)

// keepsOldName has the remaining exceptions: a part of the text, by file.
var keepsOldName = map[string]string{
	"heartbeatd/config/dirs_nodes.go":                         "ipfail, and hb_standby", // Heartbeat prints it.
	"heartbeatd/cluster/internal/safety/failover/operator.go": "hb_takeover --off",      // Programs match Override.Commands.
	"heartbeatd/status/overview/samples/samples.go":           "hb_takeover --off",      // It is a sample of that.
	"heartbeatd/fencing/witness/check.go":                     "(hb_check)",             // It is sent to the witness.
	"heartbeatd/admin/remote/facts.go":                        `"$ours" hb_mon`,         // It also runs on older releases.
	"heartbeatd/tools/resourcemanager.go":                     "cannot run hb_standby",  // That program has failed.
	"heartbeatd/admin/verbs/propagate.go":                     "ha_propagate",           // The command speaks of itself.
	"heartbeatd/tools/propagate.go":                           "ha_propagate",           // So does its usage.
	"heartbeatd/admin/change/survey.go":                       "ha_propagate",           // hb apply has just refused.
	"heartbeatd/admin/provision/start.go":                     "ha_propagate",           // The cluster has not formed yet.
	"heartbeatd/admin/remote/copy.go":                         "ha_propagate again",     // It copies without a reload.
}

// TestTextsNameTheVerbs keeps one name for each command in messages, samples and examples.
func TestTextsNameTheVerbs(t *testing.T) {
	used := map[string]bool{}
	check := func(file string, line int, text string) {
		file, text = strings.TrimPrefix(file, "../../"), notAdvice.ReplaceAllString(text, "")
		if kept, ok := keepsOldName[file]; ok && strings.Contains(text, kept) {
			used[file] = true
			text = strings.ReplaceAll(text, kept, "")
		}
		if name := oldCommand.FindString(text); name != "" {
			t.Errorf("%s:%d: the text names %s; name the verb of hb instead", file, line, name)
		}
	}
	eachProductString(t, check)
	eachLine(t, "../../etc", check)
	eachLine(t, "../../docs/examples", check)
	for file, kept := range keepsOldName {
		if !used[file] {
			t.Errorf("%s no longer has %q; delete the exception", file, kept)
		}
	}
}

func eachProductString(t *testing.T, visit func(file string, line int, text string)) {
	t.Helper()
	fset := token.NewFileSet()
	for dir := range productImports(t) {
		names, _ := filepath.Glob(filepath.Join("../..", dir, "*.go"))
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for node := range ast.Preorder(file) {
				if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					text, _ := strconv.Unquote(literal.Value)
					visit(name, fset.Position(node.Pos()).Line, text)
				}
			}
		}
	}
}

func eachLine(t *testing.T, dir string, visit func(file string, line int, text string)) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(name)
		for i, line := range strings.Split(string(text), "\n") {
			visit(name, i+1, line)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
