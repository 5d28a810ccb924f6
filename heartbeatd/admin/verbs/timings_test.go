package verbs

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const (
	bucketSecrets = hosttest.Dir + "/bucket.secrets"
	aBucket       = "s3://ha/shop endpoint=https://s3.example.org secrets=" + bucketSecrets
	bucketStop    = "no_quorum stop 8s"
)

func withCredentials(w *hosttest.World) *hosttest.World {
	w.Nodes["a"].Files[bucketSecrets] = "access_key=A\nsecret_key=B\n"
	return w
}

func fastPair(t *testing.T) *hosttest.World {
	w := witnessed(t)
	hb(t, w, "a", "tune --timings=fast -y")
	return w
}

func TestTuneToFastTimings(t *testing.T) {
	scenario{world: witnessed, node: "a", line: "tune --timings=fast -y", check: uses("deadtime 1\n", "keepalive 0.2", "timeout 15;", "stop 5s")}.explore(t)
}

func TestTuneGoesFromAnyTimingsToAnyOthers(t *testing.T) {
	inBubble(t, witnessed, func(t *testing.T, w *hosttest.World) {
		deadtimes := map[string]string{"fast": "deadtime 1\n", "normal": "deadtime 3", "slow": "deadtime 20"}
		for timings := range strings.FieldsSeq("slow fast slow normal fast normal") {
			hb(t, w, "a", "tune -y --timings="+timings)
			uses(deadtimes[timings])(t, w)
			wantText(t, w, "ab", drbdConf, "ping-timeout 30", timings == "slow")
			if out := hb(t, w, "a", "tune -y"); !strings.Contains(out, "nothing to change") {
				t.Errorf("after --timings=%s:\n%s", timings, out)
			}
		}
	})
}

func TestFastTimingsSituations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pairAndWitnessHost(t)
		refused(t, w, "a", "tune --timings=quick -y", "use fast, normal or slow")
		refused(t, w, "a", "tune --timings=fast -y", "need fence devices or a witness")
		w = witnessed(t)
		refused(t, w, "a", "tune --timings=fast --keep=deadtime -y", "your own")

		w = fastPair(t)
		for _, name := range []string{"a", "b"} {
			w.Nodes[name].Units["postgresql.service"] = &hosttest.Unit{}
		}
		hb(t, w, "a", "add postgresql --vip=192.0.2.77/24 -y")
		hb(t, w, "a", "tune -y")
		uses("deadtime 1\n", "interval=2s kill=3s", "stop 16s")(t, w)
		hb(t, w, "b", "tune --timings=normal -y")
		uses("deadtime 3\n", "timeout 30;", "interval=5s kill=10s", "stop 18s")(t, w)

		w = fastPair(t)
		hb(t, w, "a", "witness --remove -y")
		uses("deadtime 3\n", "keepalive 0.5\n", "!timeout 15;")(t, w)
	})
}

func TestABucketGetsAShortStopTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withCredentials(pairAndWitnessHost(t))
		hb(t, w, "a", "witness "+aBucket+" -y")
		uses(bucketStop)(t, w)
	})
}

func TestInitRefusesTheFastTimings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := servers(t)
		line := initA + initB + initDB + " --timings=fast"
		refused(t, w, "a", line, "need fence devices or a witness")
		hb(t, w, "a", line+initFences)
		uses("keepalive 0.2", "timeout 15;")(t, w)
	})
}

func TestInitGivesABucketAShortStopTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withCredentials(servers(t))
		args := append(strings.Fields(initA + initB + initDB)[1:], "--witness="+aBucket)
		if err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			return initOn(ctx, Program{Dir: hosttest.Dir, Network: network, Out: t.Output(), Err: t.Output()}, initVerb.translate(args))
		}); err != nil {
			t.Fatal(err)
		}
		uses(bucketStop)(t, w)
	})
}
