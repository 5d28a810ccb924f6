package arbiter

import (
	"testing"
	"time"
)

func TestReadinessDecide(t *testing.T) {
	now := time.Unix(10000, 0)
	for i, c := range []struct {
		change func(*Readiness)
		want   Gap
		oldest time.Time
	}{
		{func(*Readiness) {}, NoGap, now},
		{func(r *Readiness) { r.NeedsFence, r.FenceAnswer = true, now.Add(-time.Minute) }, NoGap, now.Add(-time.Minute)},
		{change: func(r *Readiness) { r.NeedsFence, r.FenceAnswer = true, now.Add(-time.Hour) }, want: NoFence},
		{change: func(r *Readiness) { r.NeedsFence = true }, want: NoFence},
		{change: func(r *Readiness) { r.Allowed, r.Available, r.Fit = 0, 0, 0 }, want: NoStandby},
		{change: func(r *Readiness) { r.Available, r.Fit = 0, 0 }, want: StandbyAway},
		{change: func(r *Readiness) { r.Fit = 0 }, want: StandbyUnfit},
		{change: func(r *Readiness) { r.LosesData, r.LacksVote = true, true }, want: StaleCopy},
		{change: func(r *Readiness) { r.LacksVote = true }, want: NoVote},
		{change: func(r *Readiness) { r.Barred = true }, want: Barred},
		{change: func(r *Readiness) { r.PortUnusable = true }, want: PortUnusable},
		{change: func(r *Readiness) { r.Unfenced = true }, want: Unfenced},
	} {
		r := Readiness{Now: now, Allowed: 1, Available: 1, Fit: 1}
		c.change(&r)
		if gap, oldest := r.Decide(); gap != c.want || !oldest.Equal(c.oldest) {
			t.Errorf("row %d: got gap %d with evidence of %s, want %d and %s", i, gap, oldest, c.want, c.oldest)
		}
	}
}
