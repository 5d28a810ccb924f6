package edit

import (
	"strings"
	"testing"

	"example.org/classicha.git/internal/filetext"
)

const sampleDRBD = `# resource r1 { }
resource "r0" {
    net { shared-secret "a;b}#"; } # ours
    disk /dev/sdb;
    disk {
        fencing resource-only; # why
    }
}
`

func TestEditsKeepEverythingElse(t *testing.T) {
	replaced := func(old, next string) string { return strings.Replace(sampleDRBD, old, next, 1) }
	for i, c := range [][2]string{
		{Set("# auth 1\nAuth 1    # why\n1 sha1 a#b\n", "auth 2"), "# auth 1\nauth 2    # why\n1 sha1 a#b\n"},
		{Set("a 1", "b 2 # why"), "a 1\nb 2 # why\n"},
		{Add("a  1 # why\r\n", "a 1"), "a  1 # why\r\n"},
		{Add("\xff\xfea\x00\n\x00", "b"), "a\nb\n"},
		{Default("\ufeffa\u00a01\n", "a 2"), "\ufeffa\u00a01\n"},
		{Remove("# web\nn a \\\n  b\n\nn c\n", "n", "a", "b"), "# web\n\nn c\n"},
		{Option(sampleDRBD, "shared-secret", "resource r0", "net"), "a;b}#"},
		{SetOption(sampleDRBD, "fencing dont-care", "resource r0", "disk"), replaced("resource-only", "dont-care")},
		{SetOption(sampleDRBD, "tls yes", "resource r0", "net"), replaced("} # ours", "tls yes; } # ours")},
		{SetOption(sampleDRBD, "wfc-timeout 3", "resource r0", "startup"), replaced("\n}\n", "\n    startup { wfc-timeout 3; }\n}\n")},
		{RemoveSection(sampleDRBD, "resource r0"), "# resource r1 { }\n"},
		{RemoveSection(sampleDRBD, "resource r1"), sampleDRBD},
	} {
		if c[0] != c[1] {
			t.Errorf("case %d: %q, want %q", i, c[0], c[1])
		}
	}
}

func FuzzEdits(f *testing.F) {
	f.Add(sampleDRBD)
	f.Add("node a \\\n b # c\n")
	f.Fuzz(func(t *testing.T, text string) {
		if got := Rewrite(text, func(words []string) []string { return words }); got != editable(text, filetext.Words) {
			t.Errorf("%q has become %q without an edit", text, got)
		}
		if got := SetOption(RemoveSection(text, "resource r0", "disk"), "tls yes", "resource r0", "net"); !strings.Contains(got, "tls yes;") {
			t.Errorf("the option is missing in %q", got)
		}
	})
}
