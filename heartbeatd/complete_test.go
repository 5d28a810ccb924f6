package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/internal/complete/completetest"
)

const asHeartbeatd = "TEST_AS_HEARTBEATD"

// TestMain: the test program is heartbeatd, if it is asked to be.
func TestMain(m *testing.M) {
	if os.Getenv(asHeartbeatd) != "" {
		os.Exit(run("heartbeatd", os.Args[1:]))
	}
	os.Exit(m.Run())
}

// TestCompletion types into bash, zsh and fish. What stands in a file is never run.
func TestCompletion(t *testing.T) {
	conf := t.TempDir()
	for name, text := range map[string]string{
		"ha.cf":       "bcast eth0 # $(touch ran)\nserial /dev/ttyS0\nnode serv-a serv-b\nnode $(touch${IFS}ran)\n",
		"haresources": "serv-a IPaddr2::10.0.0.1/24 apache2\nserv-b mysql `touch${IFS}ran` $(touch${IFS}ran)\n",
	} {
		if err := os.WriteFile(filepath.Join(conf, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, shell := range completetest.Shells {
		t.Run(shell, func(t *testing.T) {
			s := completetest.Open(t, shell, "heartbeatd", completetest.Itself(t, asHeartbeatd, "HA_CONFDIR="+conf), onPath)
			for _, c := range [][2]string{
				{"hb rek", "rekey"},
				{"hb move my", "move mysql"},
				{"hb move mysql --for", "move mysql --force"},
				{"hb maint of", "maint off"},
				{"hb_standby fo", "foreign"},
				{"hb_mon --cou", "--counters"},
				{"hb_mon --colour=al", "--colour=always"},
				{"hb_mon -C ne", "-C never"},
				{"hb_sim serv-a d", "serv-a dies"},
				{"hb_sim serv-a dies serv-b", "serv-a dies serv-b"},
				{"hb_sim apache2 f", "apache2 fails"},
				{"hb_sim all links c", "all links cut"},
				{"hb_sim et", "eth0"},
				{"hb_check --peer=al", "--peer=all"},
				{"ha_propagate serv-b", "serv-b"},
				{"hb_drill IP", "IPaddr2::10.0.0.1/24"},
				{"hb_drill IPaddr2::1", "IPaddr2::10.0.0.1/24"},
				{"hb_cleanup my", "mysql"},
				{"hb_cleanup \\`", "`touch${IFS}ran`"},
				{"hb_cleanup \\$", "$(touch${IFS}ran)"},
				{"hb_keygen -o no", "-o notes"},
				{"hb_keygen --output=no", "--output=notes"},
				{"hb_check -C bi", "-C bin"},
				{"hb_sim --config=bi", "--config=bin"},
				{"hb_timeline no", "notes"},
				{"heartbeatd hb_maint of", "hb_maint off"},
			} {
				if got := strings.TrimSuffix(s.Type(c[0]), "/"); got != c[1] {
					t.Errorf("%q: %q, want %q", c[0], got, c[1])
				}
			}
		})
	}
}

// TestAllCommandsAreCompleted: those that people type, and no others.
func TestAllCommandsAreCompleted(t *testing.T) {
	p := completion()
	for _, name := range onPath {
		if p.Commands[name] == nil {
			t.Errorf("%s: nothing says how its command line goes on: tools.Lines", name)
		}
		if name != "heartbeatd" && commands[name] == nil {
			t.Errorf("%s is installed and no command", name)
		}
	}
	if len(p.Commands) != len(onPath) {
		t.Errorf("%d commands are installed for people, %d are completed", len(onPath), len(p.Commands))
	}
}
