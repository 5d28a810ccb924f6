package linktrial

import (
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

func TestOnlyItsOwnDatagramsArriveAndNoneAreTakenAway(t *testing.T) {
	loopback := netip.MustParseAddr("127.0.0.1")
	daemon, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback.AsSlice()})
	if err != nil {
		t.Fatal(err)
	}
	at := netip.MustParseAddrPort(daemon.LocalAddr().String())
	plan := Plan{Token: "ours", Node: "a", Expected: 1, Media: []config.MediaSpec{{Kind: "ucast", Link: "lo", Addr: loopback, Port: int(at.Port())}}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if got := Run(ctx, plan); !got.InUse {
		t.Errorf("beside a daemon, the result is %+v", got)
	}
	peer, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback.AsSlice()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = peer.Close() }()
	_ = daemon.Close()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(sendEvery) {
			_, _ = peer.WriteToUDPAddrPort([]byte("theirs c"), at)
			_, _ = peer.WriteToUDPAddrPort([]byte("ours b"), at)
		}
	}()
	if got := Run(ctx, plan); !slices.Equal(got.Arrivals, []Arrival{{"b", "lo"}}) || ctx.Err() != nil {
		t.Errorf("the result is %+v, and the time limit %v", got, ctx.Err())
	}
	if Serve(io.Discard, "{") == nil {
		t.Error("a broken plan was accepted")
	}
}
