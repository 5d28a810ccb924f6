package config_test

import (
	"reflect"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestAlerts(t *testing.T) {
	e, found := config.ParseExt("haext.cf", []byte("alert root@example.org # at night\nALERT /etc/ha.d/alert_snmp.sh 192.168.77.9\nalert '/usr/local/my bin/tell' timeout=5 \"two words\"\nalert o'neill+ha@[::1]\n"))
	want := []config.AlertLine{
		{Address: "root@example.org"},
		{Program: "/etc/ha.d/alert_snmp.sh", Args: []string{"192.168.77.9"}},
		{Program: "/usr/local/my bin/tell", Args: []string{"timeout=5", "two words"}},
	}
	got := append([]config.AlertLine(nil), e.Alerts...)
	for i := range got {
		got[i].Pos = config.Pos{}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if len(found) != 1 || found[0].Pos.Line != 4 {
		t.Errorf("%q", sentences(found))
	}
}

func TestAlertWithAnSMTPServer(t *testing.T) {
	for option, want := range map[string]string{
		"smtp=Mail.example.org": "", "SMTP=192.0.2.25:2525": "", "smtp=2001:db8::25": "", "smtp=[2001:db8::25]": "", "smtp=[2001:db8::25]:587": "",
		"smtp=": "not a valid mail server", "smtp=mail:": "not a valid mail server", "smtp=mail:0": "not a valid mail server",
		"smtp=mail:65536": "not a valid mail server", "smtp=smtp://mail": "not a valid mail server", "smtp=me@mail": "not a valid mail server",
		"smtp=192.0.2.256": "not a valid mail server", "smtp=mail:465": "STARTTLS", "smtp=a smtp=b": "twice",
		"smtp mail": "the only option", "relay=mail": "the only option",
	} {
		text := []byte("alert root@example.org " + option + "\n")
		e, found := config.ParseExt("haext.cf", text)
		if want == "" && (len(found) > 0 || len(e.Alerts) != 1) || want != "" && (len(found) != 1 || !strings.Contains(found[0].Sentence(), want)) {
			t.Errorf("%s: got %q, want %q", option, sentences(found), want)
		}
		sameExt(t, text)
	}
}

// Each mistake gets one sentence with what to write instead.
func TestAlertMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"alert":                             "haext.cf:1:6: alert: the mail address or program is missing; write alert root@example.org, or alert /PROGRAM",
		"alert root":                        `haext.cf:1:7: alert: "root" is neither a mail address nor a program; write root@localhost for a local user, or the absolute path of a program`,
		"alert alert_snmp.sh 10.0.0.1":      `haext.cf:1:7: alert: "alert_snmp.sh" is neither a mail address nor the absolute path of a program; write root@example.org, or /etc/ha.d/alert_snmp.sh`,
		"alert ./bin/tell":                  `haext.cf:1:7: alert: "./bin/tell" is neither a mail address nor the absolute path of a program; write root@example.org, or /etc/ha.d/tell`,
		"alert <root@example.org>":          "haext.cf:1:7: alert: <root@example.org> is not a valid mail address; write root@example.org, without the surrounding characters",
		"alert mailto:root@example.org":     `haext.cf:1:7: alert: "mailto:root@example.org" is not a valid mail address; write root@example.org`,
		"alert root@":                       `haext.cf:1:7: alert: "root@" is not a valid mail address; write NAME@HOST, as in root@example.org`,
		"alert -froot@example.org":          `haext.cf:1:7: alert: "-froot@example.org" is not a valid mail address; write NAME@HOST, as in root@example.org`,
		"alert a@example.org b@example.org": "haext.cf:1:21: alert: b@example.org is not expected after the address; write a separate alert line for each address",
		"alert a@example.org at night":      "haext.cf:1:21: alert: at is not expected after the address; start a comment with #",
		"alert /usr/bin/":                   "haext.cf:1:7: alert: /usr/bin/ is not the path of a program; write the absolute path of a program",
		"alert /bin/tell >> /tmp/log":       "haext.cf:1:17: alert: >> has no special meaning here, because no shell reads the line; write /bin/sh -c 'COMMAND'; in quotes, it is passed to the program literally",
	} {
		e, found := config.ParseExt("haext.cf", []byte(line+"\n"))
		if len(found) != 1 || found[0].Sentence() != want || !found.Refused() || len(e.Alerts) > 0 {
			t.Errorf("%s:\n got %q\nwant %q", line, sentences(found), want)
		}
	}
}

// FuzzAlert: a line is read or refused with a remedy, reads the same when it is printed, and what
// is read can be run: a path, or an address that is no option and has nothing that ends a line.
func FuzzAlert(f *testing.F) {
	for _, l := range []string{"root@example.org", "/etc/ha.d/alert_snmp.sh 192.168.77.9", "root", "<a@b>", "mailto:a@b", "-x@b", "/a '", "a@b, c@d", "\"/a b\" c=d $x", "@", "a@b #c", "mailto:mailto:",
		"a@b smtp=mail", "a@b smtp=[::1]:2525", "a@b smtp=fe80::1%eth0", "a@b smtp= smtp=:"} {
		f.Add(l)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if i := strings.IndexAny(line, "\r\n"); i >= 0 {
			line = line[:i]
		}
		text := "alert " + line
		e, found := config.ParseExt("haext.cf", []byte(text))
		sameExt(t, []byte(text))
		if len(e.Alerts) == 0 && !found.Refused() && strings.Trim(text, ascii) == "" {
			t.Errorf("%q is neither read nor refused", text)
		}
		for _, x := range found {
			if x.Level == config.Fail && x.Remedy == "" {
				t.Errorf("%q: no remedy: %s", text, x.Text)
			}
		}
		for _, l := range e.Alerts {
			if (l.Program == "") == (l.Address == "") || l.Program != "" && l.Program[0] != '/' || strings.HasPrefix(l.Address, "-") || strings.ContainsAny(l.Address, " \t\x00<>") {
				t.Errorf("%q is read as %+v", text, l)
			}
		}
	})
}
