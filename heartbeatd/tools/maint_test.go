package tools

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// TestHbMaint: the answers of the daemon as sentences and exit codes.
func TestHbMaint(t *testing.T) {
	maintPatience, maintAgain = 200*time.Millisecond, time.Millisecond
	since := time.Date(2026, 12, 18, 14, 2, 0, 0, time.Local)
	var view cluster.View
	busy, slow := 0, 0
	path := filepath.Join(t.TempDir(), "ctl")
	srv, err := ctl.Listen(ctl.Options{Path: path,
		View: func(context.Context) (cluster.View, error) { return view, nil },
		Handle: func(_ context.Context, _ ctl.Peer, verb string, args []string) (any, error) {
			switch strings.Join(append([]string{verb}, args...), " ") {
			case "maintain on", "maintain on new disks":
				return cluster.MaintainDone{Changed: true, Now: model.Maintenance{Since: since}}, nil
			case "maintain on old":
				return cluster.MaintainDone{Changed: true, Unaware: []string{"serv-b"}}, nil
			case "maintain on soon":
				busy++
				return cluster.MaintainDone{Busy: busy < 3}, nil
			case "maintain on slow":
				slow++
				return cluster.MaintainDone{Unconfirmed: slow < 3}, nil
			case "maintain on unheard":
				return cluster.MaintainDone{Unconfirmed: true}, nil
			case "maintain on never":
				return cluster.MaintainDone{Busy: true}, nil
			case "maintain on stopping":
				return cluster.MaintainDone{Refused: "heartbeat is stopping"}, nil
			case "maintain off":
				return cluster.MaintainDone{}, nil
			}
			return nil, errors.New("only root may run this command")
		}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = srv.Close() }()
	const on = "this node is in maintenance: heartbeat manages no resources here until you run \"hb maint off\"\n"
	serving := cluster.View{Node: "serv-a", Nodes: []cluster.NodeView{{Name: "serv-a"}, {Name: "serv-b"}}}
	both := cluster.View{Node: "serv-a", Maintenance: true, Nodes: []cluster.NodeView{
		{Name: "serv-a", Maintenance: &model.Maintenance{Since: since, Reason: "new disks"}},
		{Name: "serv-b", Maintenance: &model.Maintenance{Since: since, Left: true}}}}
	for _, c := range []struct {
		args     string
		view     cluster.View
		code     int
		out, err string
	}{
		{"on", serving, 0, on, ""},
		{"on new disks", serving, 0, on, ""},
		{"on slow", serving, 0, on, ""},
		{"on unheard", serving, 1, "", "hb maint: this node is in maintenance, but the other nodes have not confirmed it: if heartbeat is stopped now, " +
			"no_quorum stops the services too; check the links with hb mon, then repeat hb maint on\n"},
		{"on soon", serving, 0, on, ""},
		{"on old", serving, 0, on + "serv-b does not support maintenance mode (Heartbeat 3.0.6, or an earlier heartbeatd): hb_standby on that node has no effect, and if heartbeat is stopped here, the services stop too and serv-b takes them over\n", ""},
		{"on never", serving, 1, "", "hb maint: heartbeat is starting or stopping resources; try again when hb mon shows that it has finished\n"},
		{"on stopping", serving, 1, "", "hb maint: heartbeat is stopping\n"},
		{"on as somebody", serving, 3, "", "hb maint: only root may run this command\n"},
		{"off", serving, 0, "this node is not in maintenance\n", ""},
		{"off now", serving, 2, "", "hb maint: unexpected argument \"now\"; \"off\" takes no reason\n"},
		{"yes", serving, 2, "", "hb maint: unknown argument \"yes\"; use hb maint on [REASON] or hb maint off\n"},
		{"-x", serving, 2, "", "hb maint: invalid option -- 'x'\nTry 'hb maint --help'.\n"},
		{"-h", serving, 0, maintUsageText, ""},
		{"", serving, 0, "no node is in maintenance\n", ""},
		{"", both, 1, "serv-a: in maintenance since Fri Dec 18 14:02:00 2026: new disks\nserv-b: in maintenance since Fri Dec 18 14:02:00 2026, heartbeat is stopped there\n", ""},
	} {
		view = c.view
		var out, errs bytes.Buffer
		if code := HbMaint(append([]string{"--socket=" + path}, strings.Fields(c.args)...), &out, &errs); code != c.code || out.String() != c.out || errs.String() != c.err {
			t.Errorf("hb_maint %s: exit %d, %q %q, want %d, %q %q", c.args, code, out.String(), errs.String(), c.code, c.out, c.err)
		}
	}
	var out, errs bytes.Buffer
	if code := HbMaint([]string{"--socket", filepath.Join(t.TempDir(), "ctl")}, &out, &errs); code != 3 || errs.String() != "hb maint: heartbeat is not running on this machine\n" {
		t.Errorf("no daemon: exit %d, %q", code, errs.String())
	}
}
