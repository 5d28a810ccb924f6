package statusport

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

func TestClientAddressIsNotGuessed(t *testing.T) {
	own := netip.MustParseAddr("10.0.0.11")
	checked := []Checker{{From: netip.MustParseAddrPort("10.0.0.2:40000"), To: own, Checks: regularAfter}}
	for _, c := range []struct {
		metrics  string
		checkers []Checker
		want     netip.Addr
	}{{"10.0.0.11:9664", nil, own}, {":9664", checked, own}, {metrics: ":9664"}, {metrics: "127.0.0.1:9664"}, {}} {
		conf := &config.Config{HA: &config.HA{Media: []config.MediaSpec{{Kind: "bcast", Link: "lo"}}}, Ext: &config.Ext{Metrics: c.metrics}}
		if got := New(Deps{Conf: conf}, c.checkers).ClientAddress(); got != c.want {
			t.Errorf("metrics %q with %d checkers: got %v, want %v", c.metrics, len(c.checkers), got, c.want)
		}
	}
}

func TestAnAnswerIsNeverOlderThanItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := time.Duration(0)
		views := nextView{ask: func() cluster.View { asked++; return cluster.View{Now: time.Now()} }}
		start := time.Now()
		for range 100 {
			if arrived := time.Now(); views.get().Now.Before(arrived) {
				t.Fatal("the View is older than the request")
			}
			time.Sleep(time.Millisecond)
		}
		if asked > time.Since(start)/viewEvery+1 {
			t.Errorf("the loop was asked %d times in %v", asked, time.Since(start))
		}
	})
}
