package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// schemes are the beginnings of checks that are one word.
var schemes = []struct {
	begins string
	kind   monitor.Kind
}{{"http://", monitor.HTTP}, {"https://", monitor.HTTP}, {"tcp:", monitor.TCP}, {"pid:", monitor.PID}}

// isCheck reports whether a word begins a check.
func isCheck(word string) bool {
	_, _, ok := cutScheme(word)
	return ok || isProgram(word)
}

func isProgram(word string) bool {
	return strings.HasPrefix(word, "/") || strings.HasPrefix(word, `"/`) || strings.HasPrefix(word, "'/")
}

func cutScheme(word string) (kind monitor.Kind, rest string, ok bool) {
	for _, s := range schemes {
		if len(word) >= len(s.begins) && strings.EqualFold(word[:len(s.begins)], s.begins) {
			return s.kind, word[len(s.begins):], true
		}
	}
	return 0, "", false
}

// parseCheck reads a check that is one word.
func parseCheck(word string) (c monitor.Check, wrong, remedy string) {
	kind, rest, _ := cutScheme(word)
	c = monitor.Check{Kind: kind, Target: rest}
	no := func(text, remedy string) (monitor.Check, string, string) { return c, text, remedy }
	switch kind {
	case monitor.PID:
		if bare := strings.Trim(rest, wrapping+","); bare != rest && strings.HasPrefix(bare, "/") {
			return no(fmt.Sprintf("%s is not a valid path", rest), fmt.Sprintf("write pid:%s, without the surrounding characters", bare))
		}
		if len(rest) < 2 || rest[0] != '/' || strings.HasSuffix(rest, "/") {
			return no(fmt.Sprintf("%q does not name a file", word), "write pid: followed by the absolute path of the PID file, as in pid:/run/NAME.pid")
		}
	case monitor.HTTP:
		c.Target, wrong, remedy = parseURL(word, rest)
		return c, wrong, remedy
	case monitor.TCP:
		addr := strings.TrimLeft(rest, "/")
		host, port, ok := cutPort(addr)
		digits := scanDigits(port)
		switch {
		case portNumber(addr):
			return no(fmt.Sprintf("%q has no host", word), "write tcp:127.0.0.1:"+addr)
		case host == "" && portNumber(port):
			return no(fmt.Sprintf("%q has no host", word), "write tcp:127.0.0.1:"+port)
		case isHost("[" + addr + "]"):
			return no(fmt.Sprintf("%q has no port", word), fmt.Sprintf("write tcp:[%s]:80 with the port of the service", addr))
		case !ok || !isHost(host):
			return no(fmt.Sprintf("%q has no valid host", word), "write tcp:HOST:PORT, with an IPv6 address in brackets")
		case port == "":
			return no(fmt.Sprintf("%q has no port", word), fmt.Sprintf("write tcp:%s:80 with the port of the service", host))
		case !portNumber(port) && portNumber(port[:digits]):
			return no(fmt.Sprintf("%q is not a valid port", port), fmt.Sprintf("write tcp:%s:%s", host, port[:digits]))
		case !portNumber(port):
			return no(fmt.Sprintf("%q is not a valid port", port), "write a port number from 1 to 65535")
		case addr != rest:
			return no(fmt.Sprintf("%q is not a valid check", word), "write tcp:"+addr)
		}
	}
	return c, "", ""
}

// parseURL reads word, which has rest behind its scheme, and returns it as the probe can use it.
func parseURL(word, rest string) (target, wrong, remedy string) {
	end := strings.IndexAny(rest, "/?")
	if end < 0 {
		end = len(rest)
	}
	scheme, login := word[:len(word)-len(rest)], rest[:strings.LastIndexByte(rest[:end], '@')+1]
	host, port, ok := cutPort(rest[len(login):end])
	switch {
	case strings.Contains(rest[end:], "@") && port != "" && !portNumber(port): // what looks like a port is part of a password
		return word, "the URL has a / or ? before its @", "write %2F for a / and %3F for a ? in the password"
	case host == "":
		return word, fmt.Sprintf("%q has no host", word), fmt.Sprintf("write %s127.0.0.1%s", strings.ToLower(scheme), rest[end:])
	case !ok || !isHost(host):
		return word, fmt.Sprintf("%q has no valid host", word), "write http://HOST:PORT/PATH, with an IPv6 address in brackets"
	case port != "" && !portNumber(port):
		return word, fmt.Sprintf("%q is not a valid port", port), "write a number from 1 to 65535"
	case !escaped(rest):
		return word, fmt.Sprintf("%q has a %% that is not followed by two hexadecimal digits", word), "write %25 for a %"
	}
	target = scheme + escapeLogin(login) + rest[len(login):]
	if _, err := url.Parse(target); err != nil {
		return word, fmt.Sprintf("%q is not a valid URL: %v", word, errors.Unwrap(err)), "write http://HOST:PORT/PATH, with %XX for unusual characters"
	}
	return target, "", ""
}

// escapeLogin writes as %XX what RFC 3986 does not allow in USER:PASSWORD@. People write a password as it is.
func escapeLogin(login string) string {
	var b strings.Builder
	for i := range len(login) {
		c := login[i : i+1]
		if !strings.Contains("!$&'()*+,;=:%@", c) {
			c = url.PathEscape(c)
		}
		b.WriteString(c)
	}
	return b.String()
}

