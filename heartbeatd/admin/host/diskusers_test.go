package host

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/storage"
)

// The script cannot share the constants on which the verbs decide.
func TestFactsScriptNamesTheUsersOfADisk(t *testing.T) {
	script, err := os.ReadFile("scripts/facts.sh")
	if err != nil {
		t.Fatal(err)
	}
	for _, user := range []string{storage.UserMount, storage.UserFstab} {
		if !strings.Contains(string(script), strconv.Quote(strings.TrimSpace(user))) {
			t.Errorf("facts.sh no longer prints %q", user)
		}
	}
}
