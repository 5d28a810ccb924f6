package systemd

import (
	"fmt"
	"strings"
)

// suffixes are the kinds of unit that can be resources. A scope or a slice cannot be
// started by its name.
var suffixes = []string{".service", ".socket", ".timer", ".path", ".mount", ".automount", ".swap", ".target"}

// maxName is the longest name of a unit (systemd.unit(5)).
const maxName = 255

// UnitName is the unit that a resource SCRIPT::ARG... means, empty if none can: SCRIPT
// with or without its kind, "postgresql@15-main", or SCRIPT@ARG of a template.
func UnitName(script string, args []string) string {
	name, kind := script, ".service"
	for _, s := range suffixes {
		if base, ok := strings.CutSuffix(script, s); ok {
			name, kind = base, s
		}
	}
	if len(args) == 1 && name != "" && (!strings.Contains(name, "@") || strings.HasSuffix(name, "@")) {
		name = strings.TrimSuffix(name, "@") + "@" + escape(args[0])
		args = nil
	}
	if len(args) > 0 || name == "" || name[0] == '@' || name[0] == '.' || strings.HasSuffix(name, "@") || escape(name) != name || len(name+kind) > maxName {
		return ""
	}
	return name + kind
}

// Template is the template unit of an instance, empty for any other unit.
func Template(unit string) string {
	prefix, rest, ok := strings.Cut(unit, "@")
	dot := strings.LastIndexByte(rest, '.')
	if !ok || dot <= 0 {
		return ""
	}
	return prefix + "@" + rest[dot:]
}

// escape makes a text fit for a name as systemd-escape does, but leaves what a name
// may have, as in "15-main". So no argument is ever a pattern for systemctl.
func escape(text string) string {
	var b strings.Builder
	for i := range len(text) {
		c := text[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', strings.IndexByte(`:-_.@\`, c) >= 0:
			b.WriteByte(c)
		case c == '/':
			b.WriteByte('-')
		default:
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	return b.String()
}
