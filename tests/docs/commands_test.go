package docs

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/tools"
	"example.org/classicha.git/heartbeatd/tools/rehearse/hbsim"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/tests/kit/testkit"
)

const mainFile = "../../heartbeatd/main.go"

// commandNames are the names that heartbeatd dispatches on: the keys of its table.
func commandNames(t *testing.T) []string {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), mainFile, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"heartbeatd", "heartbeat"}
	ast.Inspect(f, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || spec.Names[0].Name != "commands" || len(spec.Values) != 1 {
			return true
		}
		if table, ok := spec.Values[0].(*ast.CompositeLit); ok {
			for _, e := range table.Elts {
				if key, ok := e.(*ast.KeyValueExpr).Key.(*ast.BasicLit); ok {
					name, _ := strconv.Unquote(key.Value)
					names = append(names, name)
				}
			}
		}
		return true
	})
	if len(names) < 10 {
		t.Fatalf("%s: its table of commands was not found: %q", mainFile, names)
	}
	return names
}

// TestEveryCommandHasAPage: a page of its name, which has it in NAME and SYNOPSIS.
func TestEveryCommandHasAPage(t *testing.T) {
	for _, name := range commandNames(t) {
		p := pageOf(t, name)
		for _, section := range []string{"NAME", "SYNOPSIS"} {
			if section == "SYNOPSIS" && name == "heartbeat" { // another name, which stands in NAME
				continue
			}
			want := name
			if section == "SYNOPSIS" && strings.HasPrefix(p.Name, "hb-") { // It shows the verb.
				want = strings.Replace(name, "_", " ", 1)
			}
			if !strings.Contains(p.text[section], want) {
				t.Errorf("%s: %s does not mention %s", p.file, section, name)
			}
		}
	}
}

func mentions(p *manPage, word string) bool { return strings.Contains(p.Markdown, word) }

// ask runs a command with paths that lead nowhere, so that nothing can be started.
func ask(t *testing.T, bin string, args ...string) string {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.Command(bin, args...)
	cmd.Env = append(os.Environ(), "HA_EMERGENCY=log", "HA_CONFDIR="+dir, "HA_VARLIB="+dir, "HA_VARRUN="+dir, "HA_PIDFILE="+dir+"/pid",
		"HA_FIFO="+dir+"/fifo", "HA_REGISTER="+dir+"/register")
	out, _ := cmd.CombinedOutput() // wrong usage ends with an exit code of its own
	return string(out)
}

// option is what a tag of an entry says: "-i SECONDS, --interval=SECONDS".
var option = regexp.MustCompile(`(?:^|, )(--?[A-Za-z0-9][a-z]*)([ =][A-Z]+)?`)

// TestOptionsExist: the program knows every option that a page documents. An option
// that it does not know follows behind, so that it never gets beyond its command line.
func TestOptionsExist(t *testing.T) {
	bin := testkit.Program(t, "heartbeatd")
	commands := map[string][]string{ // page -> commands that share its options
		"heartbeatd.8": {"heartbeat"}, "hb_mon.8": {"hb_mon"}, "hb_drill.8": {"hb_drill"}, "hb_convert.8": {"hb_convert"}, "hb_init.8": {"hb_init"}, "hb_timeline.8": {"hb_timeline"}, "hb_sim.8": {"hb_sim"}, "ha_propagate.8": {"ha_propagate"}, "hb_keygen.8": {"hb_keygen"}, "send_arp.8": {"send_arp", "send_ua", "findif", "hb_whohas", "hb_wake"},
		"hb_check.8": {"hb_check"}, "hb_tools.8": {"hb_addnode", "hb_delnode", "hb_setweight", "hb_setsite"},
	}
	onlyOfTheVerb := map[string][]string{"hb_init.8": {"--disk"}, "hb_drill.8": {"--fence", "--active", "--watchdog"}}
	for file, names := range commands {
		documented := 0
		for _, e := range page(t, file).entries {
			if e.section != "OPTIONS" {
				continue
			}
			for _, m := range option.FindAllStringSubmatch(e.tag, -1) {
				documented++
				if slices.Contains(onlyOfTheVerb[file], m[1]) {
					continue
				}
				for _, name := range names {
					if len(names) > 1 && !strings.Contains(e.text, name+" ") && !strings.Contains(e.text, name+",") && !strings.Contains(e.text, name+":") {
						continue // of another command of the page
					}
					if out := tryOption(t, bin, name, m[1], m[2]); out != "" {
						t.Errorf("%s: %s does not know %s: %s", file, name, m[1], out)
					}
				}
			}
		}
		if documented < 1 {
			t.Errorf("%s: %d options found in OPTIONS", file, documented)
		}
	}
	if out := tryOption(t, bin, "hb_mon", "-y", ""); out == "" {
		t.Error("hb_mon -y should have been refused: this test proves nothing")
	}
}

