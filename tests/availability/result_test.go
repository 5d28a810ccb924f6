package availability

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// result is what was measured in a cell.
type result struct {
	cell
	complete  bool // The cluster returned to OK, and its rows were compared.
	missed    bool // The first fault of a pair had removed the target of the second.
	resumed   bool // The service worked before the repair.
	outage    time.Duration
	lost      int
	twoOwners time.Duration
	resets    []string
	redundant time.Duration // from the repair until both copies were current, or 0 if that needed an operator

	failover     bool // The standby had the virtual IP at some time.
	healthyReset bool
}

func (r *result) verdict() (text string, passed bool) {
	switch {
	case r.lost > 0:
		return "LOST COMMITS", false
	case r.twoOwners > 0 && !r.mayFork():
		return "TWO OWNERS", false
	case !r.complete:
		return "INCOMPLETE", false
	case r.healthyReset && r.second == nil:
		return "HEALTHY NODE RESET", false
	case r.failover && r.stays && r.second == nil && !r.state.moves:
		return "FAILOVER", false
	case r.missed:
		return "safe (one fault)", true
	case r.exempt():
		return "safe", true
	case !r.resumed:
		return "STOPPED", false
	case r.outage > r.limit() && !r.untimed:
		return "TOO LONG", false
	}
	return "ok", true
}

func (r *result) row() string {
	seconds := func(d time.Duration, zero string) string {
		if d == 0 {
			return zero
		}
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	verdict, _ := r.verdict()
	outage, lost := seconds(r.outage, "?"), "?"
	if !r.resumed {
		outage = "over " + outage
	}
	if r.complete {
		lost = fmt.Sprint(r.lost)
	}
	failover := "no"
	if r.failover {
		failover = "yes"
	}
	return "| " + strings.Join([]string{
		r.String(), string(r.setup), verdict, outage, lost, seconds(r.twoOwners, "no"), failover,
		cmp.Or(strings.Join(r.resets, ", "), "none"), seconds(r.redundant, "no"),
	}, " | ") + " |"
}

// table formats results as Markdown, with the setups of each fault together.
func table(results []*result) string {
	position := func(r *result) int {
		return slices.IndexFunc(results, func(other *result) bool { return other.String() == r.String() })
	}
	text := "| fault | setup | verdict | outage | lost commits | two owners | failover | resets | redundant again |\n" + strings.Repeat("|---", 9) + "|\n"
	for _, r := range slices.SortedStableFunc(slices.Values(results), func(a, b *result) int { return position(a) - position(b) }) {
		text += r.row() + "\n"
	}
	return text
}

func TestVerdict(t *testing.T) {
	cords := func(s setup, r role) cell { return cell{setup: s, fault: fault{name: "cords", role: r}} }
	for _, c := range []struct {
		result result
		want   string
	}{
		{result{cell: cords("F", standby), complete: true, resumed: true, outage: 29 * time.Second}, "ok"},
		{result{cell: cords("FW", standby), complete: true, resumed: true, outage: 16 * time.Second}, "TOO LONG"},
		{result{cell: cell{untimed: true}, complete: true, resumed: true, outage: time.Minute}, "ok"},
		{result{cell: cell{untimed: true}, complete: true}, "STOPPED"},
		{result{cell: cords("W", active), complete: true}, "STOPPED"},
		{result{cell: cords("F", active), complete: true}, "safe"},
		{result{cell: cords("F", active), complete: true, lost: 1}, "LOST COMMITS"},
		{result{cell: cords("F", active), complete: true, twoOwners: tick}, "TWO OWNERS"},
		{result{cell: cords("F", active)}, "INCOMPLETE"},
		{result{cell: cords("F", active), complete: true, healthyReset: true}, "HEALTHY NODE RESET"},
		{result{cell: cell{fault: switchOutage("switch", 9, nil)}, complete: true, resumed: true, failover: true}, "FAILOVER"},
		{result{cell: cords("W", active), complete: true, resumed: true, failover: true, outage: 46 * time.Second}, "TOO LONG"},
		{result{cell: cords("B", active), complete: true, resumed: true, failover: true, outage: 9 * time.Second}, "ok"},
	} {
		if got, _ := c.result.verdict(); got != c.want {
			t.Errorf("got %s, want the verdict %s", c.result.row(), c.want)
		}
	}
}

func TestLongestGap(t *testing.T) {
	times := commits{time.Unix(10, 0), time.Unix(17, 0), time.Unix(18, 0)}
	for _, c := range []struct{ start, end, want int64 }{{0, 18, 10}, {9, 19, 7}, {15, 19, 2}, {9, 30, 12}, {20, 25, 5}} {
		if got := times.longestGap(time.Unix(c.start, 0), time.Unix(c.end, 0)); got != time.Duration(c.want)*time.Second {
			t.Errorf("from %d to %d: got %v, want %d s", c.start, c.end, got, c.want)
		}
	}
}
