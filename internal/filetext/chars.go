package filetext

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// softHyphen is the name of the one invisible character that has a remedy of its own.
const softHyphen = "soft hyphen"

// class is what a character is taken for.
type class uint8

const (
	plain     class = iota // itself
	blank                  // looks like a blank
	invisible              // is not seen
	lookalike              // looks like a character of ASCII
	quote                  // a typographic double quote
	foreign                // a byte that is not UTF-8
	damaged                // a NUL byte
)

// char is one character of a file.
type char struct {
	class class
	size  int    // bytes in the file
	as    string // what it is taken for
	name  string
	kind  string // characters of one kind are told together; empty: each by its name
}

// named are characters whose names help to find them. Others are called after
// their class.
var named = map[rune]string{
	0x00a0: "no-break space", 0x202f: "narrow no-break space", 0x3000: "ideographic space", 0x2009: "thin space", 0x2007: "figure space",
	0x2028: "line separator", 0x2029: "paragraph separator", 0x0085: "next-line character", 0x000b: "vertical tab",
	0x00ad: softHyphen, 0x200b: "zero-width space", 0x200c: "zero-width non-joiner", 0x200d: "zero-width joiner", 0x2060: "word joiner",
	0xfeff: "byte-order mark", 0x200e: "left-to-right mark", 0x200f: "right-to-left mark", 0x001b: "escape character",
	0x2010: "typographic hyphen", 0x2011: "non-breaking hyphen", 0x2012: "figure dash", 0x2013: "en dash", 0x2014: "em dash", 0x2212: "minus sign",
}

// ascii are characters that look like one of ASCII, and what an editor or a word
// processor made them of.
var ascii = map[rune]string{
	0x2010: "-", 0x2011: "-", 0x2012: "-", 0x2013: "-", 0x2014: "-", 0x2015: "-", 0x2212: "-", 0xfe58: "-", 0xfe63: "-",
	0x2018: "'", 0x2019: "'", 0x201a: "'", 0x201b: "'", 0x2032: "'", 0x00b4: "'", 0x02bc: "'",
	0x2024: ".", 0x2044: "/", 0x2215: "/", 0x2236: ":", 0xa789: ":", 0x2237: "::", 0x037e: ";",
}

// letters of other scripts that cannot be told from those of ASCII.
var letters = func() map[rune]byte {
	m := map[rune]byte{}
	for _, row := range []struct{ from, to string }{
		{"АВЕКМНОРСТУХаеорсухіјѕԁһԛԝЅІЈ", "ABEKMHOPCTYXaeopcyxijsdhqwSIJ"},
		{"ΑΒΕΖΗΙΚΜΝΟΡΤΥΧο", "ABEZHIKMNOPTYXo"},
	} {
		i := 0
		for _, r := range row.from {
			m[r] = row.to[i]
			i++
		}
	}
	return m
}()

// next is the character at the beginning of s, which is not empty.
func next(s string) char {
	c := s[0]
	switch {
	case c >= ' ' && c < 0x7f, c == '\t', c == '\r':
		return char{size: 1, as: s[:1]}
	case c == '\f': // a blank for the originals, too
		return char{size: 1, as: " "}
	case c == 0:
		return char{class: damaged, size: 1, as: s[:1], name: "NUL byte"}
	}
	r, size := utf8.DecodeRuneInString(s)
	if r != utf8.RuneError || size > 1 {
		return describe(r, s[:size])
	}
	return char{class: foreign, size: 1, as: s[:1], name: fmt.Sprintf("byte 0x%02X, which is not UTF-8,", c), kind: "not UTF-8"}
}

// describe is a character beyond ASCII, or a control character; raw is how it
// stands in the file.
func describe(r rune, raw string) char {
	code := fmt.Sprintf("U+%04X", r)
	c := char{size: len(raw), as: raw}
	called := func(otherwise string) string {
		if n := named[r]; n != "" {
			return n + " (" + code + ")"
		}
		return otherwise + " (" + code + ")"
	}
	switch as, known := ascii[r]; {
	case strings.ContainsRune("“”„‟«»〝〞″", r):
		c.class, c.as, c.name, c.kind = quote, `"`, "typographic quote "+string(r)+" ("+code+")", "quote"
	case known:
		c.class, c.as, c.name = lookalike, as, called("character "+string(r))
	case r >= 0xff01 && r <= 0xff5e: // the full-width forms of ASCII
		c.class, c.as, c.name, c.kind = lookalike, string(r-0xff01+'!'), "full-width character "+string(r)+" ("+code+")", "full-width"
		if c.as == `"` {
			c.class = quote
		}
	case unicode.Is(unicode.Z, r), r == 0x0b, r == 0x85, r == 0x2800, r == 0x3164, r == 0xffa0:
		c.class, c.as, c.name = blank, " ", called("wide or narrow space")
	case unicode.Is(unicode.Cf, r), unicode.Is(unicode.Variation_Selector, r), r == 0x034f:
		c.class, c.as, c.name = invisible, "", called("invisible character")
	case unicode.IsControl(r):
		c.class, c.as, c.name = invisible, "", called("control character")
	case unicode.IsOneOf([]*unicode.RangeTable{unicode.Cyrillic, unicode.Greek}, r) && letters[r] != 0:
		c.name = fmt.Sprintf("letter %c (%s) of a non-Latin alphabet", r, code)
	}
	return c
}
