package problem

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

const root = "../../../"

func read(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestGeneratedProblemKinds(t *testing.T) {
	const dir = root + "docs/reference/man/"
	const file = dir + "hb-status.8.md"
	head, rest, _ := strings.Cut(read(t, file), "### "+sections[0].title+"\n")
	_, tail, _ := strings.Cut(rest, "\n## ")
	var text []byte
	for _, s := range sections {
		text = fmt.Appendf(text, "### %s\n\n", strings.TrimSpace(s.title+"\n\n"+s.intro))
		for _, r := range s.rows {
			text = fmt.Appendf(text, "* `%s` (%s)\\\n  %s\n\n", r.Kind, r.Severity, r.Manual)
		}
	}
	testkit.Generated(t, file, head+testkit.LinkPages(dir, string(text))+"## "+tail)
}

// Each kind has a complete entry in the runbook, and each entry lists exactly its kinds.
func TestGeneratedRunbookKinds(t *testing.T) {
	const file = root + "docs/recovery/runbook.md"
	kinds := map[string][]string{}
	for _, r := range All() {
		kinds[r.Runbook] = append(kinds[r.Runbook], "`"+r.Kind+"`")
	}
	list := regexp.MustCompile(`(?m)^Kinds:.*$`)
	complete := regexp.MustCompile(`(?s)\*\*Symptom.*\*\*Effect.*\*\*Check.*\*\*Fix`)
	entries := strings.Split(read(t, file), "\n## ")
	for i, entry := range entries {
		if !list.MatchString(entry) {
			continue
		}
		title, _, _ := strings.Cut(entry, "\n")
		anchor := strings.ReplaceAll(strings.ToLower(title), " ", "-")
		if len(kinds[anchor]) == 0 || !complete.MatchString(entry) {
			t.Errorf("%q lacks a kind, a symptom, an effect, a check or a fix", title)
		}
		if len("Runbook  "+RunbookFile+"#"+anchor) > 80 {
			t.Errorf("%q is too long for a line of the status", title)
		}
		entries[i] = list.ReplaceAllString(entry, "Kinds: "+strings.Join(kinds[anchor], ", "))
		delete(kinds, anchor)
	}
	if len(kinds) > 0 {
		t.Errorf("the runbook lacks these entries, or their line \"Kinds:\": %v", kinds)
	}
	testkit.Generated(t, file, strings.Join(entries, "\n## "))
}

func TestRowsAreComplete(t *testing.T) {
	if len(byKind) != len(All()) {
		t.Error("a kind has two rows")
	}
	for _, r := range All() {
		if r.Severity == "" || r.Manual == "" || len(r.Next) == 0 {
			t.Errorf("%s lacks a severity, a description or a next step", r.Kind)
		}
		for _, e := range r.Causes {
			for _, kind := range e.Kinds {
				if byKind[kind] == nil {
					t.Errorf("%s causes the unknown kind %s", r.Kind, kind)
				}
			}
		}
	}
}

// emitted matches a kind that is assigned, compared, or passed to a function that makes a problem.
var emitted = regexp.MustCompile(`(?:\b[kK]ind\w*(?:, \w+)?\s*(?::|:?=|[=!]=)\s*|\b(?:add|Warn|critical|trouble|NoFailover|absent|has)\((?:by\w+, |ifOnlyCause, )?)"([a-z]+(?:_[a-z]+)+)"`)

func TestTableAndCodeHaveTheSameKinds(t *testing.T) {
	packages := map[string]string{}
	err := filepath.WalkDir(root+"heartbeatd", func(name string, _ fs.DirEntry, err error) error {
		if dir := filepath.Dir(name); strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") && filepath.Base(dir) != "problem" {
			packages[dir] += read(t, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for dir, source := range packages {
		all.WriteString(source)
		if !strings.Contains(source, "Trouble") && !strings.Contains(dir, "/status/") && !strings.Contains(dir, "/cluster/") {
			continue
		}
		for _, m := range emitted.FindAllStringSubmatch(source, -1) {
			if byKind[m[1]] == nil {
				t.Errorf("%s: the kind %s has no row", dir, m[1])
			}
		}
	}
	for kind := range byKind {
		if !strings.Contains(all.String(), `"`+kind+`"`) {
			t.Errorf("no code reports %s", kind)
		}
	}
}

// The parts reach a peer unchanged. If the text is cut on the way, no output becomes a part of the fact or the remedy.
func FuzzLengths(f *testing.F) {
	f.Add(`see "systemctl status" (here); x`, "fix it (now)", "3.2.1", uint8(15))
	f.Add("", "", "65535.65535.65535", uint8(0))
	f.Add("x", "", "-1.0.0", uint8(200))
	f.Fuzz(func(t *testing.T, output, remedy, lengths string, cut uint8) {
		if len(output)+len(remedy) > 1000 {
			return
		}
		for _, joint := range []Joint{InBrackets, AfterSemicolon} {
			sent := Trouble{Text: "it fails"}.Quote(": ", output).Advise(joint, remedy)
			receive := func(text string) Trouble { return Trouble{Text: text}.WithLengths(sent.Lengths(text)) }
			if got := receive(sent.Text); got != sent {
				t.Errorf("got %+v, want %+v", got, sent)
			}
			got := receive(sent.Text[:min(int(cut), len(sent.Text))])
			if got.Fact != "" && got.Fact != sent.Fact || got.Remedy != "" && got.Remedy != remedy {
				t.Errorf("got %+v from %+v", got, sent)
			}
			if got := (Trouble{Text: sent.Text}).WithLengths(lengths); got.Text != sent.Text {
				t.Errorf("%q has changed the text to %q", lengths, got.Text)
			}
		}
	})
}
