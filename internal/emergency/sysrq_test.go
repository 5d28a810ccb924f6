package emergency

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
)

// A regular file stands in for the trigger. TestReset in tests/kernel resets real guests, and a container in one.
func TestResetDoesNotWaitForAHungLog(t *testing.T) {
	trigger := filepath.Join(t.TempDir(), "trigger")
	if err := os.WriteFile(trigger, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		resetAtOnce(trigger, func() { <-t.Context().Done() })
	})
	if got, err := os.ReadFile(trigger); string(got) != "b" {
		t.Errorf("the trigger has received %q (%v), want b", got, err)
	}
}
