package memlock

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/docs"
)

func TestReleasedManualLeavesMemory(t *testing.T) {
	resident := func() (kiB int) {
		text, _ := os.ReadFile("/proc/self/status")
		_, rest, _ := strings.Cut(string(text), "RssFile:")
		_, _ = fmt.Sscan(rest, &kiB)
		return kiB
	}
	want, _ := docs.Manual.ReadFile("reference/man/drbd.conf.5.md")
	loadProgram()
	before := resident()
	Release(docs.Manual)
	freed := before - resident()
	if t.Logf("%d KiB were freed", freed); freed < 1024 {
		t.Error("the manual is still in memory")
	}
	if got, err := docs.Manual.ReadFile("reference/man/drbd.conf.5.md"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("a page has changed: %v", err)
	}
}
