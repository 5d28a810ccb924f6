package edit

import (
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/internal/filetext"
)

// A path leads through the sections of a DRBD file, for example "resource r0", "net".

// item is a statement or a section.
type item struct {
	words      []string
	start, end int // end follows the semicolon or the closing brace.
	section    bool
	items      []*item
}

var drbdToken = regexp.MustCompile(`#[^\n]*|"(?:\\.|[^"\\])*"|[{};]|[^\s\x{feff}\x{a0}{};#"]+`)

// parseDRBD leaves out what is not closed.
func parseDRBD(text string) *item {
	open, next := []*item{{section: true}}, &item{}
	for _, at := range drbdToken.FindAllStringIndex(text, -1) {
		token := text[at[0]:at[1]]
		if len(next.words) == 0 {
			next.start = at[0]
		}
		switch {
		case token[0] == '#':
		case token == "{":
			next.section = true
			open, next = append(open, next), &item{}
		case token == "}" && len(open) > 1:
			open, next = open[:len(open)-1], open[len(open)-1]
			fallthrough
		case token == ";":
			parent := open[len(open)-1]
			next.end = at[1]
			parent.items, next = append(parent.items, next), &item{}
		default:
			next.words = append(next.words, strings.Trim(token, `"`))
		}
	}
	return open[0]
}

// sections returns all sections at a path, because one may be written several times.
func (i *item) sections(path []string) (found []*item) {
	if len(path) == 0 {
		return []*item{i}
	}
	for _, child := range i.items {
		if child.section && strings.Join(child.words, " ") == path[0] {
			found = append(found, child.sections(path[1:])...)
		}
	}
	return found
}

func statements(text, keyword string, path []string) (found []*item) {
	for _, section := range parseDRBD(text).sections(path) {
		for _, i := range section.items {
			if !i.section && begins(i.words, []string{keyword}) {
				found = append(found, i)
			}
		}
	}
	return found
}

// HasSection reports whether the text has a section.
func HasSection(text string, path ...string) bool {
	return len(parseDRBD(editable(text, filetext.Quoted)).sections(path)) > 0
}

// Option returns the value of a statement without quotes, or "".
func Option(text, keyword string, path ...string) (value string) {
	for _, i := range statements(editable(text, filetext.Quoted), keyword, path) {
		value = strings.Join(i.words[1:], " ")
	}
	return value
}

// SetOption writes a statement, which is given without its semicolon, in place of those with its keyword. It creates
// missing sections.
func SetOption(text, statement string, path ...string) string {
	text = editable(text, filetext.Quoted)
	found := statements(text, strings.Fields(statement)[0], path)
	if len(found) == 0 {
		return Insert(text, statement+";", path...)
	}
	for _, i := range slices.Backward(found) {
		text = text[:i.start] + statement + ";" + text[i.end:]
	}
	return text
}

// Insert adds a line at the end of a section. It creates missing sections.
func Insert(text, line string, path ...string) string {
	text = editable(text, filetext.Quoted)
	if len(path) == 0 {
		return text + "\n" + line + "\n"
	}
	found := parseDRBD(text).sections(path)
	if len(found) == 0 {
		return Insert(text, path[len(path)-1]+" { "+line+" }", path[:len(path)-1]...)
	}
	brace := found[0].end - 1
	start := strings.LastIndexByte(text[:brace], '\n') + 1
	if indent := text[start:brace]; strings.TrimSpace(indent) == "" {
		return text[:start] + indent + "    " + line + "\n" + text[start:]
	}
	return text[:brace] + line + " " + text[brace:]
}

// RemoveOption removes the statements with a keyword.
func RemoveOption(text, keyword string, path ...string) string {
	text = editable(text, filetext.Quoted)
	return cut(text, statements(text, keyword, path))
}

// RemoveSection removes a section with its contents.
func RemoveSection(text string, path ...string) string {
	text = editable(text, filetext.Quoted)
	return cut(text, parseDRBD(text).sections(path))
}

func cut(text string, items []*item) string {
	for _, i := range slices.Backward(items) {
		before, after := text[:i.start], text[i.end:]
		start := strings.LastIndexByte(before, '\n') + 1
		if rest, below, _ := strings.Cut(after, "\n"); strings.TrimSpace(before[start:]+rest) == "" {
			before, after = before[:start], below
		}
		text = before + after
	}
	return text
}
