package resource

import "testing"

func TestJudge(t *testing.T) {
	for _, c := range []struct {
		out  string
		exit int
		want Word
	}{
		{"apache2 is running (pid 12).", 0, Runs},
		{"INFO:  Running OK", 0, Runs},
		{"apache2 is running", 3, Runs}, // the text counts, as in a take-over
		{"apache2 is NOT running", 0, Stopped},
		{"INFO:  Resource is stopped", 0, Stopped},
		{"slapd dead but pid file exists", 1, Stopped},
		{"Checking for service httpd: ..unused", 3, Stopped},
		{"", 3, Stopped},
		{"", 7, Stopped}, // OCF
		{"Usage: /etc/init.d/x {start|stop}", 3, Nothing},
		{"15/main (port 5432): online", 0, Runs},
		{"", 0, Nothing},
		{"all is well", 0, Nothing},
		{"", 4, Nothing}, // LSB: unknown
		{"cannot execute", 126, Nothing},
	} {
		if got := Judge(c.out, c.exit); got != c.want {
			t.Errorf("Judge(%q, %d) = %d, want %d", c.out, c.exit, got, c.want)
		}
	}
}

func TestAskUnit(t *testing.T) {
	e := withSystemd(t, Options{})
	if q, err := e.r.Question(t.Context(), ParseWord("web")); err != nil || q.Unit != "web.service" {
		t.Errorf("web is asked by %+v %v, want its unit", q, err)
	}
	for _, c := range []struct {
		state, text string
		want        Word
	}{
		{"ActiveState=active\nSubState=running\n", "active (running)", Runs},
		{"ActiveState=reloading\n", "reloading", Runs},
		{"ActiveState=activating\nSubState=auto-restart\nResult=exit-code\n", "activating (auto-restart), exit-code", Moving},
		{"ActiveState=failed\nSubState=failed\nResult=signal\n", "failed (failed), signal", Stopped},
		{"ActiveState=inactive\nSubState=dead\n", "inactive (dead)", Stopped},
	} {
		e.unit("web.service", "LoadState=loaded\nType=forking\n"+c.state)
		if got, text, err := e.r.AskUnit(t.Context(), "web.service"); got != c.want || text != c.text || err != nil {
			t.Errorf("%q: %d %q %v, want %d %q", c.state, got, text, err, c.want, c.text)
		}
	}
	// Made of an init script that knows better: it will not become anything else by waiting.
	e.write("init.d/old", "#!/bin/sh\necho dead; exit 1\n")
	e.unit("old.service", "LoadState=loaded\nActiveState=active\nSubState=exited\nSourcePath="+e.dir+"/init.d/old\n")
	if got, _, err := e.r.AskUnit(t.Context(), "old.service"); got != Stopped || err != nil {
		t.Errorf("a unit whose daemon has died: %d %v, want %d", got, err, Stopped)
	}
	e.write("systemd/dead-bus", "")
	if _, _, err := e.r.AskUnit(t.Context(), "web.service"); err == nil {
		t.Error("systemd does not answer, and that is no error")
	}
}
