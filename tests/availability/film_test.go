package availability

import (
	"fmt"
	"html"
	"strings"
	"testing"
	"time"
)

// This file draws a terminal and a client's commits as an animated SVG without scripts.

const (
	filmColumns, filmRows = 104, 24
	filmWidth, lineHeight = 860, 17
	terminalTop           = 40
	clientTop             = terminalTop + filmRows*lineHeight + 16
)

// readingTime is how long a scene that is sped up shows only its command.
const readingTime = 1500 * time.Millisecond

type film struct{ scenes []scene }

// scene is one screen. The real time between two scenes is left out, if the first has a hold.
type scene struct {
	title      string
	begin, end time.Time
	limit      time.Duration // A longer scene is sped up to this length. 0 means real time.
	hold       time.Duration // Its last picture stays for so long.
	lines      []filmLine
}

type filmLine struct {
	at          time.Time
	class, text string
}

func (f *film) last() *scene { return &f.scenes[len(f.scenes)-1] }

func (f *film) endScene(now time.Time) {
	if len(f.scenes) > 0 && f.last().end.IsZero() {
		f.last().end = now
	}
}

func (f *film) scene(title string, limit time.Duration) {
	now := time.Now()
	f.endScene(now)
	f.scenes = append(f.scenes, scene{title: title, begin: now, limit: limit})
}

func (f *film) hold(d time.Duration) {
	f.endScene(time.Now())
	f.last().hold = d
}

func (f *film) print(at time.Time, class, text string) {
	for line := range strings.SplitSeq(text, "\n") {
		for rest := []rune(line); ; rest = rest[filmColumns:] {
			f.last().lines = append(f.last().lines, filmLine{at, class, string(rest[:min(len(rest), filmColumns)])})
			if len(rest) <= filmColumns {
				break
			}
		}
	}
}

// shown returns how long after the start of the scene the film shows a real time.
func (s *scene) shown(at time.Time) time.Duration {
	passed, whole := min(max(at.Sub(s.begin), 0), s.end.Sub(s.begin)), s.end.Sub(s.begin)
	if s.limit == 0 || whole <= s.limit || passed == 0 {
		return passed
	}
	return readingTime + time.Duration(float64(passed)*float64(s.limit)/float64(whole))
}

func (s *scene) length() time.Duration { return s.shown(s.end) + s.hold }

// speed marks a scene that does not run in real time.
func (s *scene) speed(next *scene) string {
	text := "real time"
	if whole := s.end.Sub(s.begin); s.limit > 0 && s.limit < whole {
		text = fmt.Sprintf("sped up: %.0f s in %.0f s", whole.Seconds(), s.limit.Seconds())
	}
	if next != nil && next.begin.Sub(s.end) > time.Second {
		text += fmt.Sprintf(", then %.0f s are cut", next.begin.Sub(s.end).Seconds())
	}
	return text
}

