package filetext

import (
	"bytes"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Syntax tells which parts of a line are words, remarks, or kept as they are.
type Syntax uint8

const (
	// Words is the syntax of ha.cf, haresources, haext.cf and drbdd.cf: a # begins
	// a remark wherever it stands, quotes have no meaning.
	Words Syntax = iota
	// Quoted is that of drbd.conf: text in double quotes is kept.
	Quoted
	// Keys is that of authkeys: a remark is a whole line, the word behind number
	// and method is kept.
	Keys
)

// File is a file as its author sees it.
type File struct {
	Lines []Line
	Marks []Mark // in the order of their places
	// Unreadable says that it is no text at all. It then has no lines, and one mark
	// that tells what it is.
	Unreadable bool
}

// Line is one line without its end.
type Line struct {
	Num  int
	Text string
	Raw  string // the line as it is in the file, with its end; UTF-16 and line ends of CR alone are converted
	CR   bool   // it ended in CR LF
	End  string // "\n", empty at the end of a file without a final newline

	seen []int // columns of the bytes of Text and of its end; nil: each byte has one
}

// Col is the column, from 1, of the byte at offset at.
func (l Line) Col(at int) int {
	if l.seen == nil || at < 0 {
		return at + 1
	}
	return l.seen[min(at, len(l.seen)-1)]
}

// Join is the text of all lines with their ends.
func (f File) Join() string {
	var b strings.Builder
	for _, l := range f.Lines {
		b.WriteString(l.Text)
		b.WriteString(l.End)
	}
	return b.String()
}

// MaxLines limits the lines of a file. Each line, and each finding about it, takes far more memory than its text.
const MaxLines = 200_000

// Read takes a file apart. Any bytes give lines or the mark that says why not.
func Read(data []byte, s Syntax) File {
	r := &reader{syntax: s}
	text, ok := r.decode(data)
	if !ok {
		return File{Marks: r.marks, Unreadable: true}
	}
	if max(strings.Count(text, "\n"), strings.Count(text, "\r")) > MaxLines {
		return File{Unreadable: true, Marks: []Mark{{Text: fmt.Sprintf("is too large: the limit is %d lines", MaxLines),
			Remedy: "check that this is the right file"}}}
	}
	r.lines(text)
	r.settle()
	return File{Lines: r.out, Marks: r.marks}
}

type reader struct {
	syntax Syntax
	out    []Line
	marks  []Mark
}

// Decode removes a byte-order mark, and converts UTF-16 that has one. Other bytes stay as they are.
func Decode(data []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // Invalid UTF-16 becomes U+FFFD, and is no error.
	return text
}

// decode reports what Decode has changed. It refuses a file whose lines would all end at a NUL byte.
func (r *reader) decode(data []byte) (string, bool) {
	text := Decode(data)
	switch {
	case bytes.Contains(text[:min(2, len(text))], []byte{0}):
		r.mark(Mark{Text: "begins with NUL bytes: it is not UTF-8 text, or its content was lost, possibly in a power failure",
			Remedy: "save it as plain text in UTF-8, or restore it from the peer or from a backup"})
		return "", false
	case !bytes.HasSuffix(data, text):
		r.mark(Mark{Line: 1, Col: 1, Text: "is UTF-16, which was converted to UTF-8 for reading", Remedy: "save the file as UTF-8 without a byte-order mark: the original program cannot read UTF-16"})
	case len(text) < len(data):
		r.mark(Mark{Line: 1, Col: 1, Text: "starts with a byte-order mark, which was ignored",
			Remedy: "save the file without a byte-order mark: the original program rejects the first line"})
	}
	return string(text), true
}

// lines cuts the text. Where CR alone outnumbers LF, it ends the lines; elsewhere
// it stays in its line, as for the original.
func (r *reader) lines(text string) {
	feeds, returns := strings.Count(text, "\n"), strings.Count(text, "\r")
	if returns > 0 && returns-strings.Count(text, "\r\n") > feeds {
		r.mark(Mark{Line: 1, Text: "lines end in CR alone, which was read as LF", Remedy: "save the file with Unix line endings: the original program reads it as one line"})
		text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	}
	if rest := strings.TrimRight(text, "\x1a\x00"); len(rest) < len(text) {
		r.mark(Mark{Line: strings.Count(rest, "\n") + 1, Text: "ends in NUL bytes or a DOS end-of-file character, which were ignored",
			Remedy: "compare the file with the peer's copy: a power failure may have truncated it"})
		text = rest
	}
	for num := 1; text != ""; num++ {
		line, rest, ended := strings.Cut(text, "\n")
		l := Line{Num: num, Raw: text[:len(text)-len(rest)]}
		text = rest
		if ended {
			l.End = "\n"
		}
		// A file that was converted twice has CR CR LF.
		body := strings.TrimRight(line, "\r")
		l.CR = ended && len(body) < len(line)
		if !l.CR {
			body = line
		}
		r.line(&l, body)
		if at := strings.IndexByte(l.Text, '\r'); at >= 0 {
			r.mark(Mark{Line: num, Col: l.Col(at), Text: "CR in the middle of a line: it is read as one line, although an editor may show two", Remedy: "end the line there, or remove the character", Kept: true, kind: "CR"})
		}
		r.out = append(r.out, l)
	}
}
