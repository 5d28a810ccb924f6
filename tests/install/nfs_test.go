package install

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/lab/manual"
)

// TestRecipeNFS follows docs/how-to/nfs.md on three virtual machines: the NFS server and client are part of the kernel.
// It does not run in parallel, because emulated machines on a busy host miss the cluster's timeouts.
func TestRecipeNFS(t *testing.T) {
	needRecipes(t)
	machines.RequireDebian(t)
	blocks := readParts(t, "install#Install the fence agent", "nfs", "test/nfs")
	g := newGuests(t, blocks)
	defer g.report("nfs")
	for _, b := range blocks {
		g.do(b)
	}
}

// do runs a block on the machines that it names.
func (g *guests) do(b manual.Block) {
	g.t.Helper()
	if len(b.Nodes) == 0 || slices.ContainsFunc(b.Nodes, func(name string) bool { return g.machines[name] == nil }) {
		g.t.Fatalf("line %d: the block must name serv-a, serv-b or client", b.Line)
	}
	if b.After != "" {
		g.must(g.happen(b.After))
	}
	g.each(b.Nodes, func(name string) error {
		began := time.Now()
		printed, err := atTerminal(b).Run(guestLimit, func(args ...string) (string, int) {
			if b.Watch {
				time.Sleep(5 * time.Second) // Faster polling would starve the machine.
			}
			return g.sh(name, args...)
		})
		if err == nil {
			g.t.Logf("line %d on %s, %.0f s:\n%s%s", b.Line, name, time.Since(began).Seconds(), b.Text(), printed)
		}
		return err
	})
}

// report prints the end of the journals after a failure. With HB_LOGS it saves the whole journals.
func (g *guests) report(page string) {
	for name := range g.machines {
		if g.t.Failed() {
			journal, _ := g.sh(name, "-c", "journalctl --lines=120")
			g.t.Logf("the journal of %s:\n%s", name, journal)
		}
		if logs := os.Getenv("HB_LOGS"); logs != "" {
			journal, _ := g.sh(name, "-c", "journalctl")
			g.must(os.MkdirAll(logs, 0o755))
			g.must(os.WriteFile(filepath.Join(logs, page+"."+name), []byte(journal), 0o644))
		}
	}
}
