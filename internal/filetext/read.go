package filetext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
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

// notText are the beginnings of files that are saved as something else than text.
var notText = []struct{ begins, what string }{
	{"{\\rtf", "a document in Rich Text Format"},
	{"pk\x03\x04", "an office document or a ZIP archive"},
	{"\xd0\xcf\x11\xe0", "an office document in an old format"},
	{"%pdf-", "a PDF document"},
	{"\x1f\x8b", "compressed (gzip)"},
	{"\xff\xfe\x00\x00", "UTF-32"},
	{"\x00\x00\xfe\xff", "UTF-32"},
	{"<!doctype", "a web page"},
	{"<html", "a web page"},
}

// decode makes UTF-8 of UTF-16 and leaves everything else as it is.
func (r *reader) decode(data []byte) (string, bool) {
	for _, n := range notText {
		if begins(data, n.begins) {
			r.mark(Mark{Text: "is " + n.what + ", not plain text", Remedy: "save it as plain text in UTF-8"})
			return "", false
		}
	}
	if rest, ok := bytes.CutPrefix(data, []byte("\xef\xbb\xbf")); ok {
		r.mark(Mark{Line: 1, Col: 1, Text: "starts with a byte-order mark, which was ignored",
			Remedy: "save the file without a byte-order mark: the original program rejects the first line"})
		return string(rest), true
	}
	if order, skip := wide(data); order != nil {
		r.mark(Mark{Line: 1, Col: 1, Text: "is UTF-16, which was converted to UTF-8 for reading", Remedy: "save the file as UTF-8 without a byte-order mark: the original program cannot read UTF-16"})
		return fromUTF16(data[skip:], order), true
	}
	if len(data) > 0 && len(bytes.Trim(data, "\x00")) == 0 {
		r.mark(Mark{Text: "contains only NUL bytes: its content was lost, possibly in a power failure", Remedy: "restore the file from the peer or from a backup"})
		return "", false
	}
	return string(data), true
}

// begins reports whether data begins with what, whatever the case of its letters.
// package strings folds text only, and this may be none.
func begins(data []byte, what string) bool {
	if len(data) < len(what) {
		return false
	}
	for i, c := range data[:len(what)] {
		if c >= 'A' && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != what[i] {
			return false
		}
	}
	return true
}

// wide recognises UTF-16 by its mark, or without one by NUL bytes: text of
// configuration files has one beside almost every character, always on one side.
func wide(data []byte) (order binary.ByteOrder, skip int) {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return binary.LittleEndian, 2
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return binary.BigEndian, 2
	}
	var nul [2]int
	units := min(len(data), 4096) / 2
	for i := range units * 2 {
		if data[i] == 0 {
			nul[i%2]++
		}
	}
	switch {
	case units < 2:
	case nul[0] == 0 && nul[1] > units*3/4:
		return binary.LittleEndian, 0
	case nul[1] == 0 && nul[0] > units*3/4:
		return binary.BigEndian, 0
	}
	return nil, 0
}

func fromUTF16(data []byte, order binary.ByteOrder) string {
	units := make([]uint16, 0, len(data)/2+1)
	for ; len(data) >= 2; data = data[2:] {
		units = append(units, order.Uint16(data))
	}
	if len(data) == 1 { // what another program has appended
		units = append(units, uint16(data[0]))
	}
	return string(utf16.Decode(units))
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
