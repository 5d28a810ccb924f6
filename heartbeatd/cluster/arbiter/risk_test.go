package arbiter_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

func TestOnlyProofRulesOutALoss(t *testing.T) {
	type evidence = arbiter.Survivor
	for name, c := range map[string]struct {
		evidence
		want arbiter.Risk
	}{
		"no evidence":                 {evidence{}, arbiter.UnknownLoss},
		"connected":                   {evidence{Disk: arbiter.PeerUpToDate, Record: arbiter.Stale, Overtaken: true}, arbiter.NoLoss},
		"peer is outdated":            {evidence{Disk: arbiter.PeerBehind}, arbiter.NoLoss},
		"standby that was cut off":    {evidence{Disk: arbiter.PeerUnknown, Record: arbiter.Current, Guarded: true}, arbiter.UnknownLoss},
		"standby within its lease":    {evidence{Disk: arbiter.PeerUnknown, Record: arbiter.Current, Leased: true}, arbiter.NoLoss},
		"rebooted":                    {evidence{Disk: arbiter.NeverMet, Record: arbiter.Current, Leased: true}, arbiter.UnknownLoss},
		"rebooted, and won the vote":  {evidence{Disk: arbiter.NeverMet, Record: arbiter.Current, Elected: true}, arbiter.NoLoss},
		"vote without a record":       {evidence{Disk: arbiter.NeverMet, Elected: true}, arbiter.UnknownLoss},
		"Primary that was not fenced": {evidence{Disk: arbiter.PeerUnknown, Primary: true, Guarded: true}, arbiter.NoLoss},
		"Primary without protection":  {evidence{Disk: arbiter.PeerUnknown, Primary: true}, arbiter.UnknownLoss},
		"peer has the vote":           {evidence{Disk: arbiter.PeerUnknown, Primary: true, Guarded: true, Overtaken: true}, arbiter.CertainLoss},
		"stale record":                {evidence{Disk: arbiter.PeerUnknown, Record: arbiter.Stale, Elected: true}, arbiter.CertainLoss},
		"reverted to a time alone":    {evidence{Disk: arbiter.PeerBehind, Record: arbiter.Reverted}, arbiter.UnknownLoss},
		"outdated":                    {evidence{Disk: arbiter.Unusable}, arbiter.CertainLoss},
		"split brain":                 {evidence{Disk: arbiter.PeerBehind, Changes: arbiter.Diverged}, arbiter.CertainLoss},
	} {
		if d := c.Decide(); d.Verdict != c.want || (d.Reason == "") != (c.want == arbiter.NoLoss) {
			t.Errorf("%s: got %+v, want %s", name, d, c.want)
		}
	}
}

// Only a look at the peer's present copy outranks evidence that this one is old.
func TestEvidenceOfOldDataAlwaysWins(t *testing.T) {
	records := []arbiter.Record{arbiter.Unrecorded, arbiter.Current, arbiter.Stale, arbiter.Reverted}
	for disk := range arbiter.Unusable + 1 {
		for changes := range arbiter.Diverged + 1 {
			for bits := range 1 << 8 {
				s := arbiter.Survivor{Disk: disk, Changes: changes, Record: records[bits>>6], Primary: bits&1 != 0, Connected: bits&2 != 0,
					Overtaken: bits&4 != 0, Guarded: bits&8 != 0, Elected: bits&16 != 0, Leased: bits&32 != 0}
				seen := changes == arbiter.Unchanged || disk == arbiter.PeerUpToDate || disk == arbiter.PeerBehind && s.Connected
				old := changes == arbiter.Diverged || !seen && (s.Overtaken || s.Record == arbiter.Stale || disk == arbiter.Unusable)
				got := s.Decide().Verdict
				if old != (got == arbiter.CertainLoss) || got == arbiter.NoLoss && !seen && s.Record == arbiter.Reverted {
					t.Fatalf("%+v: got %s", s, got)
				}
			}
		}
	}
}