// render ends the last scene. A viewer without animations shows the last picture.
func (f *film) render(commits []time.Time) []byte {
	f.endScene(time.Now())
	var total, start time.Duration
	for i := range f.scenes {
		total += f.scenes[i].length()
	}
	svg := fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" role="img" xml:space="preserve">
<title>A recording: hb init, the status, a power cut, and the status after the failover, beside a client's commits</title>
<style>text{font:13px ui-monospace,Menlo,Consolas,monospace;fill:#d5dbe3;white-space:pre}.command,.title{fill:#fff;font-weight:700}.ok{fill:#56d364}.warning{fill:#e3b341}.event{fill:#79c0ff;font-weight:700}.note{fill:#9aa7b5}</style>
<rect width="%[1]d" height="%[2]d" rx="8" fill="#11161d"/><path d="M0 32h%[1]dM0 %[3]dh%[1]d" stroke="#39434f"/>
<clipPath id="screen"><rect y="%[4]d" width="%[1]d" height="%[5]d"/></clipPath>
`, filmWidth, clientTop+62, clientTop-6, terminalTop+5, filmRows*lineHeight)
	steps := func(element, attribute string, values []string, times ...time.Duration) {
		keys := "0"
		for _, at := range times {
			keys += fmt.Sprintf(";%.4f", float64(at)/float64(total))
		}
		svg = fmt.Appendf(svg, `<%s attributeName="%s" calcMode="discrete" values="%s" keyTimes="%s" dur="%.1fs" repeatCount="indefinite"/>`,
			element, attribute, strings.Join(values, ";"), keys, total.Seconds())
	}
	var ticks strings.Builder
	x := func(at time.Duration) float64 { return 16 + (filmWidth-32)*float64(at)/float64(total) }
	for i := range f.scenes {
		s, next := &f.scenes[i], (*scene)(nil)
		opacity := 1
		if i+1 < len(f.scenes) {
			next, opacity = &f.scenes[i+1], 0
		}
		svg = fmt.Appendf(svg, `<g opacity="%d">`, opacity)
		steps("animate", "opacity", []string{"0", "1", "0"}, start, start+s.length())
		svg = fmt.Appendf(svg, "\n"+`<text class="title" x="16" y="21">%d. %s</text><text class="note" x="%d" y="21" text-anchor="end">%s</text>`+"\n",
			i+1, html.EscapeString(s.title), filmWidth-16, s.speed(next))
		scrolled, scrolledAt := []string{"0 0"}, []time.Duration(nil)
		svg = fmt.Appendf(svg, `<g clip-path="url(#screen)"><g transform="translate(0 %d)">`, -lineHeight*max(len(s.lines)-filmRows, 0))
		for row, line := range s.lines {
			svg = fmt.Appendf(svg, `<text class="%s" x="16" y="%d">%s`, line.class, terminalTop+lineHeight*(row+1), html.EscapeString(line.text))
			steps("animate", "opacity", []string{"0", "1"}, start+s.shown(line.at))
			svg = append(svg, "</text>\n"...)
			if row >= filmRows {
				scrolled, scrolledAt = append(scrolled, fmt.Sprint("0 ", -lineHeight*(row+1-filmRows))), append(scrolledAt, start+s.shown(line.at))
			}
		}
		steps(`animateTransform type="translate"`, "transform", scrolled, scrolledAt...)
		svg = append(svg, "</g></g></g>\n"...)
		for _, at := range commits {
			if at.After(s.begin) && at.Before(s.end) {
				fmt.Fprintf(&ticks, "M%.1f %dv22", x(start+s.shown(at)), clientTop+28)
			}
		}
		if s.limit > 0 && i > 0 { // The first scene begins without a cluster.
			fmt.Fprintf(&ticks, "M%.1f %dH%.1f", x(start), clientTop+39, x(start+readingTime))
		}
		if s.hold > 0 {
			fmt.Fprintf(&ticks, "M%.1f %dH%.1f", x(start+s.shown(s.end)), clientTop+39, x(start+s.length()))
		}
		start += s.length()
	}
	// A cover slides to the right, and so reveals the commits as they happen.
	return fmt.Appendf(svg, `<text class="note" x="16" y="%d">A client of the virtual IP: each bar is an acknowledged commit. A flat line is a still picture.</text>
<path d="%s" stroke="#56d364" stroke-width="1.5"/>
<rect x="%[3]d" y="%[4]d" width="%[3]d" height="26" fill="#11161d"><animate attributeName="x" from="16" to="%[5]d" dur="%.1[6]fs" repeatCount="indefinite"/></rect>
</svg>
`, clientTop+16, ticks.String(), filmWidth, clientTop+26, filmWidth-16, total.Seconds())
}

func TestFilmMarksWhereTimeIsCut(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	first, second := scene{begin: at(0), end: at(40), limit: 8 * time.Second}, scene{begin: at(55), end: at(60)}
	if got := first.speed(&second) + "; " + second.speed(nil); got != "sped up: 40 s in 8 s, then 15 s are cut; real time" || first.shown(at(10)) != readingTime+2*time.Second {
		t.Errorf("got %q, and second 10 at %v", got, first.shown(at(10)))
	}
}
