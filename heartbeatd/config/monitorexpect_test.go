package config_test

import (
	"strings"
	"testing"
)

func TestExpectedGreeting(t *testing.T) {
	for words, want := range map[string]string{"expect=220": "220", "EXPECT='* OK' fall=2": "* OK", `expect="SSH-2.0"`: "SSH-2.0", "expect=+OK # POP3": "+OK"} {
		line := "monitor slapd tcp:127.0.0.1:25 " + words + "\n"
		if c, found := monitors(t, line, monitorHares); len(found) > 0 || len(c.Monitors) != 1 || c.Monitors[0].Check.Expect != want {
			t.Errorf("%s: got %+v and %q, want %q", words, c.Monitors, sentences(found), want)
		}
		sameExt(t, []byte(line))
	}
	for words, want := range map[string]string{
		"expect=220 tcp:127.0.0.1:25": "must follow a TCP check", "http://127.0.0.1/ expect=220": "must follow a TCP check", "tcp:127.0.0.1:25 expect=": "no valid text",
		"tcp:127.0.0.1:25 expect='* OK": "no valid text", "tcp:127.0.0.1:25 expect=1 expect=2": "given twice",
	} {
		if _, found := monitors(t, "monitor slapd "+words+"\n", monitorHares); !found.Refused() || !strings.Contains(found[0].Text, want) {
			t.Errorf("%s: got %q, want %q", words, sentences(found), want)
		}
	}
}
