package snapshots

import (
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/drbdd/control"
)

// Consent says which defects of a snapshot a view or a rollback accepts.
type Consent struct {
	Stale, Damaged bool
	// Unreadable accepts only blocks whose reads fail, and no data that may be wrong.
	Unreadable bool
}

// ConsentOf returns what the options of a request accept.
func ConsentOf(q control.Request) Consent {
	return Consent{Stale: q.Options[control.AllowStale] == "yes", Damaged: q.Options[control.AllowDamaged] == "yes"}
}

// Check returns a warning for each defect that is accepted, or an error for the first one that is not.
func (c Consent) Check(s control.Snapshot) (warnings []string, _ error) {
	// A safety snapshot exists to hold old data, so naming it is consent enough.
	safety := slices.Contains([]string{BeforeResync, BeforeDiscard, BeforeRepair, BeforeRollback}, s.Reason)
	since := "an unknown time"
	if !s.DataTime.IsZero() {
		since = s.DataTime.Local().Format(time.DateTime + " MST")
	}
	for _, d := range []struct {
		present, accepted bool
		option, text      string
	}{
		{s.DataState == control.DataOutdated, c.Stale || safety, control.AllowStale, "has stale data from " + since + ", because the disk was Outdated"},
		{s.DataState == control.DataDisconnected, c.Stale || safety, control.AllowStale, "may have stale data from " + since + ", because replication to this node had stopped"},
		{s.Distrusted, c.Damaged, control.AllowDamaged, "may be damaged anywhere, because its disk was invalidated or had too many bad blocks"},
		{s.Suspect > 0, c.Damaged, control.AllowDamaged, fmt.Sprintf("may be damaged in %d KiB, where a verify or scrub found the disks to differ", s.Suspect>>10)},
		{s.Unreadable > 0, c.Damaged || c.Unreadable, control.AllowDamaged, fmt.Sprintf("is damaged in %d KiB that were unreadable on the disk", s.Unreadable>>10)},
	} {
		switch {
		case d.present && d.accepted:
			warnings = append(warnings, fmt.Sprintf("Snapshot %s %s.", s.Name, d.text))
		case d.present:
			return nil, fmt.Errorf("snapshot %s %s; add --%s to use it anyway", s.Name, d.text, d.option)
		}
	}
	return warnings, nil
}