// cutPort takes HOST:PORT or HOST apart; the address of IPv6 has brackets, which stay.
func cutPort(s string) (host, port string, ok bool) {
	end := strings.LastIndexByte(s, ']') + 1
	host, port, _ = strings.Cut(s[end:], ":")
	return s[:end] + host, port, end == 0 || host == ""
}

// isHost reports whether s can be a host in a URL: a name, an address, or one of IPv6 in brackets.
func isHost(s string) bool {
	if in, ok := strings.CutPrefix(s, "["); ok {
		in, closed := strings.CutSuffix(in, "]")
		a, err := netip.ParseAddr(in)
		return closed && err == nil && a.Is6() && a.Zone() == ""
	}
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !isNameLetter(r) })
}

// portNumber reports whether s is a port.
func portNumber(s string) bool {
	n, whole := atoi(s)
	return whole && s[0] >= '0' && s[0] <= '9' && len(s) <= 5 && n > 0 && n < 1<<16
}

// escaped reports whether each % of a URL has two hexadecimal digits behind it.
func escaped(s string) bool {
	const hex = "0123456789abcdefABCDEF"
	for i := strings.IndexByte(s, '%'); i >= 0; i = strings.IndexByte(s, '%') {
		if len(s) < i+3 || strings.Trim(s[i+1:i+3], hex) != "" {
			return false
		}
		s = s[i+3:]
	}
	return true
}

// shellSigns are words that mean something to a shell.
var shellSigns = []string{"|", "||", "&", "&&", ";", ">", ">>", "<", "2>&1", ">/dev/null", "2>/dev/null", "&>/dev/null"}

// commandWords cuts a command into its words. Quotes hold words together as in a shell; nothing
// else of a shell is known, and what looks like it is refused. So are options of the line behind the
// program. at is the offset of the mistake.
func commandWords(s string, options []Directive) (args []string, at int, wrong, remedy string) {
	const quoted = "; in quotes, it is passed to the program literally"
	for i := 0; i < len(s); {
		if isBlank(s[i]) {
			i++
			continue
		}
		start := i
		var b strings.Builder
		for i < len(s) && !isBlank(s[i]) {
			switch c := s[i]; c {
			case '"', '\'':
				end := strings.IndexByte(s[i+1:], c)
				if end < 0 {
					return nil, i, fmt.Sprintf("the quote %c is not closed", c), "add the closing quote"
				}
				b.WriteString(s[i+1 : i+1+end])
				i += end + 2
			case '$', '`':
				return nil, i, fmt.Sprintf("a %c has no special meaning here, because no shell reads the line", c), "write the value itself" + quoted
			default:
				b.WriteByte(c)
				i++
			}
		}
		raw, arg := s[start:i], b.String()
		name, _, named := strings.Cut(raw, "=")
		switch {
		case strings.HasSuffix(raw, ";"):
			raw = ";" // The word before it may be a password.
			fallthrough
		case slices.Contains(shellSigns, raw):
			return nil, start, fmt.Sprintf("%s has no special meaning here, because no shell reads the line", raw), "write /bin/sh -c 'COMMAND'" + quoted
		case len(args) > 0 && named && find(options, strings.ToLower(name)) != nil && !isProgramArgument(raw):
			return nil, start, fmt.Sprintf("%s would be an argument of %s, which takes the rest of the line", raw, args[0]), "put it before the program" + quoted
		case len(args) == 0 && (len(arg) < 2 || arg[1] == '/' || strings.HasSuffix(arg, "/")):
			remedy = "write the absolute path of a program"
			if strings.HasPrefix(arg, "//") || strings.HasPrefix(arg, "/*") {
				remedy = "start a comment with #"
			}
			return nil, start, fmt.Sprintf("%s is not the path of a program", raw), remedy
		}
		args = append(args, arg)
	}
	return args, 0, "", ""
}

// isProgramArgument reports whether a word that looks like a monitor option is left to the program: codes=200,301 cannot be
// meant as the option, and kill= was a valid argument before it became an option.
func isProgramArgument(word string) bool {
	if strings.HasPrefix(strings.ToLower(word), "kill=") {
		return true
	}
	value, ok := strings.CutPrefix(strings.ToLower(word), "codes=")
	return ok && !slices.Contains([]string{"auto", "plain", "nagios"}, value)
}

// commandWord writes an argument so that commandWords reads it back.
func commandWord(arg string) string {
	name, _, named := strings.Cut(arg, "=")
	if arg != "" && !strings.ContainsAny(arg, " \t\"'$`#") && !strings.HasSuffix(arg, ";") && !slices.Contains(shellSigns, arg) &&
		(!named || find(MonitorOptions, strings.ToLower(name)) == nil) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'"'"'`) + "'"
}

// CheckText is a check as haext.cf has it; empty for the status of a script.
func CheckText(c monitor.Check) string {
	switch c.Kind {
	case monitor.TCP:
		if c.Expect != "" {
			return "tcp:" + c.Target + " " + expectOption + commandWord(c.Expect)
		}
		return "tcp:" + c.Target
	case monitor.PID:
		return "pid:" + c.Target
	case monitor.Program:
		words := []string{commandWord(c.Target)}
		for _, a := range c.Args {
			words = append(words, commandWord(a))
		}
		return strings.Join(words, " ")
	}
	return c.Target
}
