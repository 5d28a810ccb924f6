package install

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/internal/testkit"
	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/lab"
)

// site is what a configuration manager finds: two machines with nothing of ours on them, and
// one from which they are managed.
type site struct {
	lab     *lab.Lab
	a, b    machine
	control *lab.Node
	home    string // of whoever manages them
}

// needRecipes skips what takes minutes, unless it is asked for.
func needRecipes(t *testing.T) {
	t.Helper()
	if os.Getenv("INSTALL_RECIPES") == "" {
		t.Skip("INSTALL_RECIPES=1 runs the recipes of docs/examples on machines of their own")
	}
}

// newSite makes machines that have some packages of the distribution, and a service that is started at boot.
// mounts are directories of this machine that each of them sees at the same place.
func newSite(t *testing.T, packages []string, mounts ...string) site {
	t.Helper()
	t.Parallel()
	machines.RequireDebian(t)
	dir, err := scratch()
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(dir, "home")
	if err := os.Mkdir(home, 0o700); err != nil {
		t.Fatal(err)
	}
	specs := []lab.NodeSpec{{Name: "serv-a", Host: 11}, {Name: "serv-b", Host: 12}, {Name: "control", Host: 9}}
	var systems []*machines.System
	for i, name := range []string{"serv-a", "serv-b"} {
		s := machines.NewSystem(t, packages...)
		s.Write("/usr/sbin/init", "", 0o755) // no init: it is no machine for invoke-rc.d
		s.Write("/etc/default/heartbeat", "HA_EMERGENCY=log\n", 0o644)
		s.Write("/etc/init.d/meter", meter, 0o755)
		s.Run("update-rc.d", "meter", "defaults")
		s.Write("/etc/hostname", name+"\n", 0o644)
		systems = append(systems, s)
		specs[i].Binds = map[string]string{s.Path("/"): inside}
	}
	segments := []lab.Segment{
		{Prefix: netip.MustParsePrefix("192.0.2.0/24"), Hub: 254},
		{Prefix: netip.MustParsePrefix("198.51.100.0/24"), Hub: 254},
	}
	l, err := lab.New(lab.Options{Nodes: specs, Segments: segments, Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	s := site{l, machine{systems[0], t, l.Node("serv-a"), 0}, machine{systems[1], t, l.Node("serv-b"), 0}, l.Node("control"), home}
	for _, m := range s.both() {
		m.boot()
		for _, d := range mounts {
			if r := m.node.Run("sh", "-c", `mkdir -p "$2" && mount --rbind "$1" "$2"`, "sh", d, filepath.Join(inside, d)); r.Code != 0 {
				t.Fatal(r.Out)
			}
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, m := range s.both() {
				text, _ := os.ReadFile(m.node.LogPath("syslog"))
				t.Logf("%s:\n%s", m.node.Name(), text)
			}
		}
	})
	return s
}

func (s site) both() []machine { return []machine{s.a, s.b} }

// serving is who has the address of the service.
func (s site) serving() (names []string) {
	for _, m := range s.both() {
		if strings.Contains(m.try("ip", "-4", "addr", "show", "dev", "eth0").Out, "192.0.2.10/24") {
			names = append(names, m.node.Name())
		}
	}
	return names
}

// isCluster checks what both recipes promise.
func (s site) isCluster(t *testing.T) {
	t.Helper()
	for _, m := range s.both() {
		if err := testkit.Wait(time.Minute, m.node.Name()+" says that all is well", func() bool { return strings.HasPrefix(m.try("hb_mon", "-s").Out, "OK") }); err != nil {
			t.Fatalf("%v\n%s", err, m.try("hb_mon", "-1", "-v").Out)
		}
		if links, _ := filepath.Glob(m.Path("/etc/rc[2-5].d/S*meter")); len(links) > 0 {
			t.Errorf("%s starts the service at boot, whoever runs it: %q", m.node.Name(), links)
		}
		if links, _ := filepath.Glob(m.Path("/etc/rc[2-5].d/S*heartbeat")); len(links) != 4 {
			t.Errorf("%s does not start heartbeat at boot: %q", m.node.Name(), links)
		}
	}
	if keys := s.a.Read("/etc/ha.d/authkeys"); keys != s.b.Read("/etc/ha.d/authkeys") {
		t.Error("the secrets differ")
	}
	if who := s.serving(); len(who) != 1 {
		t.Errorf("the address is on %q", who)
	}
}
