package docs

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/kit/testkit"
)

// This file copies docs/internals/figures.tsv into the pages. testdata/figures.txt says where each figure stands, so
// that the pages need no markup.

// published has the figures by name, and notes which of them were asked for.
type published struct {
	t      *testing.T
	byName map[string]figures.Figure
	used   map[string]bool
}

func loadFigures(t *testing.T) *published {
	t.Helper()
	all, err := figures.Parse(read(t, docsDir+"/internals/figures.tsv"))
	if err != nil {
		t.Fatalf("figures.tsv: %v", err)
	}
	p := &published{t: t, byName: map[string]figures.Figure{}, used: map[string]bool{}}
	for _, f := range all {
		p.byName[f.Name] = f
	}
	p.calculate()
	return p
}

func (p *published) get(name string) figures.Figure {
	f, ok := p.byName[name]
	if !ok {
		p.t.Fatalf("figures.tsv has no %s", name)
	}
	p.used[name] = true
	return f
}

func (p *published) number(name string) float64 {
	x, err := strconv.ParseFloat(p.get(name).Value, 64)
	if err != nil {
		p.t.Fatalf("%s is needed as a number: %v", name, err)
	}
	return x
}

// calculate adds the figures that the pages derive from measured ones.
func (p *published) calculate() {
	set := func(name string, decimals int, values ...float64) {
		text := func(x float64) string { return strconv.FormatFloat(x, 'f', decimals, 64) }
		p.byName["calculated/"+name] = figures.Figure{Value: text(slices.Max(values)), Low: text(slices.Min(values)), High: text(slices.Max(values))}
	}
	rival := func(event, stack string) float64 { return p.number("rivals/" + event + "/" + stack) }
	var perGiB, breakEven []float64
	for _, events := range [][2]string{{"active-power", "large-wal"}, {"active-cords", "large-wal-cords"}} {
		replay := func(stack string) float64 { return rival(events[1], stack) - rival(events[0], stack) }
		perGiB = append(perGiB, replay("heartbeatd-witness"), replay("heartbeatd-fast"))
		breakEven = append(breakEven, (rival(events[1], "patroni-tuned")-rival(events[0], "heartbeatd-fast"))/replay("heartbeatd-fast"))
	}
	set("replay-per-gib", 0, perGiB...)
	set("break-even-gib", 1, breakEven...)
	for name, gib := range map[string]float64{"256mb": 0.25, "1gb": 1, "4gb": 4, "16gb": 16} {
		set("power/"+name, 0, rival("active-power", "heartbeatd-witness")+gib*slices.Max(perGiB))
		set("cords/"+name, 0, rival("active-cords", "heartbeatd-witness")+gib*slices.Max(perGiB))
	}
	// A service that cannot be paused has a longer stop time, and the standby waits a tenth more than that, or at least 1.1 s more.
	set("not-paused", 0, rival("active-cords", "heartbeatd-witness")+1.1*(3+18)-(3+5+1.1), p.number("outage/b/cords/active")+1.1*(18-8))
	var shares []float64
	for name := range p.byName {
		if strings.HasPrefix(name, "guests/") {
			shares = append(shares, p.number(name))
		}
	}
	set("beside-kernel", 2, shares...)
}

const numberSyntax = `(?:\*\*down\*\*|[0-9]+(?:,[0-9]{3})*(?:\.[0-9]+)?)`

var (
	placeholder = regexp.MustCompile(`\{([a-z0-9@/.-]+)(?: ([a-z%]+))?\}`)
	thousands   = regexp.MustCompile(`^([0-9]+)([0-9]{3})$`)
)

// show returns the text of a placeholder, and an expression that also matches its earlier texts.
func (p *published) show(name, form string) (text, pattern string) {
	f := p.get(name)
	plain := func(x string) string {
		return strings.Replace(thousands.ReplaceAllString(x, "$1,$2"), figures.Down, "**down**", 1)
	}
	span := plain(f.Low) + "–" + plain(f.High)
	switch form {
	case "":
		text = plain(f.Value)
	case "low":
		text = plain(f.Low)
	case "high":
		text = plain(f.High)
	case "whole":
		text = fmt.Sprintf("%.0f", p.number(name))
	case "%":
		text = fmt.Sprintf("%.0f", 100*p.number(name))
	case "seconds":
		text = fmt.Sprintf("%.1f", p.number(name)/1000)
	case "span":
		if f.Low == f.High {
			span = plain(f.Value)
		}
		return span, numberSyntax + "(?:–" + numberSyntax + ")?"
	case "range":
		if text = plain(f.Value); f.Low != "" {
			text += " (" + span + ")"
		}
		return text, numberSyntax + `(?: \(` + numberSyntax + "–" + numberSyntax + `\))?`
	default:
		p.t.Fatalf("{%s %s}: there is no such form", name, form)
	}
	if text == "" {
		p.t.Fatalf("{%s %s}: that column of figures.tsv is empty", name, form)
	}
	return text, numberSyntax
}

