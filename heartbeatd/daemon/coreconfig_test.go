package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/internal/emergency"
)

// TestMonitorsOfTheCore: a monitor has the same number in the core and in the configuration,
// which has its check, and both number groups and resources alike.
func TestMonitorsOfTheCore(t *testing.T) {
	file := func(name, text string) config.File { return config.File{Name: name, Data: []byte(text), Mode: 0o600} }
	c, found := config.Load(config.Files{
		HA:          file("ha.cf", "logfacility local0\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n"),
		Authkeys:    file("authkeys", "auth 1\n1 sha1 x\n"),
		Haresources: file("haresources", "serv-a 10.0.0.3 mysql\nserv-b apache2\n"),
		Ext:         file("haext.cf", "monitor apache2 tcp:127.0.0.1:80 fall=2\nmonitor all restarts=5\nmonitor apache2 pid:/run/a.pid\n"),
	}, config.Env{Hostname: "serv-a"})
	if found.Refused() {
		t.Fatalf("%+v", found)
	}
	cc := coreConfig(c, options{}, 1)
	if len(c.Monitors) != 4 || len(cc.Monitors) != 4 {
		t.Fatalf("%d monitors in the files, %d in the core, want 4", len(c.Monitors), len(cc.Monitors))
	}
	for i, m := range cc.Monitors {
		of := c.Monitors[i]
		if m.Rule != of.Rule || cc.Groups[m.Group].Resources[m.Resource] != c.Resources.Groups[of.Group].Resources[of.Resource].Raw {
			t.Errorf("monitor %d is %+v in the core, %+v in the configuration", i, m, of)
		}
	}
}

// TestFailedStay: what an emergency does is said by HA_EMERGENCY, and else by haext.cf.
func TestFailedStay(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	for _, c := range []struct {
		env, file string
		stay      bool
	}{{"exit", "reboot", true}, {"log", "exit", false}, {"", "exit", true}, {"", "reboot", false}} {
		t.Setenv(emergency.Variable, c.env)
		n.write("haext.cf", "emergency "+c.file+"\n", 0o644)
		d := n.prepare(options{})
		if d.failedStay() != c.stay {
			t.Errorf("HA_EMERGENCY=%q, emergency %s: failed services stay: %v, want %v", c.env, c.file, !c.stay, c.stay)
		}
		d.log.Close()
	}
}