// tryOption returns what the program complains about, if it is this option.
func tryOption(t *testing.T, bin, name, opt, arg string) string {
	t.Helper()
	args := []string{name, opt}
	switch {
	case strings.HasPrefix(arg, "="):
		args[1] += "=1"
	case arg != "":
		args = append(args, "1")
	}
	if opt == "--check" || name == "hb_check" && opt == "-h" || opt == "--help" && name != "heartbeat" && name != "hb_mon" {
		out := ask(t, bin, args...)
		if !strings.Contains(strings.ToLower(out), "configuration in") && !strings.HasPrefix(out, "usage:") {
			return out
		}
		return ""
	}
	if name == "hb_check" {
		if out := ask(t, bin, args...); strings.Contains(out, "usage:") {
			return out
		}
		return ""
	}
	out := ask(t, bin, append(args, "-Z")...)
	for _, complaint := range []string{"invalid option -- '" + strings.TrimLeft(opt, "-") + "'", "unrecognized option '" + opt, "requires an argument", "doesn't allow"} {
		if strings.Contains(out, complaint) {
			return out
		}
	}
	return ""
}

// TestOptionsAreDocumented: what is in the table of a command stands in its page, with all its names.
func TestOptionsAreDocumented(t *testing.T) {
	lines := tools.Lines()
	lines["hb_sim"] = hbsim.Line
	lines["heartbeatd"] = func([]string) complete.Line { return complete.Line{Options: daemon.Options} }
	for name, line := range lines {
		if name == "cl_status" {
			continue // below
		}
		p := pageOf(t, name)
		for _, r := range line(nil).Options {
			for _, o := range spellings(r) {
				shared := strings.HasPrefix(p.Name, "hb-") && slices.Contains([]string{"-h", "--help", "--socket"}, o) && mentions(page(t, "hb.8"), o)
				if !shared && !slices.ContainsFunc(p.entries, func(e manEntry) bool { return hasOption(e.tag, o) }) {
					t.Errorf("%s: %s has %s, which has no entry", p.file, name, o)
				}
			}
		}
	}
	p := page(t, "cl_status.1")
	for _, way := range lines["cl_status"](nil).Ways {
		sub := strings.Fields(way)[0]
		for _, r := range lines["cl_status"]([]string{sub}).Options {
			if o := spellings(r)[0]; !slices.ContainsFunc(p.entries, func(e manEntry) bool { return strings.HasPrefix(e.tag, sub+" ") && hasOption(e.tag, o) }) {
				t.Errorf("%s: the entry of %s does not have %s", p.file, sub, o)
			}
		}
	}
}

// spellings are the ways in which an option is written; none if it is not told of.
func spellings(r getopt.Row) (out []string) {
	if r.Hidden {
		return nil
	}
	if r.Letter != 0 {
		out = append(out, "-"+string(r.Letter))
	}
	if r.Name != "" {
		out = append(out, "--"+r.Name)
	}
	return out
}

func hasOption(tag, option string) bool {
	return regexp.MustCompile(`(^|[ ,[|])` + regexp.QuoteMeta(option) + `([] ,=|]|$)`).MatchString(tag)
}

// TestClStatusSubCommands: the page has those of the usage, and no other.
func TestClStatusSubCommands(t *testing.T) {
	usage := ask(t, testkit.Program(t, "heartbeatd"), "cl_status")
	_, usage, _ = strings.Cut(usage, "Sub-commands:\n")
	var want, got []string
	for line := range strings.Lines(usage) {
		if line[0] != '\t' {
			want = append(want, strings.Fields(line)[0])
		}
	}
	for _, e := range page(t, "cl_status.1").entries {
		if name := strings.Fields(e.tag)[0]; e.section == "SUB-COMMANDS" && name[0] != '-' {
			got = append(got, name)
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if len(want) < 10 || !slices.Equal(want, got) {
		t.Errorf("sub-commands\nof the program: %q\nof the page:    %q", want, got)
	}
}

// TestNamesInMakefile: what is installed as a command is one.
func TestNamesInMakefile(t *testing.T) {
	data, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	data = bytes.ReplaceAll(data, []byte("\\\n"), nil)
	m := regexp.MustCompile(`(?m)^COMMANDS *= *(.*)$`).FindSubmatch(data)
	if m == nil {
		t.Fatal("Makefile has no COMMANDS")
	}
	known := commandNames(t)
	for _, name := range strings.Fields(string(m[1])) {
		if !slices.Contains(known, name) {
			t.Errorf("make links %s, which heartbeatd does not dispatch on", name)
		}
	}
}
