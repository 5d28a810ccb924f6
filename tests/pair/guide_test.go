package pair

import (
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/manual"
)

// readGuide returns the commands and log lines of a page.
func readGuide(t *testing.T, name string) []manual.Block {
	t.Helper()
	repo, err := testkit.Repo()
	if err != nil {
		t.Fatal(err)
	}
	blocks, err := manual.Read(filepath.Join(repo, "docs", name), "sh", "log")
	if err != nil {
		t.Fatal(err)
	}
	return blocks
}

// guide does what a page says.
type guide struct {
	*rig.Rig
	page  string
	after map[string]func() // what a test brings about
}

// logs is what heartbeatd and drbdd of a machine logged.
func logs(n *rig.Node) string {
	if n.Node == nil {
		return ""
	}
	var b strings.Builder
	for _, l := range n.Log() {
		b.WriteString(l.Text + "\n")
	}
	return b.String()
}

// mark remembers where the logs end.
type mark struct{ hb, drbd int }

func (g *guide) node(b manual.Block, name string) *rig.Node {
	g.Helper()
	switch name {
	case g.A.Name():
		return g.A
	case g.B.Name():
		return g.B
	}
	g.Fatalf("%s:%d: there is no machine %q", g.page, b.Line, name)
	return nil
}

// run goes through the page.
func (g *guide) run(blocks []manual.Block) {
	g.Helper()
	marks := map[string]mark{}
	for _, b := range blocks {
		if b.After != "" {
			do := g.after[b.After]
			if do == nil {
				g.Fatalf("%s:%d: what is to be done for %q?", g.page, b.Line, b.After)
			}
			for _, n := range []*rig.Node{g.A, g.B} {
				marks[n.Name()] = mark{len(logs(n)), len(n.DaemonLog())}
			}
			g.Step("%s:%d: %s", g.page, b.Line, b.After)
			do()
		}
		if b.Kind == "sh" {
			g.commands(b)
			continue
		}
		since := func(name string) string {
			n, m := g.node(b, name), marks[name]
			hb, drbd := logs(n), n.DaemonLog()
			return hb[min(m.hb, len(hb)):] + drbd[min(m.drbd, len(drbd)):]
		}
		if len(b.Nodes) == 3 && b.Nodes[1] == "or" {
			g.logged(b, func() string { return since(b.Nodes[0]) + since(b.Nodes[2]) })
			continue
		}
		for _, name := range b.Nodes {
			g.logged(b, func() string { return since(name) })
		}
	}
}

// commands does a block on its machines at the same time, as their administrators would.
func (g *guide) commands(b manual.Block) {
	g.Helper()
	began := time.Now()
	var wg sync.WaitGroup
	var failed atomic.Bool
	for _, name := range b.Nodes {
		n := g.node(b, name)
		wg.Go(func() {
			printed, err := b.Run(limit, func(args ...string) (string, int) {
				r := n.RunFor(limit, append([]string{"sh"}, args...)...)
				return r.Out, r.Code
			})
			if err != nil {
				failed.Store(true)
				g.Errorf("%s on %s: %v", g.page, name, err)
			}
			g.Step("%s:%d on %s: %.1f s\n%s", g.page, b.Line, name, time.Since(began).Seconds(), printed)
		})
	}
	wg.Wait()
	if failed.Load() {
		g.Fatalf("%s:%d: the page ends here", g.page, b.Line)
	}
}

// logged waits until the lines of a block are in a log.
func (g *guide) logged(b manual.Block, log func() string) {
	g.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for _, line := range b.Lines {
		for !manual.Pattern(line).MatchString(log()) {
			if time.Now().After(deadline) {
				g.Errorf("%s:%d: %s did not log %q, but\n%s", g.page, b.Line, strings.Join(b.Nodes, " "), line, log())
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
}
