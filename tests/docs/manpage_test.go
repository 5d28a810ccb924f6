package docs

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/internal/install/manpage"
	"example.org/classicha.git/tests/kit/testkit"
)

const manDir = docsDir + "/" + manpage.Dir

// manPage is a manual page as far as the tests look at it.
type manPage struct {
	manpage.Page
	file    string // ha.cf.5
	entries []manEntry
	text    map[string]string   // section -> running text
	code    map[string][]string // section -> the lines of its code blocks
}

// manEntry is a list item with a tag: that tag without markup, the text below it, and what stands after "Example:".
type manEntry struct {
	section, tag, text, example string
}

func pages(t *testing.T) (out []*manPage) {
	t.Helper()
	all, err := manpage.All(os.DirFS(docsDir))
	if err != nil || len(all) == 0 {
		t.Fatalf("no manual pages in %s: %v", manDir, err)
	}
	for _, p := range all {
		out = append(out, readPage(p))
	}
	return out
}

// page returns the page that man shows for a file such as hb_mon.8, which may be an alias.
func page(t *testing.T, file string) *manPage {
	t.Helper()
	name, section, _ := strings.CutLast(file, ".")
	p := pageOf(t, name)
	if p.Section != section {
		t.Fatalf("the page of %s is in section %s", file, p.Section)
	}
	return p
}

// pageOf returns the one page that has a name.
func pageOf(t *testing.T, name string) *manPage {
	t.Helper()
	all, err := manpage.All(os.DirFS(docsDir))
	found := slices.DeleteFunc(all, func(p manpage.Page) bool { return p.Name != name && !slices.Contains(p.Aliases(), name) })
	if len(found) != 1 {
		t.Fatalf("%s has %d manual pages, want one: %v", name, len(found), err)
	}
	return readPage(found[0])
}

func readPage(source manpage.Page) *manPage {
	p := &manPage{Page: source, file: source.Name + "." + source.Section, text: map[string]string{}, code: map[string][]string{}}
	var entry *manEntry
	section, fence := "", ""
	for line := range strings.SplitSeq(source.Markdown, "\n") {
		indent, _, isFence := strings.Cut(line, "```")
		text := plain(strings.TrimSpace(strings.TrimSuffix(line, `\`)))
		switch {
		case isFence && fence == "":
			fence = indent + "```"
		case isFence:
			fence = ""
		case fence != "":
			p.code[section] = append(p.code[section], strings.TrimPrefix(line, strings.TrimSuffix(fence, "```")))
		case line == "":
		case strings.HasPrefix(line, "## "):
			section, entry = line[3:], nil
		case strings.HasPrefix(line, "* ") && strings.HasSuffix(line, `\`):
			p.entries = append(p.entries, manEntry{section: section, tag: text[2:]})
			entry = &p.entries[len(p.entries)-1]
		case entry == nil || line[0] != ' ':
			p.text[section] += text + " "
			entry = nil
		case strings.HasPrefix(text, "Example: "):
			entry.example = strings.TrimPrefix(text, "Example: ")
		default:
			entry.text += text + " "
		}
	}
	return p
}

var markup = regexp.MustCompile("`([^`]*)`|" + `\\(.)|\[([^][]*)\]\([^)]*\)|\*\*`)

// plain returns a line as one reads it.
func plain(line string) string { return markup.ReplaceAllString(line, "$1$2$3") }

// find returns the entries whose tag begins with a name.
func (p *manPage) find(name string) (out []manEntry) {
	for _, e := range p.entries {
		if e.tag == name || strings.HasPrefix(e.tag, name+" ") {
			out = append(out, e)
		}
	}
	return out
}

func TestPageReader(t *testing.T) {
	text := "## A B\n\n* `ucast IF` [`ADDR`]\\\n  words [more(5)](more.5.md)\\\n  Example: `ucast -x`\n\nrest \\*\n\n```text\n l-1\n```\n"
	p := readPage(manpage.Page{Markdown: text})
	want := manEntry{section: "A B", tag: "ucast IF [ADDR]", text: "words more(5) ", example: "ucast -x"}
	if len(p.entries) != 1 || p.entries[0] != want || p.code["A B"][0] != " l-1" || p.text["A B"] != "rest * " {
		t.Errorf("got %+v", p)
	}
}

// TestPageNames: the title and NAME begin with the name of the file, and no two pages claim one name.
func TestPageNames(t *testing.T) {
	for _, p := range pages(t) {
		if head := regexp.QuoteMeta(fmt.Sprintf("# %s(%s)\n\n## NAME\n\n%[1]s", p.Name, p.Section)) + `(, \S+)* - `; !regexp.MustCompile(head).MatchString(p.Markdown) {
			t.Errorf("%s must begin with %q", p.file, head)
		}
		for _, name := range append(p.Aliases(), p.Name) {
			pageOf(t, name)
		}
	}
}

func TestGeneratedIndexOfPages(t *testing.T) {
	var b strings.Builder
	b.WriteString(generatedNotice + "# Commands and files\n\nOn a node, read these pages with `man`. Begin with [hb(8)](hb.8.md), which lists the page of each verb.\n\n| page | subject |\n|---|---|\n")
	for _, p := range pages(t) {
		if names, subject, _ := strings.Cut(p.text["NAME"], " - "); !strings.HasPrefix(p.Name, "hb-") {
			fmt.Fprintf(&b, "| [%s](%s.md) | %s |\n", names, p.file, strings.TrimSpace(subject))
		}
	}
	testkit.Generated(t, manDir+"/README.md", b.String())
}
