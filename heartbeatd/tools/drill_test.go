package tools

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// TestDrillLooksFirst: what is in the way of a take-over is said, and nothing is done.
func TestDrillLooksFirst(t *testing.T) {
	well := func() cluster.View {
		return cluster.View{Node: "serv-b", Stable: true,
			Nodes: []cluster.NodeView{{Name: "serv-a", Type: "normal", Status: "active", Links: []cluster.LinkView{{Name: "eth0", Status: "up"}}},
				{Name: "serv-b", Type: "normal", Status: "active"}, {Name: "10.0.0.9", Type: "ping", Status: "dead"}},
			Groups: []cluster.GroupView{{Key: "10.0.0.1", Home: "serv-a", Owner: "serv-a", State: "running", Resources: []string{"10.0.0.1", "web"}}}}
	}
	var view atomic.Pointer[cluster.View]
	path := t.TempDir() + "/ctl"
	srv, err := ctl.Listen(ctl.Options{Path: path, View: func(context.Context) (cluster.View, error) { return *view.Load(), nil },
		Handle: func(context.Context, ctl.Peer, string, []string) (any, error) {
			t.Error("it has asked for more than a look")
			return nil, nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = srv.Close() }()
	for _, c := range []struct {
		change func(v *cluster.View)
		args   string
		code   int
		want   string
	}{
		{func(*cluster.View) {}, "", 0, "serv-a -> serv-b: 10.0.0.1 web\nThe checks found nothing that would prevent a switchover. Run hb drill -y to perform it.\n"},
		{func(v *cluster.View) { v.Groups[0].Resources = []string{"web"} }, "--tcp 80", 1, "FAIL  --tcp=80: 10.0.0.1 has no virtual IP; use --tcp=HOST:80\n"},
		{func(*cluster.View) {}, "mail", 1, "FAIL  unknown group \"mail\"; the groups are 10.0.0.1\n"},
		{func(v *cluster.View) { v.Groups[0].State = "failed" }, "web", 1, "FAIL  10.0.0.1 is not running: its state is failed\n"},
		{func(v *cluster.View) { v.Groups[0].Owner = "serv-b" }, "", 1, "FAIL  10.0.0.1 already runs on this node; run hb drill on the standby, which then takes the group over\n"},
		{func(v *cluster.View) { v.Groups[0].State = "failed" }, "10.0.0.1", 1, "FAIL  10.0.0.1 is not running: its state is failed\n"},
		{func(v *cluster.View) {
			v.Nodes[0].Links[0].Faulty = true
			v.Drift = []cluster.DriftView{{File: "haresources", Node: "serv-a"}}
			v.FenceDevices = []cluster.FenceDevice{{Type: "meatware", State: cluster.FenceUnproven}, {Type: "fence_x", For: "serv-a", State: cluster.FenceUnproven}}
			v.Mirrors = []model.MirrorView{{Group: "10.0.0.1", Name: "r0", Connection: "SyncSource", Disk: "UpToDate", PeerDisk: "Inconsistent"}}
		}, "", 1, "FAIL  link eth0 to serv-a is down or FAULTY (see hb link)\nFAIL  mirror r0 of group 10.0.0.1: SyncSource, this disk UpToDate, the other Inconsistent\n" +
			"FAIL  haresources is not the same on serv-a (hb apply -n)\nFAIL  STONITH device fence_x for serv-a unproven (hb check --fence)\nserv-a -> serv-b: 10.0.0.1 web\n"},
	} {
		v := well()
		c.change(&v)
		view.Store(&v)
		var out bytes.Buffer
		if code := HbDrillAt(append([]string{"--socket=" + path}, strings.Fields(c.args)...), CheckPlaces{}, &out, &out); code != c.code || out.String() != c.want {
			t.Errorf("hb_drill %s: exit code %d, want %d\n%s\nwant\n%s", c.args, code, c.code, out.String(), c.want)
		}
	}
	for _, args := range [][]string{{"--url=ftp://x"}, {"--tcp=10.0.0.1"}, {"--tcp=a:1", "--url=http://a/"}, {"--tcp=0"}, {"--tcp=80", "--tcp=81"}, {"--wait=soon"}, {"a", "b"}, {"-x"}} {
		if code := HbDrillAt(args, CheckPlaces{}, new(bytes.Buffer), new(bytes.Buffer)); code != 2 {
			t.Errorf("hb_drill %q: exit code %d, want 2", args, code)
		}
	}
}
