package tools

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/setup"
)

func init() {
	lookupHost = func(_ context.Context, _, host string) ([]netip.Addr, error) {
		return map[string][]netip.Addr{"known": {netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr("192.0.2.12")}}[host], nil
	}
}

func TestInitRemembersAnswers(t *testing.T) {
	dir := t.TempDir()
	talk := func(input string) *setup.Answers {
		a, i := new(setup.Answers), &initializing{ctx: t.Context(), dir: dir, stdout: io.Discard, in: bufio.NewReader(strings.NewReader(input))}
		i.loadReplies()
		if err := errors.Join(i.askNodes(a), i.askDevices(a)); err != nil {
			t.Fatal(err)
		}
		i.saveReplies()
		return a
	}
	talk("serv-a=192.0.2.11\nadmin@known\nfence_x:ip=a,username=u\nfence_x:ip=b,password=hunter2\n")
	a := talk("\n\n\n\n")
	if want := (setup.Node{Name: "known", User: "admin", Addr: netip.MustParseAddr("192.0.2.12")}); len(a.Nodes) != 2 || a.Nodes[1] != want {
		t.Errorf("the nodes are %+v", a.Nodes)
	}
	if len(a.Devices) != 1 || !a.Devices[0].LacksPassword() {
		t.Errorf("only the device without a password must be remembered: %+v", a.Devices)
	}
}
