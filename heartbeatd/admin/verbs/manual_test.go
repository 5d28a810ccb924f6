package verbs

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/tests/kit/testkit"
)

const manualDir = "../../../docs/reference/man/"

func (v verb) pageName() string { return "hb-" + strings.ReplaceAll(v.Name, " ", "-") }

var (
	optionName = regexp.MustCompile(`(^|[ (])(--?[a-z][a-z-]*)`)
	command    = regexp.MustCompile(`"(hb [^"]*)"`)
)

// markdown turns a paragraph of a help text into one line of a page.
func markdown(text string) string {
	parts := strings.Split(command.ReplaceAllString(strings.Join(strings.Fields(text), " "), "`$1`"), "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = optionName.ReplaceAllString(strings.NewReplacer("*", `\*`, "<", `\<`).Replace(parts[i]), "$1`$2`")
	}
	return testkit.LinkPages(manualDir, strings.Join(parts, "`"))
}

func markdownOptions(table getopt.Table) string {
	var text []byte
	for _, o := range table {
		name := strings.TrimSuffix("--"+o.Name+"="+o.Value, "=")
		if o.Letter != 0 {
			name = "-" + string(o.Letter) + ", " + name
		}
		if !o.Hidden {
			text = fmt.Appendf(text, "* `%s`\\\n  %s.\n\n", name, markdown(strings.ToUpper(o.Help[:1])+o.Help[1:]))
		}
	}
	return string(text)
}

// generatedPart is the page of a verb up to the end of OPTIONS.
func (v verb) generatedPart() string {
	text := fmt.Appendf(nil, "<!-- \"make docs\" generates NAME to OPTIONS. -->\n# %s(8)\n\n## NAME\n\n%[1]s - %s\n\n## SYNOPSIS\n\n`%s`\n\n## DESCRIPTION\n\n",
		v.pageName(), v.Summary, v.usage())
	for paragraph := range strings.SplitSeq(v.Details, "\n\n") {
		if strings.HasPrefix(paragraph, " ") {
			text = fmt.Appendf(text, "```text%s\n```\n\n", strings.ReplaceAll("\n"+paragraph, "\n    ", "\n"))
		} else {
			text = fmt.Appendf(text, "%s\n\n", markdown(paragraph))
		}
	}
	return string(text) + "## OPTIONS\n\n" + markdownOptions(v.Options) + "See also [hb(8)](hb.8.md).\n"
}

// sectionsAfter returns the sections of a page that follow a heading.
func sectionsAfter(page, heading string) string {
	_, rest, _ := strings.Cut(page, heading+"\n")
	if _, rest, found := strings.Cut(rest, "\n## "); found {
		return "\n## " + rest
	}
	return ""
}

// The page of a verb begins with its help text, and may go on with sections that are written by hand.
// A verb that is an older command has a page that is written by hand, and that must have its options.
func TestGeneratedPages(t *testing.T) {
	for _, v := range verbs() {
		file := manualDir + v.pageName() + ".8.md"
		page, err := os.ReadFile(file)
		if v.Command == "" {
			testkit.Generated(t, file, v.generatedPart()+sectionsAfter(string(page), "## OPTIONS"))
			continue
		}
		if err != nil || !strings.Contains(string(page), v.pageName()+", "+v.Command+" - ") {
			t.Errorf("%s must have both names under NAME: %v", file, err)
		}
		for _, o := range v.Options {
			if !o.Hidden && !regexp.MustCompile(`(?m)^\* .*--`+o.Name+`\b`).Match(page) {
				t.Errorf("%s has no entry for --%s", file, o.Name)
			}
		}
	}
}

func TestGeneratedIndex(t *testing.T) {
	const file = manualDir + "hb.8.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(page), "## VERBS\n")
	text := []byte(head + "## VERBS\n\n")
	for _, v := range verbs() {
		text = fmt.Appendf(text, "* [hb %s](%s.8.md): %s\n", v.Name, v.pageName(), v.Summary)
	}
	text = fmt.Appendf(text, "\n## OPTIONS\n\nEvery verb has `--help` and `--json`, and every verb that changes the cluster has the other options. The verbs that take no lock lack `--without`.\n\n%s",
		strings.TrimSuffix(markdownOptions(verb{}.shownOptions()), "\n"))
	testkit.Generated(t, file, string(text)+sectionsAfter(string(page), "## OPTIONS"))
}
