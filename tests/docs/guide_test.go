package docs

import (
	"net/netip"
	"path/filepath"
	"slices"
	"testing"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/manual"
)

const docsDir = "../../docs"

// classicScenarios has the commands of compat/classic.md, with the faults and the checks that a reader does not need.
const classicScenarios = "../tests/docs/testdata/classic/"

// TestClassicCommandsAreRun: the scenarios have each line of the page's text blocks.
func TestClassicCommandsAreRun(t *testing.T) {
	var run []string
	for _, name := range []string{"first-cluster.md", "first-mirror.md", "operate.md", "recovery.md"} {
		scenario, err := manual.Read(filepath.Join(docsDir, classicScenarios, name), "sh")
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range scenario {
			run = append(run, b.Lines...)
		}
	}
	shown, err := manual.Read(docsDir+"/compat/classic.md", "text")
	if err != nil || len(shown) == 0 {
		t.Fatalf("found %d blocks: %v", len(shown), err)
	}
	for _, b := range shown {
		for _, line := range b.Lines {
			if !slices.Contains(run, line) {
				t.Errorf("no scenario runs %q", line)
			}
		}
	}
}

// blocks returns the commands of a guide, in their order.
func blocks(t *testing.T, guide string) []manual.Block {
	t.Helper()
	out, err := manual.Read(filepath.Join(docsDir, guide), "sh")
	if err != nil {
		t.Fatal(err)
	}
	for i, b := range out {
		out[i] = b.WithoutSystemd()
	}
	return out
}

// guideNetworks are the networks of the guides: that of the clients, and a direct cable.
var guideNetworks = []lab.Segment{
	{Prefix: netip.MustParsePrefix("192.0.2.0/24"), Hub: 254},
	{Prefix: netip.MustParsePrefix("198.51.100.0/24"), Hub: 254},
}

// stretch cuts the blocks that follow each other and belong to the same place.
func stretch(all []manual.Block) (first, rest []manual.Block) {
	n := 0
	for n < len(all) && all[n].Where == all[0].Where {
		n++
	}
	return all[:n], all[n:]
}
