package disk

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWriteThrough(t *testing.T) {
	file := mustOpen(t, newFile(t, 1<<20), Options{})
	t.Cleanup(func() { _ = file.Close() })
	if file.WriteThrough() {
		t.Error("a file is taken for a disk without a cache")
	}
	loop := loopOn(t, 1<<20)
	d := mustOpen(t, loop, Options{})
	t.Cleanup(func() { _ = d.Close() })
	setting := filepath.Join("/sys/block", filepath.Base(loop), "queue/write_cache")
	// A loop device keeps this setting for its next user, so "write back" comes last and nothing ends the test before it.
	for _, mode := range []string{"write through", "write back"} {
		if err := os.WriteFile(setting, []byte(mode), 0); err != nil {
			t.Error(err)
		}
		if got, want := d.WriteThrough(), mode == "write through"; got != want {
			t.Errorf("with %q, WriteThrough is %t", mode, got)
		}
	}
}
