package docs

import (
	"fmt"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/tests/kit/testkit"
)

const generatedNotice = "<!-- \"make docs\" generates this page. -->\n"

func TestGeneratedSettings(t *testing.T) {
	var b strings.Builder
	b.WriteString(generatedNotice + "# Settings\n\nA default applies if a file lacks the setting. `hb init` writes other values for many of them.\n")
	heading := func(title, page string) {
		fmt.Fprintf(&b, "\n## %s\n\n[%s(5)](man/%[2]s.5.md) has the details.\n\n| setting | default | meaning |\n|---|---|---|\n", title, page)
	}
	row := func(setting, value, meaning string) {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.ReplaceAll(strings.TrimSpace(setting), "|", `\|`), literal.Replace(value), literal.Replace(meaning))
	}
	directives := func(file string, table []config.Directive) {
		heading(file, file)
		for _, d := range table {
			row(d.Name+" "+d.Syntax, d.Default, d.Doc)
		}
	}
	directives("ha.cf", config.Directives)
	directives("haext.cf", config.ExtDirectives)
	heading("Options of a monitor", "haext.cf")
	for _, o := range config.MonitorOptions {
		row(o.Name+"="+o.Syntax, o.Default, o.Doc)
	}
	for i, o := range drbd.Options {
		if i == 0 || drbd.Options[i-1].Section != o.Section {
			heading(fmt.Sprint("drbd.conf: ", o.Section), "drbd.conf")
		}
		values := strings.Join(o.Words, "|")
		if o.Max > 0 {
			values = fmt.Sprintf("%d..%d", o.Min, o.Max)
		}
		row(o.Name+" "+values, o.Default, o.Meaning)
	}
	testkit.Generated(t, docsDir+"/reference/settings.md", b.String())
}
