package cluster_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestBackupReportIsShownWhileThePeerLives(t *testing.T) {
	const report = cluster.BackupReport(`"r0" 2 true 0 0 ""`)
	h := newHarness(t).run(healthyPair)
	h.machine("node1").step(report)
	if got := h.run("wait 3s").machine("node2").daemon().View().Nodes[0].BackupReport; got != report {
		t.Errorf("got %q", got)
	}
	if got := h.run("node1 crashes; wait 60s").machine("node2").daemon().View().Nodes[0].BackupReport; got != "" {
		t.Errorf("a dead node still reports %q", got)
	}
}
