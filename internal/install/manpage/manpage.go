// Package manpage makes the pages for man(1) from the Markdown in docs/reference/man.
//
// go-md2man writes the roff. This package adds the three conventions that let the same file be read in a browser:
//
//   - The title is "# NAME(SECTION)".
//   - A list item whose first line ends with a backslash is an entry, and that line is its tag.
//   - A link shows as the name of a page, or as the path of an installed guide.
package manpage

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/cpuguy83/go-md2man/v2/md2man"
	"github.com/russross/blackfriday/v2"
)

// Dir is the directory of the sources, within the manual.
const Dir = "reference/man"

// Page is the source of one manual page.
type Page struct {
	Name, Section string
	Markdown      string
}

// All returns the pages of a manual, sorted by the names of their files.
func All(manual fs.FS) ([]Page, error) {
	files, err := fs.Glob(manual, Dir+"/*.[1-9].md")
	if err != nil {
		return nil, err
	}
	var pages []Page
	for _, file := range files {
		text, err := fs.ReadFile(manual, file)
		if err != nil {
			return nil, err
		}
		name, section, _ := strings.CutLast(strings.TrimSuffix(path.Base(file), ".md"), ".")
		pages = append(pages, Page{Name: name, Section: section, Markdown: string(text)})
	}
	return pages, nil
}

// Program names the program that installs the page.
func (p Page) Program() string {
	if strings.HasPrefix(p.Name, "drbd") {
		return "drbdd"
	}
	return "heartbeatd"
}

// Aliases returns the further names under NAME. man finds the page under each of them.
func (p Page) Aliases() []string {
	_, rest, _ := strings.Cut(p.Markdown, "\n## NAME\n\n")
	names, _, _ := strings.Cut(rest, " - ")
	return strings.Split(names, ", ")[1:]
}

// Link returns the roff of an alias.
func (p Page) Link() string {
	return fmt.Sprintf(".so man%s/%s.%[1]s\n", p.Section, p.Name)
}

var (
	// verbatim keeps groff from printing typographic characters, which a shell would not accept, and from taking a line for a request.
	verbatim = strings.NewReplacer("-", `\-`, "'", `\(aq`, "\n.E", "\n.E", "\n.", "\n\\&.")
	numbered = regexp.MustCompile(`^[2-9]\. `)
)

// Roff returns the page for man.
func (p Page) Roff() string {
	const extensions = blackfriday.NoIntraEmphasis | blackfriday.FencedCode | blackfriday.SpaceHeadings | blackfriday.BackslashLineBreak
	_, body, _ := strings.Cut(p.Markdown, "# "+p.Name+"("+p.Section+")\n")
	var out bytes.Buffer
	// The installer recognizes its own pages by the name of the program in this line.
	fmt.Fprintf(&out, ".TH %s %s \"\" %s \"heartbeatd and drbdd\"\n.ad l\n", strings.ToUpper(p.Name), p.Section, p.Program())
	renderer := md2man.NewRoffRenderer()
	render := func(node *blackfriday.Node, entering bool) blackfriday.WalkStatus {
		switch {
		case node.Type == blackfriday.Link:
			fmt.Fprintf(&out, `\fB%s\fR`, verbatim.Replace(p.target(node)))
			return blackfriday.SkipChildren
		case node.Type == blackfriday.Item && entering && tagEnd(node) != nil:
			tagEnd(node).Type = blackfriday.Softbreak
			out.WriteString(".TP\n")
		case node.Type == blackfriday.Code || node.Type == blackfriday.CodeBlock:
			var code strings.Builder
			renderer.RenderNode(&code, node, entering)
			out.WriteString(verbatim.Replace(code.String()))
		default:
			return renderer.RenderNode(&out, node, entering)
		}
		return blackfriday.GoToNext
	}
	for _, block := range blocks(body) {
		if strings.HasPrefix(block, "```") {
			out.WriteString(".PP") // It ends the indentation of an entry.
		}
		blackfriday.New(blackfriday.WithExtensions(extensions)).Parse([]byte(block)).Walk(render)
	}
	return out.String()
}

// blocks splits a page into its paragraphs, list items and code blocks, because blackfriday does not follow CommonMark:
// it takes a code block after a list for a part of that list, and continues an item only after four spaces.
func blocks(page string) []string {
	list := []string{""}
	isCode, isComplete, last := false, false, ""
	for line := range strings.Lines(page) {
		switch {
		case isCode || line == "\n":
		case strings.HasPrefix(line, "  "):
			line = "  " + line
		case isComplete && !numbered.MatchString(line):
			list = append(list, "")
		}
		list[len(list)-1] += line
		if strings.HasPrefix(line, "```") {
			isCode = !isCode
		}
		// A heading stays with the text below it.
		isComplete, last = line == "\n" && !strings.HasPrefix(last, "#"), line
	}
	return list
}

// tagEnd returns the line break after the tag of a list item, or nil if the item has no tag.
func tagEnd(item *blackfriday.Node) *blackfriday.Node {
	for node := item.FirstChild.FirstChild; node != nil; node = node.Next {
		if node.Type == blackfriday.Hardbreak {
			return node
		}
	}
	return nil
}

// target returns what a reader on a terminal needs in order to follow a link.
func (p Page) target(link *blackfriday.Node) string {
	file, _, _ := strings.Cut(string(link.Destination), "#")
	if strings.HasPrefix(file, "../") {
		return path.Join("/usr/share/doc", p.Program(), Dir, file)
	}
	var text []byte
	for node := link.FirstChild; node != nil; node = node.Next {
		text = append(text, node.Literal...)
	}
	return string(text)
}
