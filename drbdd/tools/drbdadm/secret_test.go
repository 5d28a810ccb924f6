package drbdadm

import (
	"os"
	"slices"
	"testing"
)

func TestOnlyOurOwnProgramGetsTheSecretInItsEnvironment(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c := withSecretInEnv(Call{Argv: []string{self, "connect", "--shared-secret=a b"}})
	if c.Argv[2] != "--shared-secret=env:DRBD_SHARED_SECRET" || !slices.Equal(c.Env, []string{"DRBD_SHARED_SECRET=a b"}) {
		t.Errorf("our drbdsetup is called with %q and %q", c.Argv, c.Env)
	}
	if c = withSecretInEnv(Call{Argv: []string{"sh", "connect", "--shared-secret=a b"}}); c.Argv[2] != "--shared-secret=a b" {
		t.Errorf("another program is called with %q", c.Argv)
	}
}
