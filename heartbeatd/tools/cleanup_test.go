package tools

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// TestHbCleanup: what the daemon has forgotten is told a line each, and the exit code says whether there was anything.
func TestHbCleanup(t *testing.T) {
	remembered := []model.Forgotten{{Resource: "apache2", Node: "serv-a", Failures: 3}, {Resource: "apache2", Node: "serv-b", Failures: 1}, {Resource: "mysql", Node: "serv-b"}}
	var asked []string
	path := filepath.Join(t.TempDir(), "ctl")
	srv, err := ctl.Listen(ctl.Options{Path: path,
		View: func(context.Context) (cluster.View, error) {
			return cluster.View{Groups: []cluster.GroupView{{Key: "10.0.0.3", Resources: []string{"10.0.0.3", "apache2"}}, {Key: "mysql", Resources: []string{"mysql"}}}}, nil
		},
		Handle: func(_ context.Context, _ ctl.Peer, verb string, args []string) (any, error) {
			asked = append([]string{verb}, args...)
			switch {
			case len(args) == 0:
				return cluster.CleanupDone{Forgotten: remembered}, nil
			case args[0] == "refused":
				return nil, errors.New("only root may run this command")
			case args[0] == "apche2":
				return cluster.CleanupDone{Unknown: true}, nil
			case args[0] == "apache2":
				return cluster.CleanupDone{Forgotten: remembered[:2]}, nil
			}
			return cluster.CleanupDone{}, nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = srv.Close() }()
	const two = "apache2: 3 failures on serv-a cleared\napache2: 1 failure on serv-b cleared\n"
	for _, c := range []struct {
		args     []string
		code     int
		out, err string
		asked    []string
	}{
		{nil, 0, two + "mysql: may run on serv-b again\n", "", []string{"cleanup"}},
		{[]string{"apache2"}, 0, two, "", []string{"cleanup", "apache2"}},
		{[]string{"10.0.0.3"}, 1, "no failures are recorded\n", "", []string{"cleanup", "10.0.0.3"}},
		{[]string{"apche2"}, 2, "", "hb cleanup: \"apche2\" is not a resource in haresources; the resources are 10.0.0.3, apache2, mysql\n", []string{"cleanup", "apche2"}},
		{[]string{"refused"}, 3, "", "hb cleanup: only root may run this command\n", []string{"cleanup", "refused"}},
		{[]string{""}, 2, "", "hb cleanup: \"\" is not a valid resource name; give one resource as written in haresources, or none for all\n", nil},
		{[]string{"a b"}, 2, "", "hb cleanup: \"a b\" is not a valid resource name; give one resource as written in haresources, or none for all\n", nil},
		{[]string{"apache2", "mysql"}, 2, "", "hb cleanup: unexpected argument \"mysql\"; name one resource, or none for all\n", nil},
		{[]string{"-x"}, 2, "", "hb cleanup: invalid option -- 'x'\nTry 'hb cleanup --help'.\n", nil},
		{[]string{"-h"}, 0, cleanupUsageText, "", nil},
	} {
		asked = nil
		var out, errs bytes.Buffer
		code := HbCleanup(append([]string{"--socket=" + path}, c.args...), &out, &errs)
		if code != c.code || out.String() != c.out || errs.String() != c.err || !slices.Equal(asked, c.asked) {
			t.Errorf("hb_cleanup %q: exit %d, %q %q, the daemon was asked %q; want %d, %q %q, %q", c.args, code, out.String(), errs.String(), asked, c.code, c.out, c.err, c.asked)
		}
	}
	var out, errs bytes.Buffer
	code := HbCleanup([]string{"--socket", filepath.Join(t.TempDir(), "ctl")}, &out, &errs)
	if want := "hb cleanup: heartbeat is not running on this machine\n"; code != 3 || out.Len() > 0 || errs.String() != want {
		t.Errorf("no daemon: exit %d, %q %q, want 3 and %q", code, out.String(), errs.String(), want)
	}
	if !strings.HasPrefix(cleanupUsageText, "usage: hb cleanup") {
		t.Error("the usage does not begin with it")
	}
}

func TestCleanupListsGroupsApart(t *testing.T) {
	if got, want := choices([]string{"nginx"}, []string{"web"}), "; the resources are nginx; the named groups are web"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
