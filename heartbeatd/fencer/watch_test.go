package fencer

import (
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/cluster"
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
