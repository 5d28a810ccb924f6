package fencer

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
)

func TestRecheckEndsTheWarningAboutARepairedDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &room{}
		f := r.open(t, "", "", "a")
		expect := func(when, state string, calls int) {
			t.Helper()
			synctest.Wait()
			if got := f.View()[0].State; got != state || len(r.told) != calls {
				t.Fatalf("%s: the device is %s after the calls %q, want %s after %d calls", when, got, r.told, state, calls)
			}
		}
		r.broken["a"] = "login refused"
		go f.Watch(t.Context())
		expect("at the start", cluster.FenceFailed, 1)
		f.Recheck()
		expect("before the repair", cluster.FenceFailed, 2)
		clear(r.broken)
		f.Recheck()
		expect("after the repair", cluster.FenceProven, 3)
		f.Recheck()
		expect("with a working device", cluster.FenceProven, 3)
	})
}

// flaky loses the next answers of a PDU that lists its plugs.
type flaky struct {
	*room
	lostStatus, lostLists, calls atomic.Int32
}

func (p *flaky) FenceStatus(context.Context, fence.Device, string) resource.Result {
	p.calls.Add(1)
	if p.lostStatus.Add(-1) >= 0 {
		return resource.Result{Exit: 1, Output: "Connection timed out"}
	}
	return resource.Result{}
}

func (p *flaky) FenceHosts(context.Context, fence.Device) ([]fence.Outlet, error) {
	if p.lostLists.Add(-1) >= 0 {
		return nil, errors.New("connection timed out")
	}
	return []fence.Outlet{{Host: "node2", Plug: "2"}}, nil
}

func TestWatchWarnsAboutADeadDeviceButNotAboutOneLostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pdu := &flaky{room: &room{}}
		f := pdu.open(t, "", "stonith_check 1m\n")
		f.runner, f.configured = pdu, true
		f.Use([]fence.Device{{Type: "fence_a", Asks: true}})
		go f.Watch(t.Context())
		for _, lost := range []*atomic.Int32{&pdu.lostStatus, &pdu.lostLists} {
			synctest.Wait()
			lost.Store(1)
			for range 150 {
				time.Sleep(time.Second)
				if v := f.View()[0]; len(f.Troubles()) > 0 || time.Since(v.Proven) > 70*time.Second {
					t.Fatalf("after one lost answer: %v, %+v", f.Troubles(), v)
				}
			}
		}
		pdu.lostStatus.Store(1000)
		time.Sleep(70 * time.Second)
		if v := f.View()[0]; v.State != cluster.FenceFailed || v.Proven.IsZero() {
			t.Errorf("a dead device is shown as %+v", v)
		}
		pdu.calls.Store(0)
		time.Sleep(10 * time.Minute)
		if n := pdu.calls.Load(); n > 11 {
			t.Errorf("a failed device got %d logins in 10 minutes, want one in each round", n)
		}
		pdu.lostStatus.Store(0)
		time.Sleep(70 * time.Second)
		wantTroubles(t, f, "")
	})
}
