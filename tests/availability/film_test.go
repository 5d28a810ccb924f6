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

type film struct{ scenes []scene }

// scene is one screen. It lasts until the next one begins, so the film runs in real time.
type scene struct {
	title string
	begin time.Time
	lines []filmLine
}

type filmLine struct {
	at          time.Time
	class, text string
}

func (f *film) last() *scene { return &f.scenes[len(f.scenes)-1] }

func (f *film) scene(title string) {
	f.scenes = append(f.scenes, scene{title: title, begin: time.Now()})
}

// print adds text to the last scene, and breaks a long line at a space.
func (f *film) print(at time.Time, class, text string) {
	for line := range strings.SplitSeq(text, "\n") {
		for len(line) > filmColumns {
			end := strings.LastIndexByte(line[:filmColumns+1], ' ')
			if end <= 0 {
				break
			}
			f.last().lines = append(f.last().lines, filmLine{at, class, line[:end]})
			line = line[end+1:]
		}
		f.last().lines = append(f.last().lines, filmLine{at, class, line})
	}
}

// render ends the last scene. A viewer without animations shows the last picture.
func (f *film) render(commits []time.Time) []byte {
	begin, end := f.scenes[0].begin, time.Now()
	total := end.Sub(begin)
	svg := fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" role="img" xml:space="preserve">
<title>A recording: the status, a power cut, and the status after the failover, beside a client's commits</title>
<style>text{font:13px ui-monospace,Menlo,Consolas,monospace;fill:#d5dbe3;white-space:pre}.command,.title{fill:#fff;font-weight:700}.ok{fill:#56d364}.warning{fill:#e3b341}.event{fill:#79c0ff;font-weight:700}.note{fill:#9aa7b5}</style>
<rect width="%[1]d" height="%[2]d" rx="8" fill="#11161d"/><path d="M0 32h%[1]dM0 %[3]dh%[1]d" stroke="#39434f"/>
<text class="note" x="%[4]d" y="21" text-anchor="end">real time</text>
`, filmWidth, clientTop+62, clientTop-6, filmWidth-16)
	share := func(at time.Time) float64 { return float64(at.Sub(begin)) / float64(total) }
	fade := func(values string, times ...time.Time) {
		keys := "0"
		for _, at := range times {
			keys += fmt.Sprintf(";%.4f", share(at))
		}
		svg = fmt.Appendf(svg, `<animate attributeName="opacity" calcMode="discrete" values="%s" keyTimes="%s" dur="%.1fs" repeatCount="indefinite"/>`,
			values, keys, total.Seconds())
	}
	for i, s := range f.scenes {
		until, opacity := end, 1
		if i+1 < len(f.scenes) {
			until, opacity = f.scenes[i+1].begin, 0
		}
		svg = fmt.Appendf(svg, `<g opacity="%d">`, opacity)
		fade("0;1;0", s.begin, until)
		svg = fmt.Appendf(svg, "\n"+`<text class="title" x="16" y="21">%d. %s</text>`+"\n", i+1, html.EscapeString(s.title))
		for row, line := range s.lines {
			svg = fmt.Appendf(svg, `<text class="%s" x="16" y="%d">%s`, line.class, terminalTop+lineHeight*(row+1), html.EscapeString(line.text))
			fade("0;1", line.at)
			svg = append(svg, "</text>\n"...)
		}
		svg = append(svg, "</g>\n"...)
	}
	var ticks strings.Builder
	for _, at := range commits {
		if at.After(begin) {
			fmt.Fprintf(&ticks, "M%.1f %dv22", 16+(filmWidth-32)*share(at), clientTop+28)
		}
	}
	// A cover slides to the right, and so reveals the commits as they happen.
	return fmt.Appendf(svg, `<text class="note" x="16" y="%d">A client of the virtual IP: each bar is an acknowledged commit.</text>
<path d="%s" stroke="#56d364" stroke-width="1.5"/>
<rect x="%[3]d" y="%[4]d" width="%[3]d" height="26" fill="#11161d"><animate attributeName="x" from="16" to="%[5]d" dur="%.1[6]fs" repeatCount="indefinite"/></rect>
</svg>
`, clientTop+16, ticks.String(), filmWidth, clientTop+26, filmWidth-16, total.Seconds())
}

func TestFilmBreaksLinesAtSpaces(t *testing.T) {
	f := &film{}
	f.scene("a long line")
	first := strings.Repeat("x", filmColumns-2)
	f.print(time.Now(), "", first+" failover done")
	if lines := f.last().lines; len(lines) != 2 || lines[0].text != first || lines[1].text != "failover done" {
		t.Errorf("got %v", lines)
	}
}
