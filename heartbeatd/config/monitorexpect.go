package config

import (
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// expectOption follows a TCP check. Unlike the other options it belongs to the check, and its value keeps its letter case.
const expectOption = "expect="

var expectedText = regexp.MustCompile(`^('[^']+'|"[^"]+"|[^\s'"]+)(?:\s|$)`)

// expect reads the greeting that begins at word i, and returns how many words it has.
func (p *monitorParser) expect(i int) int {
	w, check := p.words[i], &p.line.Check
	value := expectedText.FindStringSubmatch(p.rest.text[w.col-p.rest.col+len(expectOption):])
	switch {
	case check.Kind != monitor.TCP:
		p.fail(w, "expect= must follow a TCP check", "write tcp:HOST:PORT expect=TEXT")
	case check.Expect != "":
		p.fail(w, "expect is given twice", "remove one of them")
	case value == nil || strings.Contains(strings.Trim(value[1], value[1][:1]), "'"):
		p.fail(w, "expect= has no valid text", `write the beginning of the greeting, as in expect=220 or expect='* OK'`)
	default:
		if check.Expect = value[1]; strings.ContainsAny(value[1][:1], `'"`) {
			check.Expect = value[1][1 : len(value[1])-1]
		}
		end := w.col + len(expectOption) + len(value[1])
		return len(slices.DeleteFunc(slices.Clone(p.words[i:]), func(t token) bool { return t.col >= end }))
	}
	return 0
}
