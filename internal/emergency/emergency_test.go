package emergency

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"example.org/classicha.git/internal/hlog"
)

// trace records what an actor does; it never reboots or kills.
type trace []string

func (l *trace) Log(level hlog.Level, text string) { *l = append(*l, level.String()+": "+text) }

func TestPolicies(t *testing.T) {
	for _, c := range []struct {
		policy Policy
		fails  bool
		want   trace
	}{
		{Log, false, trace{"EMERG: ipfail died: HA_EMERGENCY=log, nothing is done"}},
		{Exit, false, trace{"EMERG: ipfail died: heartbeat exits now, and the machine stays up (HA_EMERGENCY=exit)", "flush", "kill"}},
		{Reboot, false, trace{"EMERG: ipfail died: rebooting the machine", "flush", "reboot", "kill"}},
		{"", false, trace{"EMERG: ipfail died: rebooting the machine", "flush", "reboot", "kill"}},
		{Reboot, true, trace{"EMERG: ipfail died: rebooting the machine", "flush", "reboot", "EMERG: Unable to force reboot: no", "flush", "kill"}},
	} {
		var got trace
		a := Actor{Policy: c.policy, Log: &got,
			Flush: func() { got = append(got, "flush") },
			Kill:  func() { got = append(got, "kill") },
			Reboot: func() error {
				got = append(got, "reboot")
				if c.fails {
					return errors.New("no")
				}
				return nil
			}}
		a.Act("ipfail died")
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q:\n got %q\nwant %q", c.policy, got, c.want)
		}
	}
}

func TestChoose(t *testing.T) {
	for _, c := range []struct {
		env, config string
		want        Policy
		wrong       string // named in the error
	}{
		{"", "", Reboot, ""}, {"", "log", Log, ""}, {"exit", "log", Exit, ""}, {"LOG ", "reboot", Log, ""},
		{"Reboot", "log", Reboot, ""}, {"\texit\r", "", Exit, ""}, {"  ", "exit", Exit, ""},
		{"none", "", Log, `HA_EMERGENCY is "none"`}, {"rebot", "reboot", Log, `HA_EMERGENCY is "rebot"`},
		{`"exit"`, "", Log, "HA_EMERGENCY"}, {"", "nothing", Log, `haext.cf is "nothing"`},
	} {
		t.Setenv(Variable, c.env)
		got, err := Choose(c.config)
		if got != c.want || (err != nil) != (c.wrong != "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("HA_EMERGENCY=%q, haext.cf %q: %v, %v; want %v, and %q named", c.env, c.config, got, err, c.want, c.wrong)
		}
	}
}
