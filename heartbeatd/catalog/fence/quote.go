package fence

import "strings"

// Word is a word of a device's parameters.
type Word struct {
	Text   string // as it was written
	Offset int    // in bytes
	Quoted bool   // it has the form NAME="VALUE" or NAME='VALUE'
}

// Words splits a line at spaces, except in a quoted value. A value is quoted if it starts with a quote, and the next
// quote of that kind ends the word. All other quotes are ordinary characters, and there are no escapes.
func Words(line string) (words []Word) {
	for at := 0; at < len(line); {
		if strings.IndexByte(blanks, line[at]) >= 0 {
			at++
			continue
		}
		rest := line[at:]
		n := strings.IndexAny(rest, blanks)
		if n < 0 {
			n = len(rest)
		}
		end := quotedEnd(rest, n)
		quoted := end > 0 && (end == len(rest) || strings.IndexByte(blanks, rest[end]) >= 0)
		if quoted {
			n = end
		}
		words = append(words, Word{Text: rest[:n], Offset: at, Quoted: quoted})
		at += n
	}
	return words
}

// quotedEnd returns the offset after the closing quote if s starts with NAME="VALUE", and otherwise 0. The first space
// of s is at offset space.
func quotedEnd(s string, space int) int {
	k, v, ok := strings.Cut(s[:space], "=")
	if !ok || !name(k) || v == "" || v[0] != '"' && v[0] != '\'' {
		return 0
	}
	start := len(k) + 2
	n := strings.IndexByte(s[start:], v[0])
	if n < 0 {
		return 0
	}
	return start + n + 1
}

// CommentStart returns the offset of the # that starts the comment of a stonith_host line, or len(line) if there is no
// comment. A # in a quoted value does not start one.
func CommentStart(line string) int {
	for _, w := range Words(line) {
		if w.Quoted {
			continue
		}
		rest := line[w.Offset:]
		if end := quotedEnd(rest, len(w.Text)); end > 0 && strings.HasPrefix(rest[end:], "#") {
			return w.Offset + end
		}
		if i := strings.IndexByte(w.Text, '#'); i >= 0 {
			return w.Offset + i
		}
	}
	return len(line)
}

// Param returns the parameter of a NAME=VALUE word for a device of type typ.
//
// Heartbeat passes quotes on to the device, so a password that has quotes at both ends must keep them. They are removed
// only where that cannot change a working line: if the value could not be written without them, if the agent would
// remove them itself, or if the value names nodes, plugs or actions of an agent.
func (w Word) Param(typ string) (p Param, ok bool) {
	k, v, ok := strings.Cut(w.Text, "=")
	if !ok || !name(k) {
		return p, false
	}
	if w.Quoted && (needsQuotes(v) || Agent(typ) && (v[0] == '"' || interpreted(k))) {
		v = v[1 : len(v)-1]
	}
	return Param{k, v}, true
}

// KeepsQuotes reports whether the word looks quoted, but its quotes are part of the value.
func (w Word) KeepsQuotes(typ string) bool {
	p, ok := w.Param(typ)
	return ok && w.Quoted && len(p.Name)+1+len(p.Value) == len(w.Text)
}

func needsQuotes(value string) bool { return strings.ContainsAny(value, blanks+"#") }

// interpreted reports whether heartbeatd itself reads this parameter of an agent.
func interpreted(name string) bool {
	return strings.HasPrefix(name, "pcmk_") || contains([]string{"plug", "port", "hostlist", "hostname", "nodename", "action", "port_as_ip"}, name)
}

// Word formats the parameter for a stonith_host line. It fails for a value that needs quotes and contains both kinds.
func (p Param) Word() (word string, ok bool) {
	if !needsQuotes(p.Value) && strings.IndexAny(p.Value, `"'`) != 0 {
		return p.Name + "=" + p.Value, true
	}
	for _, quote := range []string{`"`, `'`} {
		if !strings.Contains(p.Value, quote) && (quote == `"` || needsQuotes(p.Value)) {
			return p.Name + "=" + quote + p.Value + quote, true
		}
	}
	return "", false
}

// Line formats the parameter for an agent's standard input. The agents remove spaces at the end of the line and one
// pair of double quotes around the value, so a value that would lose characters gets another pair.
func (p Param) Line() string {
	v := p.Value
	if strings.TrimRight(v, blanks) != v || needsQuotes(v) && strings.HasPrefix(v, `"`) && strings.HasSuffix(v, `"`) {
		v = `"` + v + `"`
	}
	return p.Name + "=" + v + "\n"
}
