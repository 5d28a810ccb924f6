package design_test

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestTuneReplacesOnlyTheCheckOfAnOlderRelease(t *testing.T) {
	const (
		line = "monitor postgresql\nmonitor postgresql interval=7s codes=nagios "
		old  = "/usr/bin/setpriv --reuid=postgres --regid=postgres --clear-groups --reset-env /usr/bin/pg_isready"
	)
	for check, want := range map[string]string{old: "/usr/libexec/heartbeat/hb_service check postgresql", old + " -p 5433": old + " -p 5433"} {
		set := initialized(t, "mirror")
		rest := set[config.ExtName]
		set[config.HaresourcesName] += "b postgresql\n"
		set[config.ExtName] += line + check + "\n"
		c := read(t, set)
		if advice := fmt.Sprint(c.Advice("a")); strings.Contains(advice, "pg_isready") != (check != want) {
			t.Errorf("%s gets the advice %s", check, advice)
		}
		if got := inStages(t, set, c.Tune())[config.ExtName]; got != rest+line+want+"\n" {
			t.Errorf("%s becomes:\n%s", check, got)
		}
		if got := names(c.Keep("monitor").Tune().Changes); got != "" {
			t.Errorf("--keep=monitor changes %s", got)
		}
	}
}
