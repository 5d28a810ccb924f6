package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/freezer"
)

// bootAfterPause starts a node whose last daemon was killed during a pause.
func bootAfterPause(t *testing.T, haext string) (n *testNode, thawed func() bool) {
	t.Helper()
	n, cgroup := newTestNode(t, mediatest.NewHub(1), "node1"), t.TempDir()
	file := filepath.Join(cgroup, "cgroup.freeze")
	err := errors.Join(
		os.WriteFile(file, nil, 0o600), freezer.Ledger(n.paths.frozen()).Freeze(freezer.Target(cgroup)),
		os.WriteFile(n.paths.running(), []byte(`["Rsc::a"]`), 0o600), os.WriteFile(filepath.Join(n.dir, "up-a2"), nil, 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	n.write("haext.cf", haext, 0o644)
	n.boot(options{})
	return n, func() bool {
		text, _ := os.ReadFile(file)
		return string(text) == "0"
	}
}

func TestPauseOfAKilledDaemonEnds(t *testing.T) {
	n, thawed := bootAfterPause(t, "")
	n.until("the thaw", thawed)
}

// The peer may run the groups by now, and a guest needs no virtual IP to answer clients.
func TestPauseOfAKilledDaemonLastsWithoutQuorum(t *testing.T) {
	n, thawed := bootAfterPause(t, "no_quorum stop 5s\nwitness "+silentWitness(t)+"\n")
	n.logged("Releasing resource group")
	if thawed() {
		t.Error("a node without quorum has thawed its services")
	}
}
