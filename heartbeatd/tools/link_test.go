package tools

import (
	"bytes"
	"context"
	"path/filepath"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// TestHbLink: a line for each link of each other node, and an exit code that a script can use.
func TestHbLink(t *testing.T) {
	since := time.Now().Add(-time.Hour)
	good := cluster.LinkView{Name: "eth0", Status: "up", Packets: 86400, Lost: 2, LateMaxMS: 31}
	bad := cluster.LinkView{Name: "eth1", Status: "up", Faulty: true, FaultySince: since, Downs: 4}
	links := []cluster.LinkView{good}
	path := filepath.Join(t.TempDir(), "ctl")
	srv, err := ctl.Listen(ctl.Options{Path: path,
		View: func(context.Context) (cluster.View, error) {
			return cluster.View{Node: "serv-a", Nodes: []cluster.NodeView{
				{Name: "serv-a", Type: "normal", Links: []cluster.LinkView{{Name: "eth0", Status: "dead"}}}, // nobody hears himself
				{Name: "serv-b", Type: "normal", Links: links},
				{Name: "10.0.0.1", Type: "ping", Links: []cluster.LinkView{{Name: "10.0.0.1", Status: "dead"}}},
			}}, nil
		},
		Handle: func(_ context.Context, _ ctl.Peer, verb string, args []string) (any, error) {
			return cluster.LinksReset{Unknown: verb != "link" || args[0] != "reset" || len(args) > 1 && args[1] != "eth0"}, nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = srv.Close() }()
	const goodLine = "eth0 serv-b up, 2 lost of 86400, longest delay 31 ms\n"
	for _, c := range []struct {
		links    []cluster.LinkView
		args     []string
		code     int
		out, err string
	}{
		{[]cluster.LinkView{good}, nil, 0, goodLine, ""},
		{[]cluster.LinkView{good, bad}, nil, 1, goodLine + "eth1 serv-b FAULTY since " + since.Format("15:04") + " (4 times down)\n", ""},
		{[]cluster.LinkView{{Name: "/dev/ttyS0", Status: "dead"}}, nil, 1, "/dev/ttyS0 serv-b down\n", ""},
		{nil, []string{"reset"}, 0, "all links: FAULTY marks and counters cleared\n", ""},
		{nil, []string{"reset", "eth0"}, 0, "eth0: FAULTY marks and counters cleared\n", ""},
		{[]cluster.LinkView{good}, []string{"reset", "eth9"}, 2, "", "hb link: unknown link \"eth9\"; the links are eth0\n"},
		{nil, []string{"eth0"}, 2, "", "hb link: unexpected argument \"eth0\"; use hb link or hb link reset\n"},
		{nil, []string{"reset", ""}, 2, "", "hb link: \"\" is not a valid link name; give its name in ha.cf, or no name for all links\n"},
		{nil, []string{"reset", "eth0", "eth1"}, 2, "", "hb link: unexpected argument \"eth1\"; name one link, or none for all\n"},
		{nil, []string{"-x"}, 2, "", "hb link: invalid option -- 'x'\nTry 'hb link --help'.\n"},
		{nil, []string{"-h"}, 0, linkUsageText, ""},
	} {
		links = c.links
		var out, errs bytes.Buffer
		if code := HbLink(append([]string{"--socket=" + path}, c.args...), &out, &errs); code != c.code || out.String() != c.out || errs.String() != c.err {
			t.Errorf("hb_link %q: exit code %d\n%s%s\nwant %d\n%s%s", c.args, code, out.String(), errs.String(), c.code, c.out, c.err)
		}
	}
	var out, errs bytes.Buffer
	if code := HbLink([]string{"--socket=" + path + "x"}, &out, &errs); code != 3 || out.Len() > 0 || errs.Len() == 0 {
		t.Errorf("without heartbeat: %d %s %s", code, out.String(), errs.String())
	}
}
