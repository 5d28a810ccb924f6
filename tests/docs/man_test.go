package docs

import (
	"bytes"
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// TestDirectives: every directive has one entry with the syntax and the default that
// the parser has, and nothing else is called a directive.
func TestDirectives(t *testing.T) {
	for _, c := range []struct {
		page  string
		table []config.Directive
		other []string // sections whose entries are no directives
	}{
		{"ha.cf.5", config.Directives, []string{"FENCING"}},
		{"haext.cf.5", config.ExtDirectives, []string{"FENCING", "MONITORS", "ANNOUNCEMENTS", "ALERTS"}},
	} {
		p := page(t, c.page)
		for _, d := range c.table {
			found := p.find(d.Name)
			if len(found) != 1 {
				t.Errorf("%s: %d entries for %s, want one", c.page, len(found), d.Name)
				continue
			}
			e := found[0]
			if want := d.Name + " " + d.Syntax; e.tag != want {
				t.Errorf("%s: tag %q, the parser's is %q", c.page, e.tag, want)
			}
			if _, after, _ := strings.Cut(e.text, "Default"); d.Default != "" && !strings.Contains(after, d.Default) {
				t.Errorf("%s: %s: the default %s is not mentioned", c.page, d.Name, d.Default)
			}
			if whole := strings.Contains(e.text, "(whole line)"); whole != d.Whole && c.page == "ha.cf.5" {
				t.Errorf("%s: %s: (whole line) is mentioned: %v, the parser takes the whole line: %v", c.page, d.Name, whole, d.Whole)
			}
			if d.Once && c.page == "ha.cf.5" && !strings.Contains(e.text, "once") {
				t.Errorf("%s: %s may be given once, which is not said", c.page, d.Name)
			}
			if e.example == "" && !strings.Contains(d.Doc, "refused") {
				t.Errorf("%s: %s has no example", c.page, d.Name)
			}
		}
		for _, e := range p.entries {
			name, _, _ := strings.Cut(e.tag, " ")
			known := slices.ContainsFunc(c.table, func(d config.Directive) bool { return d.Name == name })
			if !known && !slices.Contains(c.other, e.section) {
				t.Errorf("%s: there is no directive %q", c.page, name)
			}
		}
	}
}

// TestMonitorOptions: the page has the options of monitor with their values and defaults, and
// its examples can be written for a cluster that has the resources.
func TestMonitorOptions(t *testing.T) {
	p := page(t, "haext.cf.5")
	for _, o := range config.MonitorOptions {
		i := slices.IndexFunc(p.entries, func(e manEntry) bool { return e.tag == o.Name+"="+o.Syntax })
		if i < 0 {
			t.Errorf("there is no entry %s=%s", o.Name, o.Syntax)
		} else if _, after, _ := strings.Cut(p.entries[i].text, "Default"); strings.Trim(after, " .") != o.Default {
			t.Errorf("%s: the default is %q, the parser's is %s", o.Name, after, o.Default)
		}
	}
	lines := p.code["MONITORS"]
	file := func(name, text string) config.File { return config.File{Name: name, Data: []byte(text), Mode: 0o600} }
	c, found := config.Load(config.Files{HA: file("ha.cf", manBase), Authkeys: file("authkeys", "auth 1\n1 sha1 x\n"),
		Haresources: file("haresources", "serv-a 10.0.0.3 mysql apache2\nserv-b slapd named\n"), Ext: file("haext.cf", strings.Join(lines, "\n")+"\n")}, manEnv)
	if len(lines) < 5 || len(c.Monitors) != len(lines) || found.Refused() {
		t.Errorf("%d examples, %d monitors, %+v", len(lines), len(c.Monitors), found)
	}
}

// manEnv knows nothing about the machine, so that every interface and user exists.
var manEnv = config.Env{Hostname: "serv-a"}

const manBase = "logfacility local0\nnode serv-a serv-b\nbcast eth0\nauto_failback off\nlogfacility local0\n"

// TestExamplesOfDirectives: what the pages show can be written.
func TestExamplesOfDirectives(t *testing.T) {
	for _, e := range page(t, "ha.cf.5").entries {
		if e.example == "" {
			continue
		}
		base := manBase
		if strings.HasPrefix(e.example, "nice_failback") {
			base = strings.Replace(base, "auto_failback off\n", "", 1)
		}
		if _, found := config.ParseHA("ha.cf", []byte(base+e.example+"\n"), manEnv); found.Refused() {
			t.Errorf("%s is refused: %+v", e.example, found)
		}
	}
	for _, e := range page(t, "haext.cf.5").entries {
		if e.section != "DIRECTIVES" {
			continue
		}
		if _, found := config.ParseExt("haext.cf", []byte(e.example+"\n")); len(found) > 0 {
			t.Errorf("%s: %+v", e.example, found)
		}
	}
}

// TestWholeExamples: the files in the pages are free of warnings.
func TestWholeExamples(t *testing.T) {
	bad := func(found config.Findings) bool { return found.Worst() >= config.Warn }
	lines := func(file, section string) []byte {
		t.Helper()
		code := page(t, file).code[section]
		if len(code) == 0 {
			t.Fatalf("%s has no example in %s", file, section)
		}
		return []byte(strings.Join(code, "\n") + "\n")
	}
	if _, found := config.ParseHA("ha.cf", lines("ha.cf.5", "EXAMPLE"), manEnv); bad(found) {
		t.Errorf("ha.cf: %+v", found)
	}
	if h, found := config.ParseHaresources("haresources", lines("haresources.5", "EXAMPLES"), []string{"serv-a", "serv-b"}, manEnv); bad(found) || len(h.Groups) != 3 {
		t.Errorf("haresources: %+v %+v", h, found)
	}
	if _, found := config.ParseAuthkeys("authkeys", lines("authkeys.5", "EXAMPLE"), 0o600); bad(found) {
		t.Errorf("authkeys: %+v", found)
	}
	if _, found := config.ParseExt("haext.cf", lines("haext.cf.5", "EXAMPLE")); bad(found) {
		t.Errorf("haext.cf: %+v", found)
	}
}

// TestPagesRender asks man about mistakes in the markup.
func TestPagesRender(t *testing.T) {
	man, err := exec.LookPath("man")
	if err != nil {
		t.Skip("man is not installed (package man-db): the markup is not checked")
	}
	for _, p := range pages(t) {
		cmd := exec.Command(man, "--warnings", "-E", "UTF-8", "-l", "-Tutf8", "-")
		cmd.Stdin = strings.NewReader(p.Roff())
		cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "MANWIDTH=80")
		var out, complaints bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &complaints
		if err := cmd.Run(); err != nil || complaints.Len() > 0 {
			t.Errorf("%s: %v\n%s", p.file, err, complaints.String())
		}
		// A line that roff takes for a request vanishes in silence.
		want := notLetters.ReplaceAllString(strings.Join(p.shown(), ""), "")
		if got := notLetters.ReplaceAllString(out.String(), ""); len(got) < len(want) {
			t.Errorf("%s: man prints %d of %d letters", p.file, len(got), len(want))
		}
	}
}

