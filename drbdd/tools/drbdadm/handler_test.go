package drbdadm

import (
	"os"
	"strings"
	"testing"
)

// TestMissingHandler: a handler whose program went with drbd-utils is named, costs no sync, and fences nobody.
func TestMissingHandler(t *testing.T) {
	const prog = "/usr/lib/drbd/some-handler.sh"
	for _, c := range []struct {
		handler, command string
		there            bool
		code, want       int
		noted            string
	}{
		{"before-resync-target", prog + " -p 15 -- -c 16k", false, 127, 0, "the program of the handler before-resync-target does not exist: " + prog + "; the resync starts without it"},
		{"before-resync-target", prog, false, 126, 0, "; the resync starts without it"},
		{"before-resync-target", prog, true, 127, 127, ""},        // something that it calls is missing
		{"before-resync-target", prog, true, 1, 1, ""},            // it has a reason
		{"before-resync-target", "exit 127", false, 127, 127, ""}, // of the shell
		{"fence-peer", prog, false, 127, 127, "the program of the handler fence-peer does not exist: " + prog},
		{"split-brain", prog + " root", false, 127, 127, "the program of the handler split-brain does not exist: " + prog},
	} {
		b := newBench(t, strings.Replace(onePair, "resource r0 {", "resource r0 { handlers { "+c.handler+" \""+c.command+"\"; }", 1))
		b.env.LookPath = func(p string) (string, error) {
			if p == prog && !c.there {
				return "", os.ErrNotExist
			}
			return p, nil
		}
		noted := ""
		b.env.Note = func(s string) { noted += s }
		b.took = map[string]by{"sh -c": {code: c.code}}
		target := " minor-0"
		if c.handler == "fence-peer" {
			target = " r0"
		}
		if got := b.do(c.handler + target); got != c.want || (noted != "") != (c.noted != "") || !strings.Contains(noted, c.noted) {
			t.Errorf("%s %q: exit code %d, want %d; noted %q", c.handler, c.command, got, c.want, noted)
		}
		b.do("dump r0")
		if said := strings.Contains(b.err.String(), "the program of the handler "+c.handler+" does not exist"); said != (!c.there && c.command != "exit 127") {
			t.Errorf("%s %q: dump says %q", c.handler, c.command, &b.err)
		}
	}
}
