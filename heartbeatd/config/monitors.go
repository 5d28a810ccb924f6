package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// MonitorLine is a line "monitor" of haext.cf as it was understood. Which resources it is
// for is known when haresources has been read: Config.Monitors.
type MonitorLine struct {
	Pos      Pos    // of the directive
	Resource Word   // a word of haresources, a script's name, one of these behind HOME/, or all
	Options  []Word // OPTION=VALUE
	Rule     monitor.Rule
	Check    monitor.Check
	CheckPos Pos // zero: the line has no check, which is the status of the script
}

// Word is a word of a line with its place.
type Word struct {
	Text string
	Pos  Pos
}

// All reports whether the line is for every resource without a line of its own.
func (l *MonitorLine) All() bool { return strings.EqualFold(l.Resource.Text, "all") }

// option is the word that sets an option.
func (l *MonitorLine) option(name string) (Word, bool) {
	i := slices.IndexFunc(l.Options, func(w Word) bool { return strings.HasPrefix(w.Text, name+"=") })
	if i < 0 {
		return Word{}, false
	}
	return l.Options[i], true
}

// words are the arguments of the directive as a file has them.
func (l *MonitorLine) words() []string {
	out := []string{l.Resource.Text}
	for _, o := range l.Options {
		out = append(out, o.Text)
	}
	if text := CheckText(l.Check); text != "" {
		out = append(out, text)
	}
	return out
}

// MonitorOptions are the options of the directive monitor; Syntax is that of the value.
var MonitorOptions = []Directive{
	{Name: "interval", Syntax: "TIME", Default: "30s", Doc: "time between two checks; a failed check is repeated after 1 s"},
	{Name: "timeout", Syntax: "TIME", Default: "20s", Doc: "time limit for one check; a check that exceeds it is killed and counts as failed"},
	{Name: "fall", Syntax: "NUMBER", Default: "3", Doc: "number of consecutive failed checks that count as a failure of the resource"},
	{Name: "grace", Syntax: "TIME", Default: "1m", Doc: "time after a start during which failed checks are not counted"},
	{Name: "restarts", Syntax: "NUMBER", Default: "2", Doc: "number of local restarts in the period \"within\"; the next failure causes a failover"},
	{Name: "within", Syntax: "TIME", Default: "1h", Doc: "period for which restarts and failovers are counted"},
	{Name: "action", Syntax: "failover|restart|alert", Default: "failover", Doc: "restart and then fail over, only restart, or only report the failure"},
	{Name: "codes", Syntax: "auto|plain|nagios", Default: "auto", Doc: "what the exit codes of a check program mean; 1 is a warning for a Nagios plugin"},
	{Name: "kill", Syntax: "TIME", Default: "0", Doc: "time after which a failed systemd service that does not stop is killed; 0 leaves that to systemd"},
}

// monitorSet applies a value in lower case; it returns what is wrong and what to write.
var monitorSet = map[string]func(r *monitor.Rule, v string) (wrong, remedy string){
	"interval": ruleTime("interval", time.Second, func(r *monitor.Rule) *time.Duration { return &r.Interval }),
	"timeout":  ruleTime("timeout", time.Second, func(r *monitor.Rule) *time.Duration { return &r.Timeout }),
	"grace":    ruleTime("grace", 0, func(r *monitor.Rule) *time.Duration { return &r.Grace }),
	"kill":     ruleTime("kill", 0, func(r *monitor.Rule) *time.Duration { return &r.Kill }),
	"within":   ruleTime("within", time.Minute, func(r *monitor.Rule) *time.Duration { return &r.Within }),
	"fall": func(r *monitor.Rule, v string) (string, string) {
		return ruleNumber("fall", v, 1, &r.Fall, "write fall=1 to act on the first failed check")
	},
	"restarts": func(r *monitor.Rule, v string) (string, string) {
		if strings.HasPrefix(v, "inf") || strings.HasPrefix(v, "unlim") || v == "never" || v == "always" {
			return fmt.Sprintf("restarts: %q is not a whole number", v), "write action=restart to restart the resource without ever failing over"
		}
		return ruleNumber("restarts", v, 0, &r.Restarts, "write restarts=0 to fail over at the first failure, or action=restart to never fail over")
	},
	"codes": func(r *monitor.Rule, v string) (string, string) {
		for c := monitor.AutoCodes; c <= monitor.NagiosCodes; c++ {
			if v == c.String() {
				r.Codes = c
				return "", ""
			}
		}
		return fmt.Sprintf("codes: %q is not one of auto, plain, nagios", v), "write codes=nagios for a Nagios plugin, or codes=plain if every exit code but 0 is a failure"
	},
	"action": func(r *monitor.Rule, v string) (string, string) {
		for a := monitor.Failover; a <= monitor.Alert; a++ {
			if v == a.String() {
				r.Action = a
				return "", ""
			}
		}
		remedy := "write action=failover for the default"
		if ours := cmp.Or(actionOf[v], Nearest(v, []string{"failover", "restart", "alert"})); ours != "" {
			remedy = "write action=" + ours
		}
		return fmt.Sprintf("action: %q is not one of failover, restart, alert", v), remedy
	},
}

