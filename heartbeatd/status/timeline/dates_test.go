package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestYearsComeFromTheOrder(t *testing.T) {
	for days, want := range map[string]string{
		"Dec 30,Jan  1,Jan 02":                "[2026 2027 2027]",
		"Dec 30,Jun 01,Dec 31":                "[2025 2026 2026]",
		"Jun 03,Jun 01,Jun 04":                "[2026 2026 2026]",
		"Dec 30,2025/12/30,Sep 01":            "[2025 2025 2026]",
		"Jan 01,2023/01/01,Jan 01":            "[2023 2023 2023]",
		"2022/12/31,Jan 01,Jul 01,2026/07/01": "[2022 2023 2026 2026]",
		"Feb 28,Feb 29":                       "[2024 2024]",
	} {
		var lines []string
		for day := range strings.SplitSeq(days, ",") {
			if strings.Contains(day, "/") {
				lines = append(lines, day+"_09:00:00  harc(default)[1]:    info: text")
			} else {
				lines = append(lines, day+" 09:00:00 a heartbeat: [1]: info: text")
			}
		}
		var years []int
		for _, r := range ParseFile(lines, time.Date(2027, 1, 3, 0, 0, 0, 0, time.UTC), time.UTC) {
			years = append(years, r.At.Year())
		}
		if got := fmt.Sprint(years); got != want {
			t.Errorf("%s: got %s, want %s", days, got, want)
		}
	}
}

func TestClockIsCorrectedOnlyOnClearEvidence(t *testing.T) {
	const active, seen, moves = "Local status now set to: 'active'", "Status update for node b: status active", "b wants to go standby [all]"
	for name, c := range map[string]struct {
		onA, onB string
		atA, atB []int64
		want     time.Duration
	}{
		"a starts later, twice":       {seen, active, []int64{17, 917}, []int64{0, 900}, 0},
		"each log has one switchover": {moves, moves, []int64{0}, []int64{900}, 0},
		"regular switchovers":         {moves, moves, []int64{0, 900, 1800}, []int64{900, 1800, 2700}, 0},
		"a wrong clock":               {moves, moves, []int64{0, 900}, []int64{60, 960}, time.Minute},
	} {
		var records []Record
		for i := range c.atA {
			records = append(records, Record{At: time.Unix(c.atA[i], 0), Node: "a", Text: c.onA}, Record{At: time.Unix(c.atB[i], 0), Node: "b", Text: c.onB})
		}
		if got := Align(records, "a")["b"]; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
