package wording

import "testing"

func TestOneLineLeavesOnlyText(t *testing.T) {
	for text, want := range map[string]string{
		"größe <b>|</b>":                   "größe <b>|</b>",
		"a\r\nb\x00c\x7f":                  "a  b c ",
		"\x1b[1;31mred\x1b[0m":             "red",
		"\x1b]0;title\x07a\x1b]8;;x\x1b\\": "a",
		"\x1bc\x1b]0;open":                 " c ]0;open",
		"\u009b2J\u0085\u2028\u202e\uffff": " 2J    ",
		"a\xff\x9bb":                       "a\ufffd\ufffdb",
	} {
		if got := OneLine(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