func ruleTime(name string, least time.Duration, field func(*monitor.Rule) *time.Duration) func(*monitor.Rule, string) (string, string) {
	return func(r *monitor.Rule, v string) (wrong, remedy string) {
		d, ok := parseExtTime(v)
		switch {
		case !ok:
			return fmt.Sprintf("%s: %q is not a valid time", name, v), fmt.Sprintf("write %s=%s, or another time such as 500ms, 10s, 15m, 2h, 1d", name, find(MonitorOptions, name).Default)
		case d < least:
			return fmt.Sprintf("%s=%s is too short", name, v), fmt.Sprintf("write %s=%s or more", name, ShortTime(least))
		}
		*field(r) = d
		return "", ""
	}
}

// mostRestarts is far beyond any use, and far from where numbers end.
const mostRestarts = 1000

func ruleNumber(name, v string, least int, field *int, tooSmall string) (wrong, remedy string) {
	n, whole := atoi(v)
	switch {
	case !whole || v[0] == '+':
		return fmt.Sprintf("%s: %q is not a whole number", name, v), fmt.Sprintf("write %s=%s for the default", name, find(MonitorOptions, name).Default)
	case n < least:
		return fmt.Sprintf("%s=%s is too small", name, v), tooSmall
	case n > mostRestarts:
		return fmt.Sprintf("%s=%s is too large", name, v), fmt.Sprintf("write %d or less", mostRestarts)
	}
	*field = n
	return "", ""
}

// ShortTime writes a time as people do: 90s, 2m, 1h.
func ShortTime(d time.Duration) string {
	for _, u := range []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}} {
		if d >= u.size && d%u.size == 0 {
			return strconv.FormatInt(int64(d/u.size), 10) + u.name
		}
	}
	return formatTime(d)
}

// monitorParser reads what stands behind "monitor".
type monitorParser struct {
	line  *MonitorLine
	at    func(token) Pos
	rest  token
	words []token
	found Findings
	bad   bool
}

// parseMonitor returns nil for a line with a mistake.
func parseMonitor(word, rest token, at func(token) Pos) (*MonitorLine, Findings) {
	p := &monitorParser{line: &MonitorLine{Pos: at(word), Rule: monitor.DefaultRule()}, at: at, rest: rest, words: words(rest.text, " \t", rest.col)}
	if p.resource() {
		for i := 1; i < len(p.words); {
			n := p.next(i)
			if n == 0 {
				break
			}
			i += n
		}
	}
	if p.bad {
		return nil, p.found
	}
	return p.line, p.found
}

func (p *monitorParser) say(level Level, t token, text, remedy string) {
	p.bad = p.bad || level == Fail
	p.found = append(p.found, Finding{Level: level, Refuse: level == Fail, Stage: StageExt, Pos: p.at(t), Text: "monitor: " + text, Remedy: remedy})
}

func (p *monitorParser) fail(t token, text, remedy string) { p.say(Fail, t, text, remedy) }

// resource reads the first word.
func (p *monitorParser) resource() bool {
	const write = "write monitor all, or monitor followed by a resource from haresources"
	if len(p.words) == 0 {
		p.fail(p.rest, "the resource is missing", write)
		return false
	}
	w := p.words[0]
	name, _, named := strings.Cut(strings.ToLower(w.text), "=")
	switch {
	case strings.Trim(w.text, "=:") == "":
		p.fail(w, fmt.Sprintf("%q is not a valid resource", w.text), "remove the "+w.text+" after monitor")
	case isCheck(w.text), named && find(MonitorOptions, name) != nil:
		p.fail(w, fmt.Sprintf("the resource is missing before %s", w.text), write)
	case w.text == "*":
		p.fail(w, `"*" is not a valid resource`, "write monitor all")
	default:
		p.line.Resource = Word{w.text, p.at(w)}
		return true
	}
	return false
}