// fill rewrites the one place in text that matches a template. It returns the new text, and what it has put there.
func (p *published) fill(text, template string) (filled, place string, err error) {
	var pattern, wanted strings.Builder
	at := 0
	for _, m := range placeholder.FindAllStringSubmatchIndex(template, -1) {
		shown, earlier := p.show(template[m[2]:m[3]], template[max(m[4], 0):max(m[5], 0)])
		pattern.WriteString(regexp.QuoteMeta(template[at:m[0]]) + earlier)
		wanted.WriteString(template[at:m[0]] + shown)
		at = m[1]
	}
	re := regexp.MustCompile(pattern.String() + regexp.QuoteMeta(template[at:]))
	if n := len(re.FindAllString(text, -1)); n != 1 {
		return text, "", fmt.Errorf("%d places match %q; correct testdata/figures.txt", n, template)
	}
	place = wanted.String() + template[at:]
	return re.ReplaceAllLiteralString(text, place), place, nil
}

// section splits a page around the text below a heading. Without a heading, that is the whole page.
func section(page, heading string) (before, body, after string) {
	start := strings.Index(page, "# "+heading+"\n")
	if heading == "" {
		return "", page, ""
	} else if start < 0 {
		return page, "", ""
	}
	end := start + 1 + strings.Index(page[start+1:]+"\n#", "\n#")
	return page[:start], page[start:end], page[end:]
}

func TestGeneratedFigures(t *testing.T) {
	p := loadFigures(t)
	pages, places := map[string]string{}, map[string][]string{}
	var name, heading string
	for line := range strings.Lines(read(t, "testdata/figures.txt")) {
		line = strings.TrimSuffix(line, "\n")
		if target, ok := strings.CutPrefix(line, "== "); ok {
			if name, heading, _ = strings.Cut(target, " # "); pages[name] == "" {
				pages[name] = read(t, "../../"+name)
			}
		} else if line != "" && line[0] != '#' {
			before, body, after := section(pages[name], heading)
			body, place, err := p.fill(body, line)
			if err != nil {
				t.Errorf("%s # %s: %v", name, heading, err)
			}
			pages[name], places[name] = before+body+after, append(places[name], place)
		}
	}
	for name, text := range pages {
		testkit.Generated(t, "../../"+name, text)
	}
	testkit.Generated(t, docsDir+"/pictures/outage.svg", p.chart())

	for _, name := range slices.Sorted(maps.Keys(p.byName)) {
		if !p.used[name] {
			t.Errorf("no page shows %s; remove its row", name)
		}
	}
	looksMeasured := regexp.MustCompile(`.*(\| \**[0-9]|[0-9]\.[0-9]+ ?(s|ms)\b|[0-9]\.[0-9]+%| 0\.[0-9][0-9]\b).*`)
	for _, name := range []string{"README.md", "docs/reference/performance.md", "docs/internals/benchmarks.md"} {
		rest, _, _ := strings.Cut(pages[name], "\n## Methods")
		rest = regexp.MustCompile(`.*\n\|---`).ReplaceAllString(rest, "") // The head of a table has no figures.
		for _, place := range places[name] {
			rest = strings.Replace(rest, place, "", 1)
		}
		for _, line := range looksMeasured.FindAllString(rest, -1) {
			t.Errorf("%s: a figure is not from figures.tsv; add it there and to testdata/figures.txt: %s", name, line)
		}
	}
}

// chart draws the medians of the comparison with Pacemaker and Patroni.
func (p *published) chart() string {
	events := [][2]string{
		{"active-hang", "The active node hangs"}, {"active-cords", "It loses power together with its BMC"}, {"standby-power", "The standby loses power"},
		{"postmaster-kill", "PostgreSQL is killed"}, {"switchover", "Planned switchover"},
	}
	stacks := [][4]string{
		{"heartbeatd-witness", "heartbeatd-fast", "heartbeatd", "#1565c0"}, {"pacemaker", "pacemaker-tuned", "Pacemaker", "#9aa5b1"},
		{"sbd", "sbd-tuned", "Pacemaker with SBD", "#9aa5b1"}, {"patroni", "patroni-tuned", "Patroni", "#9aa5b1"},
	}
	svg := []byte(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 575" width="640" role="img" font-family="sans-serif" font-size="13">
<title>Median outage of a PostgreSQL client with each stack, with the default timings and tuned</title>
<rect width="640" height="575" fill="#fff"/>
<text x="160" y="20" font-style="italic">Default timings</text><text x="490" y="20" font-style="italic">Tuned</text>
`)
	for i, event := range events {
		y := 44 + 109*i
		svg = fmt.Appendf(svg, "<text x=\"12\" y=\"%d\" font-weight=\"bold\">%s</text>\n", y, event[1])
		for j, stack := range stacks {
			y := y + 20 + 19*j
			svg = fmt.Appendf(svg, `<text x="12" y="%d">%s</text>`, y, stack[2])
			for column, x := range []int{160, 490} {
				name := "rivals/" + event[0] + "/" + stack[column]
				label := p.get(name).Value
				if label != figures.Down {
					width := int(p.number(name)*3.3 + 0.5)
					svg = fmt.Appendf(svg, `<rect x="%d" y="%d" width="%d" height="15" fill="%s"/>`, x, y-12, width, stack[3])
					x, label = x+width+6, label+" s"
				}
				svg = fmt.Appendf(svg, `<text x="%d" y="%d">%s</text>`, x, y, label)
			}
			svg = append(svg, '\n')
		}
	}
	return string(svg) + "</svg>\n"
}
