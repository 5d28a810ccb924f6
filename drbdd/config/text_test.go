package config_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"example.org/classicha.git/drbdd/config"
)

// TestText: what editors, web pages and word processors make of drbd.conf is read
// as it looks, with its place; text in quotes keeps its bytes.
func TestText(t *testing.T) {
	for _, c := range []struct{ body, option, value, want string }{
		{"net\u00a0{ ping-int\u00a05; }", "ping-int", "5", "2:4: no-break space (U+00A0) was read as a space"},
		{"net { shared-secret \u201cte st\u201d; }", "shared-secret", "te st", "2:21: typographic quote \u201c (U+201C) was read as \"; also at 2:27"},
		{"net { shared-secret \"te\u00a0st\"; }", "shared-secret", "te\u00a0st", "2:24: no-break space (U+00A0) is part of the text in quotes"},
		{"net { shared-secret \"t\u00e4st\"; }", "shared-secret", "t\u00e4st", "2: shared-secret contains non-ASCII characters"},
		{"net { shared-secret \"t\xe4st\"; }", "shared-secret", "t\xe4st", "2: shared-secret contains non-ASCII characters"},
		{"net { ping\u2011int 5; }", "ping-int", "5", "2:11: non-breaking hyphen (U+2011) was read as -"},
		{"net { ping-int 5\u200b; }", "ping-int", "5", "2:17: zero-width space (U+200B) was ignored"},
		{"net { ping-int 9; } # \u201e5\u201c\u00a0\xe4", "ping-int", "9", ""},
	} {
		conf, found := accepted(t, inResource(c.body))
		if got := last(t, conf.Resources[0].Net, c.option); got != c.value {
			t.Errorf("%s: %s %q, want %q", c.body, c.option, got, c.value)
		}
		if all := found.Lines(); c.want == "" && all != "" || c.want != "" && !strings.Contains(all, "/etc/drbd.conf:"+c.want) {
			t.Errorf("%s: got %s want %s", c.body, all, c.want)
		}
	}
	whole := inResource("")
	var wide []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + whole)) {
		wide = binary.BigEndian.AppendUint16(wide, u)
	}
	for text, want := range map[string]string{
		"\ufeff" + whole:                        "/etc/drbd.conf:1:1: starts with a byte-order mark",
		string(wide):                            "/etc/drbd.conf:1:1: is UTF-16",
		strings.ReplaceAll(whole, "\n", "\r"):   "lines end in CR alone",
		strings.ReplaceAll(whole, "\n", "\r\n"): "",
	} {
		conf, found := accepted(t, text)
		if len(conf.Resources) != 1 || conf.Resources[0].Peer == nil || !strings.Contains(found.Lines(), want) || want == "" && len(found) > 0 {
			t.Errorf("%q: %s, want %s", text, found.Lines(), want)
		}
	}
}

// TestNamesThatMissTheirMark: names that are taken as they stand and lead nowhere.
func TestNamesThatMissTheirMark(t *testing.T) {
	const host = " { device /dev/drbd0; disk /dev/sda1; address 10.0.0.1:7788; meta-disk internal; } }"
	for text, want := range map[string]string{
		"resource r { on ALPHA" + host:                                             "1: resource r names the host ALPHA, but this host is called alpha; write on alpha: host names are case-sensitive",
		"resource r { on alpha" + strings.Replace(host, "internal", "Internal", 1): "1: meta-disk Internal is read as a device name; write internal in lower case",
		"resource r { on alpha" + strings.Replace(host, "/dev/sda1", "sda1", 1):    "1: disk sda1 is not an absolute path, so it depends on each command's working directory; write /dev/sda1",
		"resource r { on beta" + host:                                              "",
	} {
		if _, found := accepted(t, text); want == "" && len(found) > 0 || !strings.Contains(found.Lines(), want) {
			t.Errorf("%s: got %s want %s", text, found.Lines(), want)
		}
	}
}

// TestStrayCharacters: the message names the whole character or the slip, with its
// column, and what to write.
func TestStrayCharacters(t *testing.T) {
	for body, want := range map[string]string{
		"net { shared-secret 'x'; }":         "2:21: use double quotes; single quotes are not allowed here",
		"net { ping-int = 5; }":              "2:16: remove the = between the option and its value",
		"net { ping-int 5; };":               "2:20: remove the semicolon",
		"net; { timeout 6; }":                "2:4: remove the semicolon: a { belongs here",
		"\"net { timeout 6; }\"":             "2:1: remove the quotes around the line",
		"net { timeout 6,5; }":               "2:16: separate words with spaces, and write numbers without commas",
		"// the network":                     "2:1: if this is a comment, start it with #",
		"net { ping-int 5; } (seconds)":      "2:21: if this is a comment, start it with #",
		"\u00e9 net { }":                     "2:1: \u00e9 is not allowed here; put text with such characters in double quotes",
		"\xe9 net { }":                       "2:1: byte 0xE9 is not allowed here",
		"on x { address \"10.0.0.3:788\"; }": "write the address without quotes",
	} {
		_, found := parse(inResource(body))
		if all := found.Lines(); !found.Refused() || !strings.Contains(all, want) || strings.Contains(all, "\xc3'") {
			t.Errorf("%s: got %s want %s", body, all, want)
		}
	}
	if _, found := parse("r\x00e\x00s\x00"); len(found) != 1 || !strings.Contains(found.Lines(), "NUL bytes") || found.ExitCode() != config.ExitInvalid {
		t.Errorf("a document: %s", found.Lines())
	}
}
