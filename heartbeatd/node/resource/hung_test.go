package resource

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

// hungEnv also returns the names of the calls that are reported as hung now.
func hungEnv(t *testing.T, o Options) (*env, func() string) {
	var names atomic.Value
	names.Store("")
	o.KillGrace, o.StopRetryWait = 50*time.Millisecond, time.Millisecond
	o.Hung = func(calls []HungCall) {
		var list []string
		for _, c := range calls {
			list = append(list, c.Name)
		}
		names.Store(strings.Join(list, ", "))
	}
	return newEnv(t, o), func() string { return names.Load().(string) }
}

func TestAStartInStateDIsAbandonedAndKeepsItsGroup(t *testing.T) {
	for name, write := range map[string]string{"the script hangs": ": >", "a command of the script hangs": "touch "} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := sickfs.Ext4(t, t.TempDir())
			e, hung := hungEnv(t, Options{StartTimeout: 2 * time.Second, StopRetryMax: 3})
			e.script("svc", `echo $1 >>$CALLS; [ $1 != start ] || `+write+disk.Dir+`/up; true`)
			disk.Freeze()
			g := group("node1", "svc")
			if res := e.r.TakeGroup(t.Context(), g, GroupOptions{}); !res.Result.TimedOut || !res.StopFailed || len(e.emergency) != 1 {
				t.Errorf("got %+v and emergencies %q, want a timeout, a failed stop and one emergency", res, e.emergency)
			}
			if got := hung(); got != "start of svc" {
				t.Errorf("reported as hung: %q", got)
			}

			next, _ := hungEnv(t, Options{StopRetryMax: 1}) // the daemon after a restart in place
			next.r.o.HaDir = e.dir
			next.r.Adopt(e.r.Abandoned()...)
			if next.r.GiveGroup(t.Context(), g, GroupOptions{}).OK {
				t.Error("the group was released while its start can still take effect")
			}
			if calls := e.calls() + next.calls(); strings.Contains(calls, "stop") {
				t.Errorf("calls piled up behind the start: %q", calls)
			}

			disk.Thaw()
			testkit.Eventually(t, "the start has ended", func() bool { return hung() == "" })
			if res := e.r.GiveGroup(t.Context(), g, GroupOptions{}); !res.OK {
				t.Errorf("after the start has ended: %+v, want the group released", res)
			}
		})
	}
}

func TestAFenceAgentInStateDIsAbandoned(t *testing.T) {
	disk := sickfs.Ext4(t, t.TempDir())
	e, hung := hungEnv(t, Options{FenceTimeout: time.Second})
	e.write("bin/fence_disk", "#!/bin/sh\nin=$(cat); case $in in *action=metadata*) exit 0;; *slot=frozen*) echo call >>$CALLS; : >"+disk.Dir+"/slot;; esac\n")
	fenceDirs = e.dir + "/bin"
	t.Cleanup(func() { fenceDirs = systemPath })
	disk.Freeze()
	reset := func(slot string) Result {
		return e.r.fenceRun(t.Context(), fence.Device{Type: "fence_disk", Params: params("slot=" + slot)}, fenceReset, "node2")
	}
	for range 2 {
		if res := reset("frozen"); !res.TimedOut {
			t.Errorf("got %v, want a timeout", res)
		}
	}
	if n := strings.Count(e.calls(), "call"); n != 1 || hung() != "fence device fence_disk" {
		t.Errorf("%d calls, reported as hung: %q; want one of each", n, hung())
	}
	e.r.o.FenceTimeout = time.Minute
	if res := reset("healthy"); !res.OK() {
		t.Errorf("another device with the same agent: %v", res)
	}
}

func TestAStopThatIsRetriedForEverIsReported(t *testing.T) {
	t.Parallel()
	e, hung := hungEnv(t, Options{StopTimeout: time.Second, StopRetryMax: -1})
	e.script("svc", "test -e $HA_DIR/repaired")
	released := make(chan bool, 1)
	go func() { released <- e.r.GiveGroup(t.Context(), group("node1", "svc"), GroupOptions{}).OK }()
	testkit.Eventually(t, "the stop is reported", func() bool { return hung() == "stop of svc" })
	e.touch("repaired")
	if !<-released || hung() != "" {
		t.Errorf("after the repair, reported as hung: %q", hung())
	}
}
