package fencer

import (
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// This file measures how long the devices need to cut the power. The delay against fence races follows from that.

func timeKey(d fence.Device, node string) string { return plugKey(d, node) + " time" }

// noteTime stores the time of a successful attempt. An agent returns early if the node is already off, so a shorter time
// counts only if the node is known to have had power.
func (a *attempt) noteTime() {
	if a.took == 0 {
		return
	}
	k := timeKey(a.calls[len(a.calls)-1].d, a.node)
	a.f.change(func(proofs map[string]proof) {
		if ms := a.took.Milliseconds(); ms > proofs[k].OffMS || a.probed && !a.wasOff {
			proofs[k] = proof{OffMS: ms}
		}
	})
}

func (f *Fencer) noteStatusTime(d fence.Device, node string, took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	k := timeKey(d, node)
	f.statusTimes[k] = [2]time.Duration{took, f.statusTimes[k][0]}
}

// OffTime returns how long the slowest device of a node needs to cut its power, or zero if that is unknown. An agent reads
// the status before and after its command, so a device whose tests are slow twice in a row counts before its first use.
func (f *Fencer) OffTime(node string) (took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range f.devices {
		k := timeKey(d, node)
		status := f.statusTimes[k]
		took = max(took, time.Duration(f.proofs[k].OffMS)*time.Millisecond, 2*min(status[0], status[1]))
	}
	return took.Round(time.Second / 2)
}
