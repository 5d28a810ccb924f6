package wording

import (
	"regexp"
	"strings"
	"unicode"
)

// escapeSequence matches the sequences of ECMA-48 that set colours, move the cursor or set the window title.
var escapeSequence = regexp.MustCompile("\x1b(\\[[0-?]*[ -/]*[@-~]|\\][^\x07\x1b\n]*(\x07|\x1b\\\\))")

// OneLine makes text from anywhere safe to embed in a line of output. It removes terminal escape sequences, turns
// unprintable characters into spaces, and replaces invalid UTF-8 with U+FFFD.
func OneLine(s string) string {
	if strings.Contains(s, "\x1b") {
		s = escapeSequence.ReplaceAllString(s, "")
	}
	return strings.Map(func(r rune) rune {
		if IsUnprintable(r) {
			return ' '
		}
		return r
	}, s)
}

// IsUnprintable reports whether r controls a terminal, breaks a line, reverses the text, or is not allowed in XML.
func IsUnprintable(r rune) bool {
	if r < 0x80 {
		return IsControl(r)
	}
	return r < 0xa0 || r == '\u2028' || r == '\u2029' || r == 0xfffe || r == 0xffff || unicode.Is(unicode.Bidi_Control, r)
}
