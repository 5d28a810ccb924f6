package config

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/filetext"
	"example.org/classicha.git/internal/redact"
)

// MissingAuthkeys is the finding for an authkeys that cannot be read.
func MissingAuthkeys(name string, err error) Findings {
	remedy := "copy the file from the peer, or create it with hb_keygen -o"
	if errors.Is(err, fs.ErrPermission) {
		remedy = "run this as root"
	}
	return Findings{{
		Level: Fail, Refuse: true, Stage: StageAuth, Pos: Pos{File: plainName(name)},
		Text:     fmt.Sprintf("cannot be read: %v", err),
		Remedy:   remedy,
		Original: []string{"ERROR: Cannot open keyfile [" + origName(name) + "].  Stop."},
	}}
}

// authParser is the state while authkeys is read.
type authParser struct {
	file, orig string
	found      Findings
	keys       message.Keys
	lineOf     map[int]int // key number -> line
	auth       int         // number of the latest auth line, -1 none
	authPos    Pos
	current    bool // the key of the auth line was read after it

	statements []*filetext.Statement
}

func newAuthParser(name string) *authParser {
	return &authParser{
		file: plainName(name), orig: origName(name), auth: -1, lineOf: map[int]int{},
		keys: message.Keys{ByNum: map[int]message.Key{}},
	}
}

// ParseAuthkeys reads authkeys (heartbeat-config 4). mode is that of the file:
// a key that others can read refuses the start. The keys are nil if refused.
func ParseAuthkeys(name string, data []byte, mode fs.FileMode) (*message.Keys, Findings) {
	p := newAuthParser(name)
	if mode.Perm()&0o044 != 0 {
		p.fail(Pos{File: p.file}, fmt.Sprintf("the file has mode %03o, so other users can read the secret", mode.Perm()), "chmod 600 "+p.file,
			"ERROR: Bad permissions on keyfile ["+p.orig+"], 600 recommended.")
		return nil, p.found
	}
	var lines []sourceLine
	if lines, p.found = readLines(p.file, data, filetext.Keys, StageAuth, 0); p.found.Refused() {
		return nil, p.found
	}
	for _, l := range lines {
		p.readLine(l)
	}
	switch {
	case p.auth < 0:
		p.fail(Pos{File: p.file}, "there is no auth line to select the signing key", "add \"auth 1\" as the first line",
			"ERROR: Missing auth directive in keyfile ["+p.orig+"]")
	case !p.current:
		text, remedy := fmt.Sprintf("auth %d names a key that does not exist", p.auth), fmt.Sprintf("add a line \"%d sha1 SECRET\" below it", p.auth)
		if at, ok := p.lineOf[p.auth]; ok {
			text = fmt.Sprintf("auth %d must come before the key that it names (line %d)", p.auth, at)
			remedy = "move the auth line to the top"
		}
		p.fail(p.authPos, text, remedy, fmt.Sprintf("ERROR: Auth Key [%d] not found in keyfile [%s]", p.auth, p.orig))
	case p.auth != p.keys.Current:
		p.add(Finding{Level: Warn, Pos: p.authPos, Text: fmt.Sprintf("auth %d is ignored because no key %d follows it; messages are signed with key %d", p.auth, p.auth, p.keys.Current),
			Remedy: "keep only one auth line, at the top of the file"})
	}
	if key, ok := p.keys.ByNum[p.keys.Current]; ok && p.current && key.Method == message.CRC {
		p.add(Finding{Level: Warn, Pos: Pos{File: p.file, Line: p.lineOf[p.keys.Current]},
			Text:   "crc does not authenticate messages, it only detects damaged packets: any host on the network can join the cluster",
			Remedy: "use sha1 with a secret, unless the links are private"})
	}
	if p.found.Refused() {
		return nil, p.found
	}
	return &p.keys, p.found
}

func (p *authParser) add(f Finding) {
	f.Stage = StageAuth
	p.found = append(p.found, f)
}

func (p *authParser) fail(pos Pos, text, remedy string, original ...string) {
	p.add(Finding{Level: Fail, Refuse: true, Pos: pos, Text: text, Remedy: remedy, Original: original})
}

// space is what C's scanf takes for white space.
const space = " \t\r\v\f"

