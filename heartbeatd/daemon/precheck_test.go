package daemon

import (
	"context"
	"net"
	"net/netip"
	"os"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/network/resolve"
)

func TestReloadIsRefusedForAWrongNameButNotForASilentNameServer(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.rewrite("ha.cf", func(s string) string { return s + "ucast lo peer.test\n" })
	host, _ := os.Hostname()
	n.rewrite("ha.cf", func(s string) string { return s + "node " + host + "\n" })
	for _, failure := range []*net.DNSError{{IsTimeout: true}, {IsNotFound: true}} {
		names := resolve.New(func(context.Context, string, string) ([]netip.Addr, error) { return nil, failure })
		_, found := precheck(n.paths.Conf, names)
		if lines, ok := config.StartLog(found); ok != failure.IsTimeout {
			t.Errorf("%+v: accepted %v: %v", *failure, ok, lines)
		}
	}
}
