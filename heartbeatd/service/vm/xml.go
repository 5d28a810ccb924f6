package vm

import (
	"cmp"
	"encoding/xml"
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// element is an XML element with its place in the text. An edit replaces a range of that text, so that everything
// which this package does not know stays as it is. The methods that only read accept a nil element.
type element struct {
	name, text         string
	attrs              map[string]string
	children           []*element
	start, inside, end int // These are the offsets of the start tag, of its end, and of the end of the element.
}

// maxDepth is above libvirt's limit for the nesting of backing files.
const maxDepth = 256

// parseXML returns the root element.
func parseXML(text string) (*element, error) {
	decoder, open := xml.NewDecoder(strings.NewReader(text)), []*element{{}}
	for len(open) < maxDepth {
		start, parent := int(decoder.InputOffset()), open[len(open)-1]
		token, err := decoder.Token()
		switch {
		case errors.Is(err, io.EOF) && len(parent.children) == 1:
			return parent.children[0], nil
		case errors.Is(err, io.EOF):
			return nil, errors.New("there must be exactly one root element")
		case err != nil:
			return nil, err
		}
		switch t := token.(type) {
		case xml.StartElement:
			e := &element{name: t.Name.Space + t.Name.Local, attrs: map[string]string{}, start: start, inside: int(decoder.InputOffset())}
			for _, a := range t.Attr {
				e.attrs[a.Name.Space+a.Name.Local] = a.Value
			}
			parent.children, open = append(parent.children, e), append(open, e)
		case xml.CharData:
			if len(parent.children) == 0 {
				parent.text += string(t)
			}
		case xml.EndElement:
			parent.end, open = int(decoder.InputOffset()), open[:len(open)-1]
		}
	}
	return nil, errors.New("the elements are nested too deeply")
}

// all returns the elements at a path such as devices/disk.
func (e *element) all(path string) (list []*element) {
	if e == nil {
		return nil
	}
	name, rest, nested := strings.Cut(path, "/")
	for _, child := range e.children {
		if child.name == name && nested {
			list = append(list, child.all(rest)...)
		} else if child.name == name {
			list = append(list, child)
		}
	}
	return list
}

func (e *element) first(path string) *element { return cmp.Or(e.all(path)...) }

func (e *element) attr(name string) string {
	if e == nil {
		return ""
	}
	return e.attrs[name]
}

func (e *element) value() string {
	if e == nil {
		return ""
	}
	return strings.TrimSpace(e.text)
}

// mentions reports whether a value is the text or an attribute of an element, or of one inside it.
func (e *element) mentions(value string) bool {
	return e.value() == value || slices.Contains(slices.Collect(maps.Values(e.attrs)), value) ||
		slices.ContainsFunc(e.children, func(child *element) bool { return child.mentions(value) })
}

// edit replaces a range of a text.
type edit struct {
	start, end int
	text       string
}

func (e *element) replace(text string) edit { return edit{e.start, e.end, text} }

// remove also deletes the white space before the element.
func (e *element) remove(document string) edit {
	return edit{len(strings.TrimRight(document[:e.start], " \t\n")), e.end, ""}
}

// in returns the text of an element of the document.
func (e *element) in(document string) string {
	if e == nil {
		return ""
	}
	return document[e.start:e.end]
}

// without returns the text of an element, but not of the unwanted elements at any depth inside it.
func without(document string, e *element, unwanted func(*element) bool) string {
	text, at := "", e.start
	for _, child := range e.children {
		if unwanted(child) {
			text += strings.TrimRight(document[at:child.start], " \t\n")
		} else {
			text += document[at:child.start] + without(document, child, unwanted)
		}
		at = child.end
	}
	return text + document[at:e.end]
}

var attribute = regexp.MustCompile(`\s+([^\s=]+)\s*=\s*('[^']*'|"[^"]*")`)

// setAttr returns the edit of the document that sets an attribute.
func (e *element) setAttr(document, name, value string) edit {
	tag, text := document[e.start:e.inside], " "+name+"='"+escape(value)+"'"
	for _, m := range attribute.FindAllStringSubmatchIndex(tag, -1) {
		if tag[m[2]:m[3]] == name {
			return edit{e.start + m[0], e.start + m[1], text}
		}
	}
	end := e.start + len(strings.TrimRight(tag, "/>"))
	return edit{end, end, text}
}

// apply makes edits that do not overlap.
func apply(document string, edits []edit) string {
	slices.SortStableFunc(edits, func(a, b edit) int { return b.start - a.start })
	for _, e := range edits {
		document = document[:e.start] + e.text + document[e.end:]
	}
	return document
}

func escape(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // A Builder does not fail.
	return b.String()
}
