package setup

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

func withPostfix(t *testing.T, personal ...services.Personal) *Answers {
	t.Helper()
	a := &Answers{Peers: CurrentPeers, ConfDir: "/etc/ha.d", Layout: func(string) services.Layout {
		return services.Layout{Data: []string{"/var/spool/postfix", "/var/mail"}, Config: []string{"/etc/aliases", "/etc/postfix"}, Personal: personal,
			Monitor: "interval=1m tcp:127.0.0.1:25 expect=220", Greeting: "port 25 must greet with 220"}
	}}
	for _, err := range []error{a.AddNode("a=192.0.2.11"), a.AddNode("b=192.0.2.12"), a.SetAddress("192.0.2.10/24"), a.AddService("postfix"), a.SetDisk("/dev/sdb:/var/spool/postfix")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return a
}

func TestWhatWasFoundIsWrittenAndCanBeCorrected(t *testing.T) {
	for name, c := range map[string]struct {
		correct     func(*Answers) error
		has, hasNot string
	}{
		"as found": {func(*Answers) error { return nil }, "same for=postfix /etc/aliases /etc/postfix ", "per_node"},
		"greeting": {func(*Answers) error { return nil }, "monitor postfix interval=1m tcp:127.0.0.1:25 expect=220\n", "per_node"},
		"same":     {func(a *Answers) error { return a.AddSame("/opt/filter/,/etc/postfix/main.cf") }, "/etc/aliases /etc/postfix /opt/filter ", "main.cf"},
		"per node": {func(a *Answers) error { return a.AddPerNode("/etc/aliases") }, "per_node /etc/aliases ", "postfix /etc/aliases"},
		"check":    {func(a *Answers) error { return a.SetCheck("/usr/bin/check") }, "monitor postfix /usr/bin/check\n", "expect"},
		"no check": {func(a *Answers) error { return a.SetCheck(NoCheck) }, "monitor all", "monitor postfix"},
		"0.6.0":    {func(a *Answers) error { a.Peers = OlderPeers; return nil }, "same /etc/aliases /etc/postfix ", "expect"},
	} {
		a := withPostfix(t)
		if err := c.correct(a); err != nil || !strings.Contains(a.haext(), c.has) || strings.Contains(a.haext(), c.hasNot) {
			t.Errorf("%s: %v; want %q and not %q in\n%s", name, err, c.has, c.hasNot, a.haext())
		}
	}
	plan := strings.Join(withPostfix(t).Found(func(name string) string { return map[string]string{"/etc/postfix": "5 files differ"}[name] }), "\n")
	const want = `Found for postfix:
  data    /var/spool/postfix /var/mail (NOT mirrored)
  files   /etc/aliases
          /etc/postfix   5 files differ
  check   port 25 must greet with 220`
	if plan != want {
		t.Errorf("the plan shows\n%s\nwant\n%s", plan, want)
	}
}

func TestAFileThatNamesTheNodeNeedsTheOperatorsWord(t *testing.T) {
	const file = "/etc/postfix/main.cf"
	if err := withPostfix(t, services.Personal{File: file, Word: "a"}).Check(); err == nil || !strings.Contains(err.Error(), "--per-node="+file) {
		t.Errorf("got %v", err)
	}
	for _, decide := range []func(*Answers, string) error{(*Answers).AddSame, (*Answers).AddPerNode} {
		a := withPostfix(t, services.Personal{File: file, Word: "a"}, services.Personal{File: "/etc/aliases", Word: "192.0.2.10"})
		if err := decide(a, file); err != nil || a.Check() != nil {
			t.Errorf("got %v and %v, although the operator has decided, and the other file has the virtual IP", err, a.Check())
		}
	}
}

func TestNoOptionTakesTheIdentityOfANode(t *testing.T) {
	for name, refused := range map[string]bool{
		"/etc/ssh": true, "/etc/systemd/network/": true, "/etc/netplan/50.yaml": true, "/etc/hostname": true, "/etc/passwd": true,
		"/etc/ssh/sftp_host_key": false, "/etc/systemd/system/app.service": false, "/etc/letsencrypt": false,
	} {
		for option, err := range map[string]error{"--same": withPostfix(t).AddSame(name), "--disk": withPostfix(t).SetDisk("/dev/sdb:" + name)} {
			if (err != nil) != refused {
				t.Errorf("%s with %s: got %v", option, name, err)
			}
		}
	}
}
