package config

import (
	"fmt"
	"strings"
)

// AlertLine is a line "alert" of haext.cf: who is told of changes in the cluster. Either a mail
// goes to Address, or Program runs.
type AlertLine struct {
	Pos     Pos // of the address or the program
	Address string
	Program string
	Args    []string // of Program; the first is the recipient for agents of Pacemaker
}

// words are the arguments of the directive as a file has them.
func (l *AlertLine) words() []string {
	if l.Address != "" {
		return []string{l.Address}
	}
	out := []string{commandWord(l.Program)}
	for _, a := range l.Args {
		out = append(out, commandWord(a))
	}
	return out
}

// parseAlert reads what stands behind "alert"; it returns nil for a line with a mistake.
func parseAlert(_, rest token, at func(token) Pos) (*AlertLine, Findings) {
	fail := func(t token, text, remedy string) (*AlertLine, Findings) {
		return nil, Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: at(t), Text: "alert: " + text, Remedy: remedy}}
	}
	words := words(rest.text, " \t", rest.col)
	if len(words) == 0 {
		return fail(rest, "the mail address or program is missing", "write alert root@example.org, or alert /PROGRAM")
	}
	w := words[0]
	l := &AlertLine{Pos: at(w)}
	if isProgram(w.text) {
		args, col, wrong, remedy := commandWords(rest.text[w.col-rest.col:], nil)
		if wrong != "" {
			return fail(token{col: w.col + col}, wrong, remedy)
		}
		l.Program = args[0]
		if len(args) > 1 {
			l.Args = args[1:]
		}
		return l, nil
	}
	if wrong, remedy := wrongAddress(w.text); wrong != "" {
		return fail(w, wrong, remedy)
	}
	if len(words) > 1 {
		remedy := "start a comment with #"
		if none, _ := wrongAddress(strings.Trim(words[1].text, ",;")); none == "" {
			remedy = "write a separate alert line for each address"
		}
		return fail(words[1], fmt.Sprintf("%s is not expected after the address", words[1].text), remedy)
	}
	l.Address = w.text
	return l, nil
}

// addressSigns may stand in the name of a mailbox, beside letters and digits.
const addressSigns = ".!$%&'*+-/=?^_{|}~"

// wrongAddress says what is wrong with a mail address, and what to write.
func wrongAddress(s string) (wrong, remedy string) {
	if bare := strings.Trim(s, `<>"',;`); bare != s {
		if none, _ := wrongAddress(bare); none == "" {
			return fmt.Sprintf("%s is not a valid mail address", s), fmt.Sprintf("write %s, without the surrounding characters", bare)
		}
	}
	if rest, ok := strings.CutPrefix(strings.ToLower(s), "mailto:"); ok {
		return fmt.Sprintf("%q is not a valid mail address", s), "write " + rest
	}
	i := strings.LastIndexByte(s, '@')
	switch {
	case i < 0 && strings.ContainsAny(s, "/.:"):
		return fmt.Sprintf("%q is neither a mail address nor the absolute path of a program", s), "write root@example.org, or /etc/ha.d/" + s[strings.LastIndexByte(s, '/')+1:]
	case i < 0:
		return fmt.Sprintf("%q is neither a mail address nor a program", s), fmt.Sprintf("write %s@localhost for a local user, or the absolute path of a program", strings.TrimLeft(s, "-"))
	}
	user, host := s[:i], s[i+1:]
	letters := func(s, more string) bool {
		return !strings.ContainsFunc(s, func(r rune) bool {
			known := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r < 0x80 && strings.ContainsRune(more, r)
			return !known
		})
	}
	if user == "" || user[0] == '-' || !letters(user, addressSigns) || strings.Trim(host, ".-") != host || host == "" || !letters(host, ".-") {
		return fmt.Sprintf("%q is not a valid mail address", s), "write NAME@HOST, as in root@example.org"
	}
	return "", ""
}
