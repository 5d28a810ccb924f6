package convert

import (
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

var update = flag.Bool("update", false, "write what is made of the samples now into testdata, to be read as a diff")

// here is a node whose first network card is known.
var here = Machine{Name: "serv-a", Links: []Interface{{"eno1", []netip.Prefix{netip.MustParsePrefix("10.0.0.1/24")}}}}

// TestSamples: each file has sources, each behind "==> KIND", and behind "==> files" what becomes of them.
func TestSamples(t *testing.T) {
	names, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(names) < 10 {
		t.Fatalf("%q %v", names, err)
	}
	for _, name := range names {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			sample, want, _ := strings.Cut(string(data), "==> files\n")
			sources, opt := sampled(sample)
			got := converted(t, sources, opt)
			if *update {
				err = os.WriteFile(name, []byte(sample+"==> files\n"+got), 0o644)
			}
			if got != want && !*update || err != nil {
				t.Errorf("%v got\n%s\nwant\n%s", err, got, want)
			}
		})
	}
}

// sampled takes a sample apart.
func sampled(text string) (sources []Source, opt Options) {
	parts := strings.Split(text, "==> ")
	for line := range strings.Lines(parts[0]) {
		if names, ok := strings.CutPrefix(line, "nodes: "); ok {
			opt.Nodes = strings.Fields(names)
		}
	}
	included := map[string][]Source{}
	for _, p := range parts[1:] {
		kind, data, _ := strings.Cut(p, "\n")
		if pattern, ok := strings.CutPrefix(kind, "include "); ok {
			included[pattern] = append(included[pattern], Source{pattern, []byte(data)})
		} else {
			sources = append(sources, Source{kind, []byte(data)})
		}
	}
	opt.Include = func(_, pattern string) ([]Source, error) {
		if included[pattern] == nil {
			return nil, errors.New("there is no such file")
		}
		return included[pattern], nil
	}
	return sources, opt
}

// converted is what hb_convert prints. The kind of each source must be recognised, and heartbeat must accept the files.
func converted(t *testing.T, sources []Source, opt Options) string {
	t.Helper()
	c, odd, err := Read(sources, opt)
	if err != nil {
		t.Fatal(err)
	}
	if len(odd) > 0 {
		t.Errorf("odd characters: %q", odd)
	}
	files, left := c.Files(here)
	accepted(t, c.Nodes, files)
	var b strings.Builder
	for _, f := range files {
		fmt.Fprintf(&b, "# ==> %s\n%s", f.Name, f.Text)
	}
	if n := strings.Count(b.String(), "\n# NOT CONVERTED: "); n != left {
		t.Errorf("%d remarks, %d were counted", n, left)
	}
	return b.String()
}

// accepted: heartbeat starts with the files on each node, and reads as many words as were written.
func accepted(t *testing.T, nodes []string, files []File) {
	t.Helper()
	text := map[string]config.File{config.AuthkeysName: {Name: config.AuthkeysName, Data: []byte("auth 1\n1 sha1 x\n"), Mode: 0o600}}
	for _, f := range files {
		text[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o644}
	}
	for _, n := range nodes {
		c, found := config.Load(config.Files{HA: text[config.HACfName], Authkeys: text[config.AuthkeysName], Haresources: text[config.HaresourcesName], Ext: text[config.ExtName]}, config.Env{Hostname: n, FenceAgent: ability})
		for _, f := range found {
			if f.Refuse || f.Level == config.Fail {
				t.Errorf("%s refuses: %s", n, f.Sentence())
			}
		}
		if c.HA == nil || c.Resources == nil {
			t.Fatalf("%s reads nothing", n)
		}
		if !slices.Equal(c.HA.Nodes, nodes) {
			t.Errorf("nodes %q, want %q", c.HA.Nodes, nodes)
		}
		lines := 0
		for line := range strings.Lines(string(text[config.HaresourcesName].Data)) {
			line, _, _ = strings.Cut(line, "#")
			words := strings.Fields(line)
			if len(words) == 0 {
				continue
			}
			if lines++; lines > len(c.Resources.Groups) || len(c.Resources.Groups[lines-1].Resources) != len(words)-1 {
				t.Errorf("%q is read as something else: %+v", line, c.Resources.Groups)
			}
		}
	}
}
