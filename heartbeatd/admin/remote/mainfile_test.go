package remote

import (
	"os"
	"strings"
	"testing"
)

func TestPreferredDRBDFileIsCompared(t *testing.T) {
	etc := t.TempDir()
	if err := os.WriteFile(etc+"/drbd-84.conf", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if Here(etc+"/ha.d").Find("drbd-84.conf") == nil || !strings.Contains(readScript(etc+"/ha.d"), etc+"/drbd-84.conf") {
		t.Error("drbd-84.conf is not read on both nodes")
	}
}
