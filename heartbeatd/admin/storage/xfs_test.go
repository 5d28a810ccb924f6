package storage

import "testing"

func TestXFSOfAnInterruptedRunIsErasedOnlyWithConsent(t *testing.T) {
	for stage, losses := range map[Stage]int{Synced: 2, Copied: 0} {
		w := newWorld(t)
		w.runUntil(stage)
		w.facts[0].Mirror.MountedOn = nil
		for i := range w.facts {
			w.facts[i].Disk.UUID, w.facts[i].Disk.Signatures = "uuid", []string{"drbd", XFS}
		}
		if s := w.observe(); len(s.Refusals()) > 0 || len(s.Losses()) != losses || s.DiskContents(0) == "" {
			t.Errorf("stage %d: refusals %q, losses %q", stage, s.Refusals(), s.Losses())
		}
		if w.facts[0].Mirror.MountedOn = []string{Scratch}; len(w.observe().Losses()) > 0 {
			t.Errorf("stage %d: a copy that is still mounted needs consent", stage)
		}
	}
}
