package design_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/config"
)

func TestEachTimingsLeadToEachOther(t *testing.T) {
	options := map[design.Timings][]string{design.Normal: nil, design.Slow: {"slow"}, design.Fast: {"fast"}}
	for _, has := range []string{"fence", "witness", "witness,pausable", "bucket,pausable", "fence,witness,pausable"} {
		base := append(strings.Split(has, ","), "mirror", "postgresql", "nginx")
		for _, from := range options {
			for timings, to := range options {
				set := initialized(t, slices.Concat(base, from)...)
				c := read(t, set)
				if c.Pausable = strings.Contains(has, "pausable"); len(c.Own) > 0 {
					t.Errorf("%s %v: the operator has set %v", has, from, c.Own)
				}
				wantSettings(t, inStages(t, set, c.WithTimings(timings).Tune()), initialized(t, slices.Concat(base, to)...))
			}
		}
	}
}

func TestFastTimingsEndWithTheirLastProtection(t *testing.T) {
	set, _ := setWitness(t, initialized(t, "witness", "mirror", "postgresql", "fast"), "")
	wantSettings(t, set, initialized(t, "mirror", "postgresql"), "watchdog")
	set, _ = setWitness(t, initialized(t, "fence", "witness", "mirror", "postgresql", "fast"), "")
	wantSettings(t, set, initialized(t, "fence", "mirror", "postgresql", "fast"), "watchdog")
}

func TestFastTimingsAfterAnEditByHand(t *testing.T) {
	for line, want := range map[string]string{"stonith_host": "fence devices or a witness", "bcast eth1": "two heartbeat links"} {
		set := initialized(t, "fence", "mirror", "postgresql", "fast")
		set[config.HACfName] = strings.ReplaceAll(set[config.HACfName], line, "#")
		set[config.ExtName] = regexp.MustCompile(`(?m)^(failover_lease|track_copies) .*`).ReplaceAllString(set[config.ExtName], "")
		c := read(t, set)
		if advice := c.Advice("a"); len(advice) == 0 || advice[0].Level != config.Warn || !strings.Contains(advice[0].Text, want) {
			t.Errorf("without %s: got %v, want a warning about %s", line, advice, want)
		}
		tuned, err := design.Apply(set, env, c.Tune().Changes)
		must(t, err)
		if c = read(t, tuned); c.Timings != design.Normal || c.Present[design.Option("r0", "timeout")] == "15" || strings.Contains(tuned[config.ExtName], "kill=3s") {
			t.Errorf("without %s: hb tune leaves %v", line, c.Present)
		}
	}
}

func TestTheOperatorsShortMonitorStays(t *testing.T) {
	set := initialized(t, "fence", "mirror", "postgresql")
	set[config.ExtName] = strings.Replace(set[config.ExtName], "interval=5s kill=10s", "interval=2s kill=3s", 1)
	if changed := names(read(t, set).Tune().Changes); changed != "" {
		t.Errorf("hb tune changes %s", changed)
	}
}
