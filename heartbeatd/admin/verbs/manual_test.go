package verbs

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/tests/kit/testkit"
)

const (
	manualPage = "../../../docs/man/hb.8"
	verbsStart = ".SH VERBS\n"
	verbsEnd   = ".SH EXIT STATUS\n"
)

func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`).Replace(strings.Trim(text, "\n"))
	return regexp.MustCompile(`(?m)^\.`).ReplaceAllString(text, `\&.`) + "\n"
}

func roffOptions(table getopt.Table) (text string) {
	for _, o := range table {
		name := strings.TrimSuffix("--"+o.Name+"="+o.Value, "=")
		if o.Letter != 0 {
			name = "-" + string(o.Letter) + ", " + name
		}
		if !o.Hidden {
			text += ".TP\n.B " + roff(name) + roff(strings.ToUpper(o.Help[:1])+o.Help[1:]+".")
		}
	}
	return text
}

func roffVerbs() string {
	own, others := "", ".SS Other commands\nThese verbs are other names of commands that have their own pages.\n"
	for _, v := range verbs() {
		if v.Details == "" {
			others += fmt.Sprintf(".TP\n.B hb %s\n.BR %s (8):\n%s", v.Name, v.Command, roff(v.Summary+"."))
			continue
		}
		own += ".SS " + roff(v.usage())
		for i, p := range strings.Split(v.Details, "\n\n") {
			if i > 0 {
				own += ".PP\n"
			}
			if strings.HasPrefix(p, " ") {
				own += ".nf\n" + roff(p) + ".fi\n"
			} else {
				own += roff(p)
			}
		}
		own += roffOptions(v.Options)
	}
	return own + others + ".SH OPTIONS\nEvery verb that changes the cluster has these options.\nThe verbs that take no lock lack \\fB\\-\\-without\\fR.\n" + roffOptions(verb{}.allOptions())
}

func TestGeneratedManual(t *testing.T) {
	page, err := os.ReadFile(manualPage)
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(page), verbsStart)
	_, tail, _ := strings.Cut(string(page), verbsEnd)
	testkit.Generated(t, manualPage, head+verbsStart+roffVerbs()+verbsEnd+tail)
}
