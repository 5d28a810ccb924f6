package views

import (
	"path/filepath"
	"testing"
)

func TestATaggedPlaceNeverMoves(t *testing.T) {
	root := t.TempDir()
	for tag, want := range map[string]string{"": "r0", "backup": "r0@backup", "/../x": "r0@%2F..%2Fx"} {
		p, err := ReserveMount(root, "r0", tag)
		if err != nil || filepath.Base(p.Dir) != want {
			t.Fatalf("tag %q: %+v, %v", tag, p, err)
		}
		t.Cleanup(func() { _ = p.Release() })
	}
	if p, err := ReserveMount(root, "r0", "backup"); err == nil {
		t.Errorf("a second command has got %s", p.Dir)
	}
}
