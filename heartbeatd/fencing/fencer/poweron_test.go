package fencer

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func warnsOfPower(f *Fencer) bool {
	return slices.ContainsFunc(f.Troubles(), func(t problem.Trouble) bool { return t.Kind == PowerOnFailed })
}

func TestFailedPowerOnIsRetriedAndShownUntilTheNodeReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r room
		f := r.open(t, "", inSteps, "fence_a")
		f.Reset(t.Context(), "node2", func(bool, string) { r.broken["fence_a"] = "no power" })
		if tries := strings.Count(r.calls(), "on fence_a"); tries < 30 || !warnsOfPower(f) {
			t.Errorf("after %d attempts the troubles are %v", tries, f.Troubles())
		}
		r.told = nil
		if f.resumePowerOn(t.Context()); r.calls() != "" {
			t.Errorf("a later daemon tries again: %s", r.calls())
		}
		if f.Returned("node2"); warnsOfPower(f) {
			t.Error("the warning stays")
		}
	})
}

func TestNextDaemonContinuesThePowerOn(t *testing.T) {
	var r room
	file := filepath.Join(t.TempDir(), FileName)
	ctx, stop := context.WithCancel(t.Context())
	r.open(t, file, inSteps, "fence_a").Reset(ctx, "node2", func(bool, string) { stop() })
	r.told = nil
	for range 2 {
		r.open(t, file, inSteps, "fence_a").resumePowerOn(t.Context())
	}
	if r.calls() != "on fence_a node2" {
		t.Error(r.calls())
	}
}

func TestNoPowerOnDuringFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r room
		f := r.open(t, "", inSteps, "fence_a")
		release := f.blockPowerOn("node2")
		go f.powerOn(t.Context(), "node2", f.known(), time.Now())
		if time.Sleep(time.Minute); r.calls() != "" {
			t.Error(r.calls())
		}
		release()
		if time.Sleep(time.Minute); r.calls() != "on fence_a node2" {
			t.Error(r.calls())
		}
	})
}