var notLetters = regexp.MustCompile(`[^A-Za-z]+`)

// shown returns the lines of a page without their markup.
func (p *manPage) shown() (lines []string) {
	for line := range strings.Lines(strings.ReplaceAll(p.Markdown, "```text", "")) {
		if !strings.HasPrefix(line, "<!--") {
			lines = append(lines, plain(line))
		}
	}
	return lines
}

// elsewhere are pages of other packages that ours refer to.
var elsewhere = []string{"fallocate(1)", "fsfreeze(8)", "ip(8)", "syslog(3)"}

var pageName = regexp.MustCompile("`([A-Za-z_.-]+)` ?\\(([158])\\)")

// TestReferences: a page of ours is named by a link, which TestLinks follows. Any other name must be known.
func TestReferences(t *testing.T) {
	for _, p := range pages(t) {
		for _, m := range pageName.FindAllStringSubmatch(p.Markdown, -1) {
			if name := m[1] + "(" + m[2] + ")"; !slices.Contains(elsewhere, name) {
				t.Errorf("%s refers to %s, which is neither a link nor a page of another package", p.file, name)
			}
		}
	}
}

// TestJSONMembers: every member of the JSON that hb_mon prints stands in its page.
func TestJSONMembers(t *testing.T) {
	var text strings.Builder
	for _, e := range page(t, "hb_mon.8").entries {
		if e.section == "JSON" {
			text.WriteString(" " + e.tag + " " + e.text)
		}
	}
	words := strings.FieldsFunc(text.String(), func(r rune) bool { return strings.ContainsRune(" ,;().", r) })
	for _, typ := range []reflect.Type{
		reflect.TypeFor[cluster.View](), reflect.TypeFor[cluster.NodeView](), reflect.TypeFor[cluster.LinkView](), reflect.TypeFor[cluster.GroupView](), reflect.TypeFor[problem.Trouble](), reflect.TypeFor[model.MirrorView](), reflect.TypeFor[model.CheckView](),
		reflect.TypeFor[cluster.AnnouncementView](),
	} {
		for i := range typ.NumField() {
			name, _, _ := strings.Cut(typ.Field(i).Tag.Get("json"), ",")
			if name == "" {
				name = typ.Field(i).Name
			}
			if name != "-" && !slices.Contains(words, name) {
				t.Errorf("hb_mon.8: member %s of %s is not mentioned", name, typ.Name())
			}
		}
	}
}
