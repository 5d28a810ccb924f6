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
	want, _ := docs.Drbd.ReadFile("man/drbd.conf.5")
	loadProgram()
	before := resident()
	Release(docs.Drbd)
	freed := before - resident()
	if t.Logf("%d KiB were freed", freed); freed < 1024 {
		t.Error("the manual is still in memory")
	}
	if got, err := docs.Drbd.ReadFile("man/drbd.conf.5"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("a page has changed: %v", err)
	}
}
