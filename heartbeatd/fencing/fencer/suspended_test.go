package fencer

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/problem"
)

const vmware = "fence_vmware_rest"

func warnsOfSuspend(f *Fencer) bool {
	return slices.ContainsFunc(f.Troubles(), func(t problem.Trouble) bool { return t.Kind == "node_left_off" })
}

func TestGuestThatWasFoundOffStaysOff(t *testing.T) {
	for ext, agents := range map[string][]string{
		inSteps: {vmware}, "": {"fence_virsh"}, "stonith_delay 5s\n": {"fence_ovm"}, "stonith_need all\n": {vmware, "fence_vmware_soap"},
	} {
		for _, suspended := range []bool{false, true} {
			var r room
			file := filepath.Join(t.TempDir(), FileName)
			f := r.open(t, file, ext, agents...)
			f.Probe(t.Context(), "node2") // The node still has power while its memory is being saved.
			for _, agent := range agents {
				r.dark[agent] = suspended
			}
			ok, _ := r.reset(t, f)
			next := r.open(t, file, ext, agents...)
			next.resumePowerOn(t.Context())
			started := strings.Contains(r.calls(), "on fence") || strings.Contains(r.calls(), "reset")
			if !ok || started == suspended || warnsOfSuspend(next) != suspended {
				t.Errorf("%q, suspended %t: result %t after %s; %v", ext, suspended, ok, r.calls(), next.Troubles())
			}
			if next.Returned("node2"); warnsOfSuspend(next) {
				t.Error("the warning stays")
			}
		}
	}
}

func TestGuestIsNotResumedForItsData(t *testing.T) {
	var r room
	f := r.open(t, "", inSteps, vmware)
	r.reset(t, f) // An earlier fence says nothing about the present state.
	f.devices[0].Able.Status, r.dark[vmware], r.told = true, true, nil
	f.Probe(t.Context(), "node2")
	if ok := f.PowerOn(t.Context(), "node2"); ok || r.calls() != "" || !warnsOfSuspend(f) {
		t.Errorf("result %t after %q; %v", ok, r.calls(), f.Troubles())
	}
}

func TestGuestPowerOnIsRetriedOnlyUntilItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r room
		f := r.open(t, "", inSteps, vmware)
		go f.Reset(t.Context(), "node2", func(bool, string) { r.broken[vmware] = "no answer" })
		time.Sleep(powerOnPause * 3 / 2)
		f.Returned("node2")
		time.Sleep(2 * powerOnLimit)
		if tries := strings.Count(r.calls(), "on fence"); tries != 2 || warnsOfPower(f) {
			t.Errorf("after %d attempts the troubles are %v", tries, f.Troubles())
		}
	})
}
