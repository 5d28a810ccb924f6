package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// This file renders the manual pages as Markdown. It knows only the roff that they use, and fails on anything else.

func TestGeneratedManualPages(t *testing.T) {
	const dir = docsDir + "/reference/man/"
	index := generatedNotice + "# Commands and files\n\nOn a node, read these pages with `man`. Begin with [hb(8)](hb.8.md).\n\n| page | subject |\n|---|---|\n"
	var rows strings.Builder
	for _, p := range pages(t) {
		testkit.Generated(t, dir+p.file+".md", generatedNotice+toMarkdown(t, p))
		names, subject, _ := strings.Cut(p.text["NAME"], " - ")
		fmt.Fprintf(&rows, "| [%s](%s.md) | %s |\n", names, p.file, strings.TrimSpace(subject))
	}
	testkit.Generated(t, dir+"README.md", index+rows.String())
	if files, _ := os.ReadDir(dir); len(files) != len(pages(t))+1 {
		t.Errorf("%s has a file without a manual page", dir)
	}
}

func TestMarkdownOfRoff(t *testing.T) {
	roff := `.SH A B|.TP|.BI \-x " FILE"|a <b>; see|.BR hb_takeover (8).|.EX|c \e d|.EE|.PP|\fIone\fR \fBt\fR\fIwo\fR, \fB*\fR`
	want := "# x(5)\n\n## A B\n\n* `-x FILE`\\\n  a \\<b>; see [hb_takeover(8)](hb_standby.8.md).\n\n  ```text\n  c \\ d\n  ```\n\n`one` `two`, `*`\n"
	if got := toMarkdown(t, &manPage{file: "x.5", lines: strings.Split(roff, "|")}); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func toMarkdown(t *testing.T, p *manPage) string {
	t.Helper()
	name, section := p.file[:len(p.file)-2], p.file[len(p.file)-1:]
	out := fmt.Appendf(nil, "# %s(%s)", name, section)
	margins, indent := []string{""}, "" // .RS pushes a margin.
	gap := ""                           // This precedes the next text.
	isTag, isCode := false, false
	for _, line := range p.lines {
		macro, args := "", []string(nil)
		if strings.HasPrefix(line, ".") {
			macro, args = splitMacro(line)
		}
		margin := margins[len(margins)-1]
		switch macro {
		case "TH", `\"`:
		case "SH", "SS":
			level := map[string]string{"SH": "##", "SS": "###"}[macro]
			out = fmt.Appendf(out, "\n\n%s %s", level, plain(strings.Join(args, " ")))
			margins, indent, gap = margins[:1], "", "\n\n"
		case "PP", "P":
			indent, gap = margin, "\n\n"+margin
		case "TP":
			indent, gap, isTag = margin+"  ", "\n\n"+margin+"* ", true
		case "IP":
			gap = "\n\n" + indent
			if len(args) > 0 && args[0] != "" {
				mark := strings.Replace(args[0], `\(bu`, "*", 1) + " "
				indent, gap = margin+strings.Repeat(" ", len(mark)), "\n\n"+margin+mark
			}
		case "RS":
			margins = append(margins, indent)
		case "RE":
			margins, indent, gap = margins[:len(margins)-1], margin, "\n\n"+margin
		case "br":
			if gap == " " {
				gap = "\\\n" + indent
			}
		case "EX", "nf":
			out, isCode = fmt.Appendf(out, "\n\n%s```text", indent), true
		case "EE", "fi":
			out, isCode, gap = fmt.Appendf(out, "\n%s```", indent), false, "\n\n"+indent
		case "", "B", "I", "BR", "RB", "BI", "IB", "IR", "RI":
			if isCode {
				out = append(out, strings.TrimRight("\n"+indent+rendered(macro, args, line), " ")...)
				continue
			}
			out, gap = append(out, gap+inline(t, withFonts(macro, args, line))...), " "
			if isTag && !strings.HasSuffix(line, `\c`) {
				gap, isTag = "\\\n"+indent, false
			}
		default:
			t.Errorf("%s: the macro .%s cannot be rendered", p.file, macro)
		}
	}
	return string(out) + "\n"
}

// withFonts replaces a font macro by escapes.
func withFonts(macro string, args []string, line string) string {
	switch len(macro) {
	case 0:
		return line
	case 1:
		return `\f` + macro + strings.Join(args, " ")
	}
	var b strings.Builder
	for i, arg := range args {
		b.WriteString(`\f` + string(macro[i%2]) + arg)
	}
	return b.String()
}

var (
	markedText = regexp.MustCompile(`\\f[BI](.*?)(?:\\f[RP](\([1-9]\))?|$)`)
	guidePath  = regexp.MustCompile(`^/usr/share/doc/\w+/(\S+\.md\S*)$`)
	sentence   = regexp.MustCompile(`^[A-Z][a-z]+ [a-z]+ .*[.:]$`)
	literal    = strings.NewReplacer(`\`, `\\`, "*", `\*`, "<", `\<`, "`", "\\`", "](", `]\(`, "|", `\|`)
)

// inline shows bold and italic text as code, or as a link if it names a page. A whole sentence is a warning, and stays bold.
func inline(t *testing.T, line string) string {
	t.Helper()
	at := markedText.FindStringIndex(line)
	if at == nil {
		return literal.Replace(plain(line))
	}
	m := markedText.FindStringSubmatch(line)
	text := strings.TrimSpace(plain(m[1]))
	shown := strings.Replace(plain(m[1]), text, "`"+text+"`", 1) + m[2]
	file := text + "." + strings.Trim(m[2], "()")
	if _, err := os.Stat(manDir + "/" + file); err == nil && m[2] != "" {
		if to := linkOf(t, manDir+"/"+file); to != "" {
			file = filepath.Base(to)
		}
		shown = "[" + text + m[2] + "](" + file + ".md)"
	} else if guidePath.MatchString(text) {
		shown = guidePath.ReplaceAllString(text, "[$1](../../$1)")
	} else if sentence.MatchString(text) {
		shown = "**" + literal.Replace(text) + "**"
	}
	return inline(t, line[:at[0]]) + strings.ReplaceAll(shown+inline(t, line[at[1]:]), "``", "") // Adjacent code is one span.
}
