package media_test

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/network/resolve"
)

// nameServer resolves every name while up is true. Only the second address exists.
func nameServer(up *atomic.Bool) *resolve.Cache {
	return resolve.New(func(context.Context, string, string) ([]netip.Addr, error) {
		if !up.Load() {
			return nil, errors.New("the name server is down")
		}
		return []netip.Addr{netip.MustParseAddr("10.77.0.99"), netip.MustParseAddr("10.77.0.2")}, nil
	})
}

func TestMediaTryAllCachedAddressesWithoutANameServer(t *testing.T) {
	t.Parallel()
	var up atomic.Bool
	up.Store(true)
	names := nameServer(&up)
	if _, err := names.Lookup(t.Context(), "ip4", "peer"); err != nil {
		t.Fatal(err)
	}
	up.Store(false)
	a, b := cable(t)
	ping, echoes, _ := start(t, media.WithNames(media.Spec{Kind: media.KindPing, Hosts: []string{"peer"}, Enter: a.Do}, names))
	keepSending(t, ping, echoes, "ping")
	ucast, _, _ := start(t, media.WithNames(media.Spec{Kind: media.KindUcast, Interface: "eth0", Address: "10.77.0.99", HostName: "peer", Enter: a.Do}, names))
	_, received, _ := start(t, media.Spec{Kind: media.KindUcast, Interface: "eth0", Address: "10.77.0.1", Enter: b.Do})
	keepSending(t, ucast, received, "ucast")
}

func TestAPingGroupUsesAHostOnceItHasAnAddress(t *testing.T) {
	t.Parallel()
	var up atomic.Bool
	names := nameServer(&up)
	a, _ := cable(t)
	group, echoes, _ := start(t, media.WithNames(media.Spec{Kind: media.KindPingGroup, Name: "routers", Hosts: []string{"peer"}, Enter: a.Do}, names))
	up.Store(true)
	if _, err := names.Lookup(t.Context(), "ip4", "peer"); err != nil {
		t.Fatal(err)
	}
	keepSending(t, group, echoes, "ping")
}
