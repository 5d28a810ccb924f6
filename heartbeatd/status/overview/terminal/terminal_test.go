package terminal

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/samples"
	"example.org/classicha.git/internal/screen"
)

// checkFits allows for the prompt, or for the last line of the live display.
func checkFits(t *testing.T, lines []screen.Line) string {
	t.Helper()
	text := screen.Encode(lines, 0, false)
	if len(lines) > 23 || slices.ContainsFunc(strings.Split(text, "\n"), func(l string) bool { return len(l) > 80 }) {
		t.Errorf("this does not fit 80x24:\n%s", text)
	}
	return text
}

// After a change, run the test with -rewrite and read the differences.
func TestCommonFailures(t *testing.T) {
	datadriven.RunTest(t, "testdata/status", func(t *testing.T, d *datadriven.TestData) string {
		return checkFits(t, Lines(overview.Of(samples.All[d.Cmd]()), Options{Width: 80}))
	})
}

func TestManyProblemsAreShortenedUnlessFull(t *testing.T) {
	v := samples.Blocked()
	for i := range 20 {
		v.Troubles = append(v.Troubles, problem.Trouble{Kind: "new_kind", Subject: fmt.Sprint(i), Text: strings.Repeat("long \x1b[2J ", 20) + "END"})
	}
	short := checkFits(t, Lines(overview.Of(v), Options{Width: 80}))
	full := screen.Encode(Lines(overview.Of(v), Options{Width: 80, Full: true}), 0, false)
	if !strings.Contains(short, "hb status -v") || strings.Count(full, "END") != 20 || strings.Contains(short+full, "\x1b") {
		t.Errorf("short:\n%s\nfull:\n%s", short, full)
	}
}

func TestAScrubLineGivesWayToProblems(t *testing.T) {
	shown := func(v cluster.View, full bool) bool {
		s := overview.Of(v)
		s.Mirrors[0].Scrub = "last scrub"
		return strings.Contains(screen.Encode(Lines(s, Options{Width: 80, Full: full}), 0, false), "last scrub")
	}
	if !shown(samples.Healthy(), false) || shown(samples.Blocked(), false) || !shown(samples.Blocked(), true) {
		t.Error("a critical status must have the line only with -v, and a healthy one always")
	}
}

func TestGoodNewsIsDroppedBeforeBadNews(t *testing.T) {
	s := overview.Of(samples.Resync())
	for i := range 7 {
		s.Groups, s.Mirrors = append(s.Groups, s.Groups[1]), append(s.Mirrors, s.Mirrors[1])
		s.Problems = append(s.Problems, overview.Problem{Severity: health.Warning, Text: fmt.Sprint("bad news ", i)})
	}
	s.Backups = []overview.Part{{Name: "mariadb", State: "bad news", Severity: health.Warning}}
	if text := checkFits(t, Lines(s, Options{Width: 80})); strings.Count(text, "bad news") != 8 || !strings.Contains(text, "resync 62.5%") {
		t.Errorf("bad news is missing:\n%s", text)
	}
}

func TestTheFullLayoutShowsEachProofWithItsAge(t *testing.T) {
	text := screen.Encode(Lines(overview.Of(samples.All["proved"]()), Options{Width: 80, Full: true}), 0, false)
	if strings.Count(text, " s ago: ") != 8 || !strings.Contains(text, "failover  passed 31 s ago: a failover would work") {
		t.Error(text)
	}
}
