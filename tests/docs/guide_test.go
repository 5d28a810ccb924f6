package docs

import (
	"net/netip"
	"path/filepath"
	"testing"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/manual"
)

const docsDir = "../../docs"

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
