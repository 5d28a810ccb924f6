package redact

import "strings"

// span is the place of a secret in a text.
type span struct{ from, to int }

// scanner finds the secrets of a text by their context, in time linear in its length.
type scanner struct {
	s string
	// prose is set for sentences, where punctuation after a value belongs to the sentence.
	prose bool
}

// Text replaces the secrets that can be recognised by their context.
func Text(s string) string { return replace(s, scanner{s, true}.spans(), Mark) }

// Word is Text for one word of a configuration file, in which punctuation at the end is part of the secret.
func Word(s string) string { return replace(s, scanner{s, false}.spans(), Mark) }

// Find returns the secrets in a word or line of a configuration file.
func Find(s string) (secrets []string) {
	for _, at := range (scanner{s, false}).spans() {
		secrets = append(secrets, s[at.from:at.to])
	}
	return secrets
}

func replace(s string, spans []span, mark string) string {
	if len(spans) == 0 {
		return s
	}
	var b strings.Builder
	done := 0
	for _, at := range spans {
		b.WriteString(s[done:at.from] + mark)
		done = at.to
	}
	return b.String() + s[done:]
}

func (c scanner) spans() (spans []span) {
	s := c.s
	if !strings.ContainsAny(s, "=:-") {
		return nil
	}
	for i := 0; i < len(s); {
		var at span
		next := i + 1
		switch {
		case isNameByte(s[i]):
			for next < len(s) && isNameByte(s[next]) {
				next++
			}
			at = c.parameter(i, next)
		case strings.HasPrefix(s[i:], "//"):
			at = c.userinfo(i + 2)
		}
		if at.to > at.from && !strings.HasPrefix(s[at.from:], Mark) {
			spans, next = append(spans, at), at.to
		}
		i = next
	}
	return spans
}

// parameter finds the secret that follows the name s[from:to].
func (c scanner) parameter(from, to int) span {
	name, rest := c.s[from:to], c.s[to:]
	n := separator(name, rest, from > 0 && c.s[from-1] == '/')
	if n == 0 {
		return span{}
	}
	k := kindOf(name)
	if k == public {
		return span{}
	}
	start := to + n
	for _, scheme := range []string{"Bearer ", "Basic ", "Token "} {
		if strings.EqualFold(name, "authorization") && strings.HasPrefix(c.s[start:], scheme) {
			return c.value(start+len(scheme), len(c.s))
		}
	}
	if k == login {
		return c.loginPassword(start)
	}
	if at := c.value(start, min(len(c.s), start+lookAhead)); !k.hides(c.s[at.from:at.to]) {
		return span{}
	}
	if strings.HasPrefix(c.s[start:], Mark) {
		return span{}
	}
	return c.value(start, len(c.s))
}

// lookAhead bounds the search for a secret that may not be there.
const lookAhead = 512

// separator returns the length of what stands between a name and its value, or 0 if no value follows.
func separator(name, rest string, inPath bool) int {
	has := func(prefix string) bool { return strings.HasPrefix(rest, prefix) }
	option := len(name) > 1 && name[0] == '-'
	switch {
	case has("="):
		return 1
	case (inPath || strings.HasSuffix(name, ".key")) && has(`": `) && len(rest) > 3 && rest[3] >= 'A' && rest[3] <= 'Z': // a file and its error
		return 0
	case has(" = "), has(`": `):
		return 3
	case has(`":"`):
		return 2
	case option && has("::") && !has("::-"): // the next argument in haresources
		return 2
	case option && has(" ") && !has(" -"):
		return 1
	case inPath || !has(":") || has("::"):
		return 0
	}
	// A colon also ends a clause, so only names that are unlikely to do that count, and not before a sentence.
	lower := strings.ToLower(name)
	word, _, more := strings.Cut(strings.TrimPrefix(rest[1:min(len(rest), lookAhead)], " "), " ")
	if sentence := has(": ") && more && !IsDistinctive(word); strings.HasSuffix(lower, "password") && !sentence || lower == "authorization" || strings.HasPrefix(lower, "x-") {
		return len(rest) - len(strings.TrimPrefix(rest[1:], " "))
	}
	return 0
}

// value returns the value that begins at from, without its quotes. It looks no further than limit.
func (c scanner) value(from, limit int) span {
	s := c.s[:limit]
	for _, quote := range []string{`"`, `'`, `\"`} {
		if !strings.HasPrefix(s[from:], quote) {
			continue
		}
		from += len(quote)
		to := from
		for to < len(s) && s[to] != '\n' && !strings.HasPrefix(s[to:], quote) {
			if s[to] == '\\' && quote == `"` && to+1 < len(s) {
				to++
			}
			to++
		}
		return span{from, to}
	}
	to := from
	for to < len(s) && !endsValue(s[to:]) {
		to++
	}
	if c.prose {
		if trimmed := strings.TrimRight(s[from:to], `.,:;)]"'`); trimmed != "" {
			to = from + len(trimmed)
		}
	}
	return span{from, to}
}

// endsValue reports whether an unquoted value ends before s. A comma may be part of a password, so it only ends the value
// if another NAME=VALUE follows.
func endsValue(s string) bool {
	switch s[0] {
	case ' ', '\t', '\n', '\r':
		return true
	case ':':
		return strings.HasPrefix(s, "::")
	case ',', ';', '&':
		n := 1
		for n < len(s) && isNameByte(s[n]) {
			n++
		}
		return n > 1 && n < len(s) && s[n] == '='
	}
	return false
}

// loginPassword finds the password in USER:PASSWORD (curl) or USER%PASSWORD (Samba).
func (c scanner) loginPassword(from int) span {
	s := c.s[:min(len(c.s), from+lookAhead)]
	for i := from; i < len(s) && !endsValue(s[i:]); i++ {
		if s[i] == ':' || s[i] == '%' {
			if strings.HasPrefix(s[i+1:], Mark) {
				break
			}
			return c.value(i+1, len(c.s))
		}
	}
	return span{}
}

// minToken is the length from which a URL's user name without a password is taken for an access token.
const minToken = 20

// userinfo finds the password of //USER:PASSWORD@HOST. People write passwords unescaped, so it may contain @ and /.
func (c scanner) userinfo(from int) span {
	s := c.s[from:min(len(c.s), from+lookAhead)]
	if end := strings.IndexAny(s, " \t\r\n"); end >= 0 {
		s = s[:end]
	}
	at := strings.IndexByte(s, '@')
	if at < 0 {
		return span{}
	}
	// The last @ before the next argument ends the password.
	host, _, _ := strings.Cut(s[at:], "::")
	at += strings.LastIndexByte(host, '@')
	user, password, found := strings.Cut(s[:at], ":")
	port, _, hasPath := strings.Cut(password, "/")
	switch {
	case strings.ContainsAny(user, "/[?"), strings.HasPrefix(password, ":"):
		return span{}
	case !found && len(user) >= minToken:
		return span{from, from + at}
	case !found, hasPath && strings.Trim(port, "0123456789:") == "":
		return span{}
	}
	return span{from + len(user) + 1, from + at}
}

func isNameByte(c byte) bool { return isAlnum(c) || c == '_' || c == '-' || c == '.' }

func isAlnum(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}
