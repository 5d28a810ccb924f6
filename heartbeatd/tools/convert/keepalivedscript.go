package convert

import (
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// command is what stands behind "script" or "notify". A user and a group may follow one in quotes.
func command(text string) string {
	if quoted, ok := strings.CutPrefix(text, `"`); ok {
		if n := closing(quoted); n >= 0 {
			text = strings.ReplaceAll(quoted[:n], `\"`, `"`)
		}
	}
	return strings.Trim(text, blanks)
}

// shellSigns need a shell, which keepalived calls where a script is no program with arguments.
const shellSigns = "|&;<>$`*?(){}~"

// question makes a check of the command of a vrrp_script. A program without its path is looked for by env.
func question(text string) (monitor.Check, bool) {
	text = command(text)
	words := cutWords(text)
	if len(words) == 0 {
		return monitor.Check{}, false
	}
	opened := text
	if len(words) == 3 && path.Base(words[0]) == "bash" && words[1] == "-c" {
		opened = words[2]
	}
	// This is how bash tells whether something listens.
	if place, ok := strings.CutPrefix(strings.TrimLeft(strings.TrimPrefix(opened, "<"), blanks), "/dev/tcp/"); ok {
		host, port, _ := strings.Cut(place, "/")
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		return monitor.Check{Kind: monitor.TCP, Target: host + ":" + port}, true
	}
	switch {
	case strings.ContainsAny(unquoted(text), shellSigns):
		words = []string{"/bin/sh", "-c", text}
	case path.IsAbs(words[0]):
	case strings.Contains(words[0], "/"):
		return monitor.Check{}, false
	default:
		words = append([]string{"/usr/bin/env"}, words...)
	}
	return monitor.Check{Kind: monitor.Program, Target: words[0], Args: words[1:]}, true
}

// watchesKeepalived reports whether a check names keepalived as a process or a service, not as part of a path.
func watchesKeepalived(c monitor.Check) bool {
	return slices.ContainsFunc(strings.Fields(strings.Join(c.Args, " ")), func(w string) bool { return w == "keepalived" || w == "keepalived.service" })
}

// unquoted is a command without what stands in quotes.
func unquoted(s string) string {
	var b strings.Builder
	quote := rune(0)
	for _, c := range s {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}
