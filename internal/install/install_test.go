package install

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestInitDirectoryIsLeftToChkconfig(t *testing.T) {
	etc := t.TempDir()
	if err := os.WriteFile(etc+"/redhat-release", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := new(work).makeDir(etc + "/init.d"); !strings.Contains(fmt.Sprint(err), "dnf install chkconfig") || exists(etc+"/init.d") {
		t.Errorf("got %v", err)
	}
}
