package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// alertFiles tell a program of changes, which writes them down, and hangs when a node is back.
var alertFiles = map[string]string{
	"haext.cf": "alert /etc/ha.d/resource.d/Tell /var/log/told\n",
	"resource.d/Tell": `#!/bin/sh
echo $HA_alert_event $HA_alert_node $HA_alert_group $HA_alert_from $HA_alert_to "$CRM_alert_kind" >>"$CRM_alert_recipient"
[ "$HA_alert_event" != node_back ] || sleep 300
`}

// expectAlerts is for node1 having died and come back: exactly what has happened is told, each thing by one node. The
// program that hangs on node2 has kept nobody from serving, and does not keep heartbeat from stopping.
func expectAlerts(t *testing.T, p *pair.Pair) {
	t.Helper()
	if roles(t) != [2]string{"ours", "ours"} {
		return
	}
	told := func(n *lab.Node) (lines []string) {
		b, _ := os.ReadFile(n.LogPath("told"))
		lines = strings.Split(strings.TrimSpace(string(b)), "\n")
		slices.Sort(lines)
		return lines
	}
	want := map[*lab.Node][]string{
		p.A: {"moved node1 LabRsc::a node2 node1 resource"},
		p.B: {"moved node2 LabRsc::a node1 node2 resource", "node_back node1 node", "node_dead node1 node"},
	}
	for n, lines := range want {
		if testkit.Wait(10*time.Second, "", func() bool { return slices.Equal(told(n), lines) }) != nil {
			t.Errorf("%s tells\n  %s\nwant\n  %s", n.Name(), strings.Join(told(n), "\n  "), strings.Join(lines, "\n  "))
		}
	}
	p.Stop(p.B)
}
