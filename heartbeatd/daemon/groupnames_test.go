package daemon

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/page"
	"example.org/classicha.git/heartbeatd/tools/hbmonview"
	"example.org/classicha.git/tests/kit/testkit"
)

// Two nodes with different names for one group form a healthy cluster, and each uses its own name in the texts that
// it writes. Released members keep the key.
func TestGroupNames(t *testing.T) {
	testkit.NeedRoot(t)
	hub := mediatest.NewHub(1)
	a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
	a.peer, b.peer = b, a
	dir := t.TempDir()
	alerts := filepath.Join(dir, "alerts")
	if err := os.WriteFile(alerts+".sh", []byte("#!/bin/sh\necho \"$HA_alert_group|$HA_alert_group_name|$HA_alert_reason\" >>"+alerts+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	shared := "monitor Rsc::a interval=1s fall=1 grace=0 action=alert\nalert " + alerts + ".sh\n"
	a.write("haext.cf", shared+"group database Rsc::a\n", 0o644)
	b.write("haext.cf", shared+"group db Rsc::a\n", 0o644)
	a.boot(options{})
	b.boot(options{})
	a.runsOnly("a", "a2")
	b.until("the cluster is OK", func() bool { return b.view().Health.Severity == "OK" })

	if err := os.Remove(filepath.Join(a.dir, "up-a")); err != nil {
		t.Fatal(err)
	}
	a.logged("Rsc::a of group database ")
	b.until("the standby shows the text of the peer", func() bool { return strings.Contains(b.view().Health.Summary, "Rsc::a of group database ") })
	a.until("the alert has the key and the name", func() bool {
		text, _ := os.ReadFile(alerts)
		return strings.Contains(string(text), "Rsc::a|database|") && strings.Contains(string(text), "of group database ")
	})
	v := b.view()
	if g := v.Groups[0]; g.Key != "Rsc::a" || g.Name != "db" || v.Checks[0].Group != "Rsc::a" || len(v.Drift) > 0 {
		t.Errorf("groups %+v, checks %+v, drift %+v", v.Groups, v.Checks, v.Drift)
	}
	html, _ := page.HTML(overview.Of(v), nil, page.Options{})
	for text, want := range map[string]string{
		string(html): "<span>db</span>",
		hbmonview.Classic(v, hbmonview.ClassicOptions{}):           "Resource Group: db\n",
		string(metrics.Text(v, func(string) string { return "" })): `heartbeat_group_info{group="Rsc::a",name="db",preferred_node="node1"} 1`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if done, err := ctl.Cleanup(context.Background(), b.paths.control(), "db"); err != nil || len(done.Forgotten) != 1 {
		t.Errorf("hb_cleanup db: %+v, %v", done, err)
	}
	if r, err := ctl.Group(context.Background(), b.paths.control(), "takegroup", "db", "", ""); err != nil || !strings.Contains(r.Text, "group db ") || !strings.Contains(r.Text, "node1") {
		t.Errorf("takegroup db on the standby: %+v, %v; want a refusal that names the owner", r, err)
	}
}
