package setup

import (
	"errors"
	"strings"
	"testing"
)

func TestTimings(t *testing.T) {
	fenced := func(a *Answers) error { return a.AddDevice("serv-a=fence_ipmilan:ip=192.0.2.21") }
	witness := func(a *Answers) error { return a.SetWitness("192.0.2.30") }
	for name, c := range map[string]struct {
		answer func(a *Answers) error
		want   string
	}{
		"no proof":    {func(*Answers) error { return nil }, "deadtime 3 |no_quorum freeze|until an operator confirms"},
		"unprotected": {func(a *Answers) error { return a.Set("no_quorum ignore") }, "deadtime 10 |about 10 s"},
		"fenced":      {fenced, "deadtime 3 |keepalive 0.5 |timeout 30;|failover_lease 23s|about 4 s|11 s if it hangs"},
		"witness":     {witness, "deadtime 3 |stop 18s|about 24 s"},
		"one link in two lines": {func(a *Answers) error {
			return errors.Join(fenced(a), a.Set("ucast eth0 192.0.2.11"), a.Set("ucast eth0 192.0.2.12"))
		}, "deadtime 5 "},
		"two links in one line": {func(a *Answers) error { return errors.Join(fenced(a), a.Set("bcast eth0 eth1")) }, "deadtime 3 "},
		"slow":                  {func(a *Answers) error { return errors.Join(witness(a), a.SetTimings("slow")) }, "deadtime 20 |stop 35s|timeout 100;|ping-int 11;|ping-timeout 30;"},
		"fast": {func(a *Answers) error {
			return errors.Join(fenced(a), a.SetTimings("fast"), a.AddService("postgresql"))
		},
			"deadtime 1 |keepalive 0.2 |timeout 15;|ping-int 2;|postgresql interval=2s kill=3s|about 2 s"},
		"own deadtime": {func(a *Answers) error { return errors.Join(witness(a), a.Set("deadtime 12")) }, "stop 27s|timeout 60;"},
	} {
		a := &Answers{Links: []string{"eth0", "eth1"}}
		if err := errors.Join(a.AddNode("serv-a=192.0.2.11"), a.AddNode("serv-b=192.0.2.12"), a.SetDisk("/dev/sdb:/srv"), c.answer(a)); err != nil {
			t.Fatal(err)
		}
		all := a.ExpectedOutage()
		for _, f := range a.Files() {
			all += "\n" + f.Text
		}
		for want := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(all, want) {
				t.Errorf("%s: %q is missing in:\n%s", name, want, all)
			}
		}
	}
}
