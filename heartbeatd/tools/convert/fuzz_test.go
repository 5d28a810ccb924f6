package convert

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// holds: whatever a source is, it gives files that heartbeat accepts, or a sentence.
func holds(t *testing.T, kind, text string) {
	t.Helper()
	opt := Options{Kind: kind, Include: func(string, string) ([]Source, error) { return []Source{{"again", []byte(text)}}, nil }}
	c, _, err := Read([]Source{{kind, []byte(text)}}, opt)
	if err != nil {
		if err.Error() == "" {
			t.Error("no sentence")
		}
		return
	}
	files, _ := c.Files(here)
	accepted(t, c.Nodes, files)
	for _, f := range files {
		for line := range strings.Lines(f.Text) {
			if i := strings.Index(line, "# NOT CONVERTED: "); i > 0 {
				t.Errorf("a remark does not begin its line: %q", line)
			}
		}
	}
}

func fuzz(f *testing.F, kind, begins string) {
	names, _ := filepath.Glob("testdata/" + begins + "*.txt")
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		sample, _, _ := strings.Cut(string(data), "==> files\n")
		sources, _ := sampled(sample)
		for _, s := range sources {
			f.Add(string(s.Data))
		}
	}
	f.Fuzz(func(t *testing.T, text string) { holds(t, kind, text) })
}

func FuzzCRM(f *testing.F)         { fuzz(f, "crm", "crm") }
func FuzzPCS(f *testing.F)         { fuzz(f, "pcs", "pcs-[nob]") }
func FuzzPCSCommands(f *testing.F) { fuzz(f, "pcs", "pcs-commands") }
func FuzzKeepalived(f *testing.F)  { fuzz(f, "keepalived", "keepalived") }
func FuzzCorosync(f *testing.F)    { fuzz(f, "corosync", "corosync") }
