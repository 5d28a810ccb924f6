package install

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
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

// unfencedMirror is a drbd.conf without fencing and without a fence-peer handler.
const unfencedMirror = `global { usage-count no; }
resource r0 {
    net { protocol C; }
    device /dev/drbd0;
    disk /dev/sdb;
    meta-disk internal;
    on serv-a { address 192.0.2.11:7788; }
    on serv-b { address 192.0.2.12:7788; }
}
`

// checkInstalledFiles checks that a recipe protects the passwords in its settings, and checks the node's own drbd.conf.
// apply runs the recipe on m, which needs addFenceAgent. The settings have fence devices, so heartbeat is not started.
func checkInstalledFiles(t *testing.T, m machine, apply func(settings []string, drbd string) (out string, ok bool)) {
	t.Helper()
	const password = "password-of-the-settings"
	run := func(suffix, drbd string, more ...string) (string, bool) {
		t.Helper()
		out, ok := apply(append([]string{
			"stonith_host serv-a fence_note ip=b password=" + password + suffix,
			"stonith_host serv-b fence_note ip=a password=" + password + suffix,
			"alert /bin/true https://user:" + password + suffix + "@alerts.example.org/",
		}, more...), drbd)
		log, _ := os.ReadFile(m.node.LogPath("syslog"))
		if strings.Contains(out+string(log), password) {
			t.Errorf("a password was printed or logged:\n%s\n%s", out, log)
		}
		return out, ok
	}

	for i, step := range []struct{ name, suffix string }{{"the first run", "-1"}, {"wide modes", "-1"}, {"wide modes and a new password", "-2"}} {
		if i > 0 {
			m.must("chmod", "644", "/etc/ha.d/ha.cf", "/etc/ha.d/haext.cf")
		}
		if out, ok := run(step.suffix, ""); !ok {
			t.Fatalf("%s: the run has failed:\n%s", step.name, out)
		}
		if got, want := m.must("sh", "-c", "cd /etc/ha.d && stat -c %a ha.cf haext.cf authkeys haresources"), "600\n600\n600\n644"; got != want {
			t.Errorf("%s: ha.cf, haext.cf, authkeys and haresources have the modes %q, want %q", step.name, got, want)
		}
	}
	// Ansible's backups are beside the files, and Chef's are in /var/chef or /var/cinc.
	backups := strings.Fields(m.try("sh", "-c", `grep -rls "$1" /etc/ha.d /var/*/backup`, "sh", password+"-1").Out)
	if len(backups) == 0 {
		t.Error("there is no backup with the old password")
	}
	for _, name := range backups {
		if mode := m.must("stat", "-c", "%a", name); mode != "600" {
			t.Errorf("%s contains the old password and has mode %s", name, mode)
		}
	}

	if out, ok := run("-2", "", "dedtime 6"); ok || !strings.Contains(out, "unknown directive") {
		t.Errorf("a mistake beside a password: the run has succeeded: %v\n%s", ok, out)
	}

	const drbd = "/dev/sdb:/srv/data"
	m.must("mkdir", "-p", "/srv/data")
	m.Write("/tmp/drbd.conf", unfencedMirror, 0o644) // It is beside the temporary directory, and must be ignored.
	if out, ok := run("-2", drbd); ok || !strings.Contains(out, "there is no drbd.conf") {
		t.Errorf("without drbd.conf: the run has succeeded: %v\n%s", ok, out)
	}
	m.Write("/etc/drbd.conf", unfencedMirror, 0o644)
	if out, _ := run("-2", drbd); !strings.Contains(out, "r0 in /etc/drbd.conf has no fence-peer handler") {
		t.Errorf("the mirror without fencing is not reported:\n%s", out)
	}
	if m.Read("/etc/drbd.conf") != unfencedMirror {
		t.Error("the node's drbd.conf was changed")
	}
	m.must("rm", "/etc/drbd.conf", "/tmp/drbd.conf")
}

// addFenceAgent installs an agent that reports a running node, and notes each other call in /fenced.
func addFenceAgent(m machine) {
	m.Write("/usr/sbin/fence_note", "#!/bin/sh\n! timeout 1 cat | grep -E '^action=(off|reboot)' || touch /fenced\n", 0o755)
}
