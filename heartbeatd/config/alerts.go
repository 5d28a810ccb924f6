package config

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// AlertLine is a line "alert" of haext.cf: who is told of changes in the cluster. Either a mail
// goes to Address, or Program runs.
type AlertLine struct {
	Pos     Pos // of the address or the program
	Address string
	SMTP    string // This server, as HOST:PORT, takes the mail instead of sendmail.
	Program string
	Args    []string // of Program; the first is the recipient for agents of Pacemaker
}

// SMTPPort is the port of a mail server if no other is named.
const SMTPPort = "25"

// UsesSendmail reports whether the line needs one of MailPrograms.
func (l *AlertLine) UsesSendmail() bool { return l.Address != "" && l.SMTP == "" }

// words are the arguments of the directive as a file has them.
func (l *AlertLine) words() []string {
	if l.SMTP != "" {
		return []string{l.Address, "smtp=" + l.SMTP}
	}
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
	l.Address = w.text
	for _, option := range words[1:] {
		server, isServer := strings.CutPrefix(strings.ToLower(option.text), "smtp=")
		wrong, remedy := fmt.Sprintf("%s is not expected after the address", option.text), "start a comment with #"
		switch none, _ := wrongAddress(strings.Trim(option.text, ",;")); {
		case isServer && l.SMTP != "":
			wrong, remedy = "smtp= is given twice", "write a separate alert line for each server"
		case isServer:
			l.SMTP, wrong, remedy = smtpServer(server)
		case none == "":
			remedy = "write a separate alert line for each address"
		case strings.Contains(option.text, "="), strings.HasPrefix(server, "smtp"):
			remedy = "the only option is smtp=HOST[:PORT], without spaces"
		}
		if wrong != "" {
			return fail(option, wrong, remedy)
		}
	}
	return l, nil
}

var smtpHostName = regexp.MustCompile(`^[a-z0-9]([a-z0-9_.-]*[a-z0-9.])?$`)

// smtpServer reads HOST[:PORT], and returns HOST:PORT.
func smtpServer(s string) (server, wrong, remedy string) {
	host, port := s, SMTPPort
	if before, after, found := strings.CutLast(s, ":"); found && (strings.HasSuffix(before, "]") || !strings.Contains(before, ":")) {
		host, port = before, after
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	ip, _ := netip.ParseAddr(host)
	isIP := ip.IsValid() && ip.Zone() == ""
	isName := smtpHostName.MatchString(host) && strings.Trim(host, "0123456789.") != ""
	switch number, err := strconv.ParseUint(port, 10, 16); {
	case !isIP && !isName, err != nil, number == 0:
		return "", fmt.Sprintf("%q is not a valid mail server", s), "write smtp=HOST or smtp=HOST:PORT, as in smtp=mail.example.org or smtp=[2001:db8::25]:2525"
	case number == 465:
		return "", "port 465 begins with TLS, and only STARTTLS is supported", "name a port that takes mail without a login, such as 25"
	case ip.Is6():
		host = "[" + host + "]"
	}
	return host + ":" + port, "", ""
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
