package samefiles

import (
	"strings"
	"testing"
)

func TestJobOfATriggerIsCompared(t *testing.T) {
	const dir = "/etc/systemd/system/"
	for _, c := range []struct{ word, file, text, job string }{
		{"jobs.timer", "jobs.timer", "#Unit=old.service", "jobs.service"},
		{"jobs.path", "jobs.path.d/a.conf", "[Path]\n Unit = mail.service\r\n", "mail.service"},
		{"jobs@a.timer", "jobs@.timer", "Unit=run@%i.service", "run@.service"},
		{"echo.socket", "echo.socket", "Accept=true", "echo@.service"},
	} {
		m := newMachine(t, c.word)
		m.write(c.text, dir+c.file)
		m.write("old", dir+c.job)
		before := m.scan("secret")
		m.write("edited", dir+c.job)
		m.expect(before, "secret", dir+c.job+": contents")
	}
}

func FuzzTrigger(f *testing.F) {
	f.Add("Unit=../*%i.service")
	f.Fuzz(func(t *testing.T, text string) {
		if job := parseTrigger("a@b.timer", text); strings.ContainsAny(job, "/*?") {
			t.Errorf("%q is not the name of a unit", job)
		}
	})
}