// next reads what begins at word i, and returns how many words that were; 0 ends the line.
func (p *monitorParser) next(i int) int {
	w := p.words[i]
	if isCheck(w.text) {
		return p.check(w)
	}
	if strings.HasPrefix(strings.ToLower(w.text), expectOption) {
		return p.expect(i)
	}
	name, value, n := p.pair(i)
	low := strings.ToLower(name)
	switch {
	case name == "":
		p.fail(w, "the name of the option is missing before "+w.text, "write OPTION=VALUE without spaces")
		return 0
	case find(MonitorOptions, low) != nil:
		p.option(w, low, value, n > 1)
		return n
	case n == 1 && (name == w.text || strings.Trim(low, optionLetters) != "") && otherOption(low, "") == "":
		text, remedy := noCheck(w.text)
		p.fail(w, text, remedy)
		return 0
	}
	remedy := otherOption(low, strings.ToLower(strings.TrimRight(value, ",;")))
	if near := Nearest(low, tableNames(MonitorOptions)); remedy == "" && near != "" {
		remedy = fmt.Sprintf("did you mean %q?", near)
	} else if remedy == "" {
		remedy = "the options are " + strings.Join(tableNames(MonitorOptions), ", ")
	}
	p.fail(w, fmt.Sprintf("unknown option %q", name), remedy)
	if name == w.text {
		return 0 // a sentence of another program
	}
	return n
}

const optionLetters = "abcdefghijklmnopqrstuvwxyz0123456789_-"

// pair reads the option that begins at word i, whose "=" may have blanks around it or be
// missing, and returns of how many words it is.
func (p *monitorParser) pair(i int) (name, value string, n int) {
	word := func(i int) string {
		if i < len(p.words) {
			return p.words[i].text
		}
		return ""
	}
	name, value, named := strings.Cut(word(i), "=")
	after := word(i + 1)
	alone := after != "" && !strings.Contains(after, "=") && !isCheck(after)
	known := find(MonitorOptions, strings.ToLower(name)) != nil || otherOption(strings.ToLower(name), "") != "" || Nearest(name, tableNames(MonitorOptions)) != ""
	switch {
	case named && value == "" && name != "" && alone:
		return name, after, 2
	case !named && after == "=":
		return name, word(i + 2), min(3, len(p.words)-i)
	case !named && after != "" && after[0] == '=':
		return name, after[1:], 2
	case !named && known && alone:
		return name, after, 2
	}
	return name, value, 1
}

// option sets an option; apart says that it was not written as one word.
func (p *monitorParser) option(w token, name, value string, apart bool) {
	text := name + "=" + strings.ToLower(value)
	if _, again := p.line.option(name); again {
		p.fail(w, name+" is given twice", "remove one of them")
		return
	}
	if wrong, remedy := monitorSet[name](&p.line.Rule, strings.ToLower(value)); wrong != "" {
		bare := strings.Trim(value, wrapping+",=:")
		if first, _, several := strings.Cut(bare, ","); several && first != "" {
			remedy = "separate the options with spaces, not commas"
		} else if rule := (monitor.Rule{}); bare != value && bare != "" {
			if still, _ := monitorSet[name](&rule, strings.ToLower(bare)); still == "" {
				remedy = fmt.Sprintf("write %s=%s, without the surrounding characters", name, bare)
			}
		}
		p.fail(w, wrong, remedy)
		return
	}
	if apart {
		p.say(Warn, w, "this was read as "+text, "write it as one word, without spaces")
	}
	p.line.Options = append(p.line.Options, Word{text, p.at(w)})
}

// check reads a check; a program takes the rest of the line.
func (p *monitorParser) check(w token) int {
	if p.line.CheckPos != (Pos{}) {
		p.fail(w, "the line already has the check "+CheckText(p.line.Check), "use a separate monitor line for each check")
		return 0
	}
	p.line.CheckPos = p.at(w)
	if !isProgram(w.text) {
		c, wrong, remedy := parseCheck(w.text)
		if wrong != "" {
			p.fail(w, wrong, remedy)
		}
		p.line.Check = c
		return 1
	}
	args, at, wrong, remedy := commandWords(p.rest.text[w.col-p.rest.col:], MonitorOptions)
	if wrong != "" {
		p.fail(token{col: w.col + at}, wrong, remedy)
		return 0
	}
	p.line.Check = monitor.Check{Kind: monitor.Program, Target: args[0]}
	if len(args) > 1 {
		p.line.Check.Args = args[1:]
	}
	return 0
}
