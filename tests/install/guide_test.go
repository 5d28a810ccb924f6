package install

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// commands are the blocks of the pages about the packages that begin with "```sh WHERE".
func commands(t *testing.T, where string) (out []string) {
	t.Helper()
	var data []byte
	for _, page := range []string{"how-to/install.md", "reference/packages.md", "upgrade-notes.md"} {
		text, err := os.ReadFile(filepath.Join(repo, "docs", page))
		noError(t, err)
		data = append(data, text...)
	}
	for _, part := range strings.Split(string(data), "\n```sh "+where+"\n")[1:] {
		text, _, closed := strings.Cut(part, "\n```\n")
		if !closed {
			t.Fatalf("a block is not closed: %s", part)
		}
		out = append(out, text)
	}
	return out
}

// TestGuide does what docs/how-to/install.md says; build has done the first block.
func TestGuide(t *testing.T) {
	t.Parallel()
	s := machines.NewSystem(t)
	for _, name := range []string{"heartbeatd", "drbdd"} {
		s.CopyIn(pack(t, name, "deb"))
	}
	blocks := commands(t, "machine")
	after := []struct{ there, gone string }{
		{"/usr/sbin/heartbeatd", "/etc/ha.d/ha.cf"}, {"/etc/ha.d/harc", "/usr/sbin/heartbeatd"}, {"/etc", "/etc/ha.d"},
	}
	if len(blocks) != len(after) {
		t.Fatalf("the guide has %d blocks for a machine, want %d", len(blocks), len(after))
	}
	for i, text := range blocks {
		t.Logf("%s\n%s", text, s.Run("sh", "-e", "-c", "cd /root\n"+text))
		s.Want(true, after[i].there)
		s.Want(false, after[i].gone)
	}
}