func (p *authParser) readLine(l sourceLine) {
	args := words(l.text, space, 1)
	for i := range args {
		args[i].col = l.column(args[i].col)
	}
	if len(args) == 0 || args[0].text[0] == '#' {
		return
	}
	pos := Pos{File: p.file, Line: l.Num, Col: args[0].col}
	shown := redactAuthLine(l.text)
	quoted := shown + l.End // as the original quotes it, but without the key
	if l.CR {
		quoted = shown + "\r" + l.End
	}
	if args[0].text[0] == 'a' {
		// The blank between the two may be missing: the original's scanf does not need it.
		word, ok := strings.CutPrefix(args[0].text, "auth")
		if ok && word == "" && len(args) > 1 {
			word = args[1].text
		}
		n, isNum := scanInt(word)
		if !ok || !isNum {
			p.fail(pos, fmt.Sprintf("%q is not a valid auth line", strings.TrimSpace(shown)), "write auth 1",
				"ERROR: Invalid auth line ["+quoted+"] in "+p.orig)
			return
		}
		p.auth, p.authPos = n, pos
		p.statements = append(p.statements, onLine(l.Line, "auth", strconv.Itoa(n)))
		if args = args[1:]; word != "" && len(args) > 0 && args[0].text == word {
			args = args[1:]
		}
		if len(args) > 0 && args[0].text[0] != '#' {
			p.add(Finding{Level: Warn, Pos: Pos{p.file, pos.Line, args[0].col}, Text: fmt.Sprintf("the text after auth %d is ignored", n),
				Remedy: "put each key on its own line, and start a comment with #"})
		}
		return
	}
	// scanf reads the number as far as it goes: "1sha1 x" is number 1.
	digits := scanDigits(args[0].text)
	if rest := args[0].text[digits:]; digits > 0 && rest != "" {
		args = append([]token{{args[0].text[:digits], args[0].col}, {rest, args[0].col + digits}}, args[1:]...)
	}
	if digits == 0 || len(args) < 2 {
		remedy := "write a number, a method (sha1, md5, crc) and a secret, as in \"1 sha1 SECRET\""
		if strings.EqualFold(args[0].text, "auth") {
			remedy = "write auth in lower case"
		}
		p.fail(pos, "this line is neither a key nor an auth line", remedy, "ERROR: Auth line ["+quoted+"] is invalid.")
		return
	}
	p.keyLine(l, args, pos)
}

// keyLine reads NUMBER METHOD [KEY].
func (p *authParser) keyLine(l sourceLine, args []token, pos Pos) {
	num, ok := scanInt(args[0].text)
	if !ok || num < 0 || num > message.MaxKeyNum {
		shown := redactAuthLine(args[0].text)
		if joined := args[1].col == args[0].col+len(args[0].text); joined && redactAuthLine(args[1].text) != args[1].text {
			shown = redact.Mark // the first digits of a key
		}
		p.fail(pos, fmt.Sprintf("key number %s is not in the range 0 to %d", shown, message.MaxKeyNum), "renumber the key, here and in the auth line",
			"ERROR: Invalid authnum ["+shown+"] in "+p.orig)
		return
	}
	word := args[1]
	method, err := message.ParseMethod(word.text)
	if err != nil {
		remedy, shown := "use sha1, md5 or crc", redactAuthLine(word.text)
		if near := Nearest(word.text, []string{"sha1", "md5", "crc"}); near != "" {
			remedy, shown = "write "+near, word.text
		}
		p.fail(Pos{p.file, pos.Line, word.col}, fmt.Sprintf("%q is not an authentication method (unused keys must be valid too)", shown), remedy,
			"ERROR: Invalid authtype ["+shown+"]")
		return
	}
	var secret []byte
	switch {
	case method == message.CRC && len(args) > 2:
		p.fail(Pos{p.file, pos.Line, args[2].col}, "method crc takes no secret", "remove the word after crc, or use sha1",
			"info: Auth method [crc] doesn't use a key")
		return
	case method != message.CRC && len(args) < 3:
		p.fail(pos, fmt.Sprintf("method %s needs a secret", word.text), fmt.Sprintf("write %d %s SECRET", num, word.text),
			"ERROR: Auth method ["+word.text+"] requires a key")
		return
	case method != message.CRC:
		secret = []byte(args[2].text)
		if inQuotes(args[2].text) {
			p.add(Finding{Level: Warn, Pos: Pos{p.file, pos.Line, args[2].col}, Text: "the quotes are part of the key, as in Heartbeat 3.0.6",
				Remedy: "remove the quotes on all nodes at the same time"})
		}
		if len(args) > 3 {
			p.add(Finding{Level: Warn, Pos: Pos{p.file, pos.Line, args[3].col}, Text: "a secret is one word; the text after it was ignored",
				Remedy: "use a secret without spaces, the same on all nodes"})
		}
	}
	if at, again := p.lineOf[num]; again {
		p.add(Finding{Level: Warn, Pos: pos, Text: fmt.Sprintf("key %d is already defined in line %d; the later line is used", num, at), Remedy: "remove one of them"})
	}
	p.lineOf[num] = pos.Line
	st := onLine(l.Line, strconv.Itoa(num), word.text)
	if secret != nil {
		st.Words, st.End.Offset = append(st.Words, string(secret)), len(l.text) // A # is part of a secret.
	}
	p.statements = append(p.statements, st)
	p.keys.ByNum[num] = message.Key{Method: method, Secret: secret}
	if num == p.auth {
		p.current, p.keys.Current = true, num
	}
}

// inQuotes reports whether a word stands in quotes.
func inQuotes(s string) bool {
	return len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}

// scanDigits is the length of the integer at the beginning of s, sign included.
func scanDigits(s string) int {
	i := 0
	if s != "" && (s[0] == '-' || s[0] == '+') {
		i = 1
	}
	start := i
	for i < len(s) && s[i] >= '0' && s[i] <= '9' {
		i++
	}
	if i == start {
		return 0
	}
	return i
}

// scanInt reads the integer at the beginning of s.
func scanInt(s string) (int, bool) {
	n, _ := atoi(s)
	return n, scanDigits(s) > 0
}
