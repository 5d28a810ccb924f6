package config_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.org/classicha.git/heartbeatd/config"
)

const threeHares = "serv-a 130.66.201.3 apache2\nserv-b mysql\nserv-b slapd\nserv-c slapd\n"

// placed reads haext.cf in a cluster of some nodes.
func placed(nodes, ext string) (*config.Config, config.Findings) {
	hares := threeHares
	if !strings.Contains(nodes, "serv-c") {
		hares = strings.TrimSuffix(hares, "serv-c slapd\n")
	}
	files := realFiles("logfacility local0\nbcast eth0\nnode "+nodes+"\nauto_failback off\n", baseAuth, hares)
	files.Ext = config.File{Name: "haext.cf", Data: []byte(ext), Mode: 0o644}
	c, found := config.Load(files, config.Env{Hostname: "serv-a"})
	var ours config.Findings
	for _, f := range found {
		if f.Pos.File == "haext.cf" {
			ours = append(ours, f)
		}
	}
	return c, ours
}

func TestPrefer(t *testing.T) {
	c, found := placed("serv-a serv-b serv-c", "prefer 130.66.201.3 Serv-C serv-b\nPREFER mysql serv-a ONLY\nprefer serv-c/slapd only\n")
	want := []config.Prefer{{Group: 0, Nodes: []string{"serv-c", "serv-b"}}, {Group: 1, Nodes: []string{"serv-a"}, Only: true}, {Group: 3, Only: true}}
	if d := cmp.Diff(want, c.Prefer); d != "" || len(found) > 0 {
		t.Errorf("findings %q (-want +got)\n%s", sentences(found), d)
	}
	sameExt(t, []byte("prefer 130.66.201.3 Serv-C serv-b\nprefer mysql serv-a ONLY\nwait_for_peer Forever\n"))
}

func TestPlacementMistakes(t *testing.T) {
	const three = "serv-a serv-b serv-c"
	for _, c := range []struct{ nodes, ext, want string }{
		{three, "prefer web serv-a", `:1:8: prefer: "web" is neither the name nor the first resource of a group; the groups are 130.66.201.3 (serv-a), mysql (serv-b), slapd (serv-b), slapd (serv-c)`},
		{three, "prefer 130.66.201.3 serv-d", `:1:21: prefer: "serv-d" is not a node in ha.cf; the nodes are serv-a, serv-b, serv-c`},
		{three, "prefer slapd serv-a", `:1:8: prefer: "slapd" is the first resource of 2 groups; write serv-b/slapd or serv-c/slapd`},
		{three, "prefer mysql serv-a\nprefer serv-b/mysql serv-c", `:2:1: prefer: serv-b/mysql already has a prefer line (line 1); remove one of them`},
		{three, "prefer mysql serv-b serv-c", `:1:14: prefer: serv-b is the group's preferred node in haresources, which always comes first; remove it from this line`},
		{three, "prefer mysql serv-a serv-a", `:1:21: prefer: serv-a is named twice; remove one of them`},
		{three, "prefer mysql only serv-a", `:1:19: prefer: "serv-a" is not expected after "only"; put "only" at the end of the line`},
		{three, "prefer mysql", `:1:8: prefer: a group and at least one node are required; write prefer GROUP NODE...`},
		{three, "prefer", `:1:7: prefer: a group and at least one node are required; write prefer GROUP NODE...`},
		{"serv-a serv-b", "prefer mysql serv-a", `:1:1: prefer: this directive has no effect with two nodes, where haresources names the preferred node; remove the line`},
		{three, "failback_delay soon", `:1:16: failback_delay: "soon" is not a valid time (examples: 30, 30s, 500ms, 15m); `},
		{three, "wait_for_peer always", `:1:15: wait_for_peer: "always" is not a valid time (examples: 10m, forever); `},
	} {
		_, found := placed(c.nodes, c.ext+"\n")
		if len(found) != 1 || !strings.HasPrefix(found[0].Sentence(), "haext.cf"+c.want) {
			t.Errorf("%q: got %q, want %q", c.ext, sentences(found), c.want)
		}
	}
}

// FuzzPrefer: what is accepted names groups and nodes that exist, each once, and every mistake has a remedy.
func FuzzPrefer(f *testing.F) {
	for _, l := range []string{"mysql serv-a", "serv-b/slapd serv-c only", "only", "a/b/c d", "130.66.201.3 serv-b serv-b ONLY only", "slapd\tserv-A#x"} {
		f.Add(l)
	}
	f.Fuzz(func(t *testing.T, line string) {
		text := "prefer " + line
		sameExt(t, []byte(text))
		c, found := placed("serv-a serv-b serv-c", text)
		for _, x := range found {
			if x.Level >= config.Warn && x.Remedy == "" {
				t.Errorf("%q: no remedy: %s", text, x.Text)
			}
		}
		for _, p := range c.Prefer {
			for _, n := range p.Nodes {
				if !strings.Contains(" serv-a serv-b serv-c ", " "+n+" ") || n == c.Resources.Groups[p.Group].Home {
					t.Errorf("%q prefers %q", text, n)
				}
			}
		}
	})
}
