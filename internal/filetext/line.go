package filetext

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// line reads raw into l. What is plain ASCII, as almost every line, stays as it is.
func (r *reader) line(l *Line, raw string) {
	if !strings.ContainsFunc(raw, func(c rune) bool { return c < ' ' && c != '\t' && c != '\r' || c > '~' }) {
		l.Text = raw
		return
	}
	w := lineWriter{reader: r, num: l.Num, rest: raw, col: 1}
	if r.syntax == Keys {
		w.keys()
	} else {
		w.words()
	}
	l.Text = w.text.String()
	l.seen = append(w.seen, w.col)
}

// lineWriter copies one line, character by character.
type lineWriter struct {
	*reader
	num  int
	rest string // what is not read yet
	text strings.Builder
	seen []int // see Line
	col  int   // of rest
}

// put writes what the next character is taken for, and counts it if it is seen.
func (w *lineWriter) put(c char, as string) {
	for range len(as) {
		w.seen = append(w.seen, w.col)
	}
	w.text.WriteString(as)
	if r, _ := utf8.DecodeRuneInString(w.rest); c.class != invisible && !unicode.Is(unicode.M, r) {
		w.col++
	}
	w.rest = w.rest[c.size:]
}

// keep copies the rest of the line as it is, up to n bytes before its end; say is
// called for each character that is not of ASCII.
func (w *lineWriter) keep(n int, say func(char)) {
	for len(w.rest) > n {
		c := next(w.rest)
		if c.size = min(c.size, len(w.rest)-n); say != nil && (c.name != "" || c.size > 1) {
			say(c)
		}
		w.put(c, w.rest[:c.size])
	}
}

// words reads a line of Words or Quoted.
func (w *lineWriter) words() {
	for w.rest != "" {
		c := next(w.rest)
		switch {
		case c.as == "#":
			w.live(c)
			w.keep(0, nil) // a remark
		case c.class == damaged && w.syntax == Words:
			w.cutOff()
		case c.as == `"` && w.syntax == Quoted:
			w.quoted(c)
		default:
			w.live(c)
		}
	}
}

// cutOff ends the line at a NUL byte, as C does.
func (w *lineWriter) cutOff() {
	w.odd(char{name: "NUL byte:"}, "the rest of the line is ignored", "retype the line and compare the file with the peer's copy: the file is damaged or partly UTF-16", true)
	w.rest = ""
}

// live takes a character of a word for what it looks like.
func (w *lineWriter) live(c char) {
	as := c.as
	switch c.class {
	case blank:
		w.odd(c, "was read as a space", "replace it with a normal space", false)
	case invisible:
		remedy := "delete it (your editor may not show it)"
		if strings.HasPrefix(c.name, softHyphen) {
			remedy = "delete it, or write - if you meant a hyphen"
		}
		w.odd(c, "was ignored", remedy, false)
	case lookalike:
		w.odd(c, "was read as "+as, "write "+as, false)
	case quote:
		if w.syntax == Quoted {
			w.odd(c, `was read as "`, `write "`, false)
			break
		}
		as = w.rest[:c.size]
		w.odd(c, "is part of the word", "write the word without quotes", true)
	case foreign:
		w.odd(c, "is kept as part of the word", "save the file as UTF-8, or write it in ASCII", true)
	case damaged:
		w.odd(c, "is not valid here", "retype the line and compare the file with the peer's copy: the file is damaged or partly UTF-16", true)
	default:
		if c.name != "" && w.amongLatin(c) {
			w.odd(c, "is part of the word", "write the Latin letter that looks the same", true)
		}
	}
	w.put(c, as)
}

// amongLatin reports whether the next character has a letter of ASCII beside it:
// a whole word of another script is no slip.
func (w *lineWriter) amongLatin(c char) bool {
	isLetter := func(b byte) bool { return b|0x20 >= 'a' && b|0x20 <= 'z' }
	before, after := w.text.String(), w.rest[c.size:]
	return before != "" && isLetter(before[len(before)-1]) || after != "" && isLetter(after[0])
}

// quoted copies a text in double quotes. It ends at the quote that began it; one
// of the other kind is accepted where that is missing.
func (w *lineWriter) quoted(open char) {
	w.live(open)
	end := -1
	if open.class == plain {
		end = closing(w.rest, func(c char) bool { return c.class == plain })
	}
	if end < 0 {
		end = closing(w.rest, func(char) bool { return true })
	}
	if end < 0 {
		w.keep(0, w.inText)
		return
	}
	w.keep(len(w.rest)-end, w.inText)
	w.live(next(w.rest))
}

// closing is the offset of the first double quote that ok accepts, -1 if none.
func closing(s string, ok func(char) bool) int {
	for at := 0; at < len(s); {
		c := next(s[at:])
		switch {
		case s[at] == '\\' && at+1 < len(s):
			c.size += next(s[at+1:]).size
		case c.as == `"` && ok(c):
			return at
		}
		at += c.size
	}
	return -1
}

func (w *lineWriter) inText(c char) {
	if c.class != plain && c.class != foreign {
		w.odd(c, "is part of the text in quotes", "retype the text if you did not mean this character; the original program keeps it too", true)
	}
}

// keys reads a line of authkeys: "auth NUMBER", or NUMBER METHOD KEY, where the
// blank behind the number may be missing. The key begins where it does for the
// original, whose blanks are those of ASCII.
func (w *lineWriter) keys() {
	const space = " \t\r\v\f"
	line := strings.TrimLeft(w.rest, space)
	if strings.HasPrefix(line, "#") {
		w.keep(0, nil)
		return
	}
	before := 2 // words in front of the key
	if digits := strings.TrimLeft(line, "0123456789"); digits != "" && len(digits) < len(line) && next(digits).class == plain && !strings.Contains(space, digits[:1]) {
		before = 1
	}
	if strings.HasPrefix(line, "a") {
		before = len(line)
	}
	inWord, begun, real := false, 0, true
	for w.rest != "" {
		c := next(w.rest)
		isReal := strings.Contains(space, w.rest[:1])
		isBlank := isReal || c.class == blank
		switch {
		case c.class == damaged:
			w.cutOff()
			return
		case inWord && isBlank:
			inWord, real = false, isReal
		case !inWord && begun == before && !isReal && (real || !isBlank):
			if nul := strings.IndexByte(w.rest, 0); nul >= 0 {
				w.keep(len(w.rest)-nul, w.inKey)
				w.cutOff()
			}
			w.keep(0, w.inKey)
			return
		case !inWord && !isBlank && c.class != invisible:
			inWord = true
			begun++
		}
		w.live(c)
	}
}

func (w *lineWriter) inKey(c char) {
	if c.name == "" {
		c.name = "character " + w.rest[:c.size]
	}
	w.odd(c, "is part of the key", "set a new key of ASCII letters and digits on all nodes: the key must be identical byte for byte", true)
}

func (w *lineWriter) odd(c char, text, remedy string, kept bool) {
	kind := c.name + text
	if c.kind != "" {
		kind = c.kind + strconv.FormatBool(kept)
	}
	w.mark(Mark{Line: w.num, Col: w.col, Text: c.name + " " + text, Remedy: remedy, Kept: kept, kind: kind})
}
