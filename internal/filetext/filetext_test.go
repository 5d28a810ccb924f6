package filetext_test

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"example.org/classicha.git/internal/filetext"
)

var syntaxes = map[string]filetext.Syntax{"words": filetext.Words, "quoted": filetext.Quoted, "keys": filetext.Keys}

var update = flag.Bool("update", false, "write what is read and said into testdata/cases.txt")

// TestCases: testdata/cases.txt has the bytes of files, the lines that are read, and
// what is said.
func TestCases(t *testing.T) {
	const golden = "testdata/cases.txt"
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	cases := 0
	for l := range strings.Lines(string(want)) {
		word, input, _ := strings.Cut(strings.TrimSpace(l), " ")
		syntax, isCase := syntaxes[word]
		if !isCase || l[0] == '\t' {
			continue
		}
		data, err := strconv.Unquote(input)
		if err != nil {
			t.Fatalf("%s: %v", l, err)
		}
		cases++
		f := filetext.Read([]byte(data), syntax)
		fmt.Fprintf(&got, "%s %s\n\t%+q\n", word, input, f.Join())
		for _, m := range f.Marks {
			fmt.Fprintf(&got, "\t%d:%d %s; %s\n", m.Line, m.Col, m.Text, m.Remedy)
		}
	}
	if cases < 40 {
		t.Errorf("only %d cases", cases)
	}
	if *update {
		if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got.String() != string(want) {
		t.Errorf("got\n%s\nwant what %s has; -update writes it", got.String(), golden)
	}
}

// TestColumns: a column counts what is seen.
func TestColumns(t *testing.T) {
	for text, want := range map[string]int{
		"node n1 X": 9, "\u200bnode\u00ad n1 X": 9, "node\u00a0n1 X": 9, "ﾠnöde n1 X": 10, "no\u0308de n1 X": 9, "\ufeffnode n1 X": 9, "node\tn1 X": 9, "node \xe9 X": 8,
	} {
		l := filetext.Read([]byte(text), filetext.Words).Lines[0]
		if got := l.Col(strings.Index(l.Text, "X")); got != want {
			t.Errorf("%q: X stands in column %d, want %d", text, got, want)
		}
	}
}

// TestUTF16: both orders, with a mark and without, and with characters beyond 16 bits.
func TestUTF16(t *testing.T) {
	const text = "# Grüße 🦀\nnode n1 n2\n"
	for _, big := range []bool{false, true} {
		for _, mark := range []bool{false, true} {
			units := utf16.Encode([]rune(text))
			if mark {
				units = append([]uint16{0xfeff}, units...)
			}
			var data []byte
			for _, u := range units {
				if big {
					data = append(data, byte(u>>8), byte(u))
				} else {
					data = append(data, byte(u), byte(u>>8))
				}
			}
			got := filetext.Read(data, filetext.Words)
			read, said := text, "is UTF-16"
			if !mark {
				read, said = "", "begins with NUL bytes"
			}
			if got.Join() != read || got.Unreadable == mark || len(got.Marks) != 1 || !strings.Contains(got.Marks[0].Text, said) {
				t.Errorf("big-endian %v, mark %v: %q %v", big, mark, got.Join(), got.Marks)
			}
		}
	}
}

// FuzzRead: any bytes give lines whose columns do not go back; ASCII stays as it is,
// and so do the keys of authkeys.
func FuzzRead(f *testing.F) {
	for _, s := range []string{"node\u00a0n1 \x93x\x94\r\n", "\xff\xfea\x00", "1 sha1 p\u00e4ss\u200b\n", "a \u201cb \\\u201d \"c\u201d # \x00\n", "\x1b[31mx\x1b[", "a\rb\rc", "\x00\x00"} {
		f.Add([]byte(s), uint8(0))
		f.Add([]byte(s), uint8(1))
		f.Add([]byte(s), uint8(2))
	}
	f.Fuzz(func(t *testing.T, data []byte, s uint8) {
		got := filetext.Read(data, filetext.Syntax(s%3))
		if got.Unreadable && (len(got.Lines) > 0 || len(got.Marks) != 1) {
			t.Errorf("unreadable, but %d lines and marks %v", len(got.Lines), got.Marks)
		}
		for _, m := range got.Marks {
			if m.Text == "" || m.Remedy == "" || !utf8.ValidString(m.Remedy) {
				t.Errorf("a mark without words: %+v", m)
			}
		}
		for i, l := range got.Lines {
			if l.Num != i+1 {
				t.Fatalf("line %d is called %d", i+1, l.Num)
			}
			for at := range len(l.Text) {
				if l.Col(at) > l.Col(at+1) || l.Col(at) < 1 {
					t.Fatalf("%q: column %d, then %d", l.Text, l.Col(at), l.Col(at+1))
				}
			}
		}
		if strings.Trim(string(data), "\n\t abcdefghijklmnopqrstuvwxyz0123456789#\"\\{};") == "" && (got.Join() != string(data) || len(got.Marks) > 0) {
			t.Errorf("%q became %q, %v", data, got.Join(), got.Marks)
		}
	})
}
