package scripts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/probe"
)

// helperFaults are the bodies of broken programs. The shell exits with 127 for a missing one.
var helperFaults = map[string]string{"failing": "echo broken >&2; exit 1", "missing": "exit 127", "killed": "kill -KILL $$"}

// brokenPath returns a PATH setting with which those programs run body.
func brokenPath(t *testing.T, programs, body string) []string {
	t.Helper()
	dir := t.TempDir()
	for name := range strings.FieldsSeq(programs) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+body+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return []string{"PATH=" + dir + ":/run/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
}

// With a broken helper program, a running resource is never reported as stopped, a stop succeeds only if it has worked, and
// a stop of a stopped resource succeeds.
func TestBrokenHelpers(t *testing.T) {
	conf, _ := apacheConf(t, "")
	command(t, "sed", "-i", "s/^PidFile/pidfile/", conf) // Only the server understands this spelling.
	dev, dir := disk(t, "x"), t.TempDir()
	command(t, "ln", "-s", dev, dir+"/disk")
	command(t, "sh", "-ec", "ip addr add 10.88.0.70/24 dev eth0; ip route add default via 10.88.0.254")
	defer command(t, "sh", "-c", "ip route del default; ip addr del 10.88.0.70/24 dev eth0")
	fakeLVM(t)
	tool(t, "mail", "")
	tool(t, "iptables", `case $2 in -I) : >/run/rule;; -D) rm /run/rule;; -C) [ -e /run/rule ] || { echo "iptables: Bad rule" >&2; exit 1; };; esac`)
	for _, c := range []struct{ word, helpers string }{
		{"IPaddr::10.88.0.71/24/eth0", "ip"},
		{"IPaddr2::10.88.0.71", "ip"},
		{"IPv6addr::FD88::071/64/eth0", "ip"},
		{"IPsrcaddr::10.88.0.70", "ip head"},
		{"portblock::tcp::2049::block", "iptables tr"},
		{"Filesystem::" + dir + "/disk::" + dir + "/m::ext4", "grep stat readlink umount"},
		{"LVM::vg0", "lvs vgs vgchange dmsetup sleep"},
		{"apache::" + conf, "apache2 sed readlink tr"},
		{"Delay::0", "tr rm"},
		{"MailTo::root", "tr rm mail"},
		{"SendArp::10.88.0.70/eth0", "tr rm"},
		{"WakeOnLan::02:00:00:00:00:01", "tr rm"},
	} {
		res := resource.ParseWord(c.word)
		t.Run(res.Script, func(t *testing.T) {
			call := func(env []string, op string) result {
				return runEnv(t, append(env, "HA_FS_ROUNDS=0"), res.Script, append(res.Args, op)...)
			}
			for fault, body := range helperFaults {
				env := brokenPath(t, c.helpers, body)
				call(nil, "start").ok(t)
				if r := call(env, "status"); r.exit != 0 && !isUnknown(r) {
					t.Errorf("%s helpers: the status is %q with exit code %d", fault, r.out, r.exit)
				}
				if call(env, "stop").exit == 0 && call(nil, "status").exit == 0 {
					t.Errorf("%s helpers: the stop has succeeded, but the resource runs", fault)
				}
				call(nil, "stop").ok(t)
				if res.Script != "IPsrcaddr" { // Only ip can show whether a route uses an address that the node has.
					call(env, "stop").ok(t)
				}
			}
			call(nil, "start").ok(t)
			if r := askMonitor(t, brokenPath(t, c.helpers, "exec /bin/sleep 60"), res); r.Answer == monitor.Bad || r.Answer == monitor.Late || c.helpers == "ip" && r.Answer == monitor.Good {
				t.Errorf("hanging helpers: the monitor reports %v, %s", r.Answer, r.Reason)
			}
			call(nil, "stop").ok(t)
		})
	}
}

func isUnknown(r result) bool {
	return r.exit == 4 && strings.HasPrefix(r.out, "cannot determine status, may be running (")
}

func askMonitor(t *testing.T, env []string, res resource.Resource) probe.Result {
	t.Helper()
	dir, _, _ := strings.Cut(strings.TrimPrefix(env[0], "PATH="), ":")
	env = append(env, "HA_BIN="+dir) // The daemon searches this directory before /usr/sbin.
	runner, err := resource.New(resource.Options{HaDir: "/etc/ha.d", Env: env})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = runner.Close() }()
	return probe.New(runner, nil).Ask(t.Context(), probe.Question{Resource: res, Turn: probe.NewTurn(), Timeout: time.Second, Interval: time.Second})
}

// These resources have been started, and then the program that knows their state breaks.
func TestBrokenAgents(t *testing.T) {
	ownPrograms(t, "heartbeatd")
	tool(t, "docker", fakeDocker)
	coverProgram(t, "podman", "/dev/null")
	resetCompose(t)
	run(t, "Compose", project, "start").ok(t)
	const guest = "/run/resource-agents/VirtualMachine-web.xml"
	put(t, guest, "")
	defer func() { _ = os.Remove(guest) }()
	agents := t.TempDir()
	command(t, "install", "-D", "/bin/true", agents+"/resource.d/heartbeat/Gone")
	runEnv(t, []string{"OCF_ROOT=" + agents}, "OCF", "Gone", "x", "start").ok(t)
	for _, c := range []struct {
		word string
		env  []string
	}{
		{"Compose::" + project, brokenPath(t, "docker", "exec sleep 60")},
		{"Compose::" + project, []string{"HA_BIN=/missing"}},
		{"VirtualMachine::/srv/web", brokenPath(t, "virsh", "exec sleep 60")},
		{"VirtualMachine::/srv/web", brokenPath(t, "virsh", helperFaults["failing"])},
		{"VirtualMachine::/srv/web", brokenPath(t, "virsh", helperFaults["missing"])},
		{"OCF::Gone::x", nil},
	} {
		res, env := resource.ParseWord(c.word), append(c.env, "OCF_RESKEY_CRM_meta_timeout=300")
		if r := runEnv(t, env, res.Script, append(res.Args, "status")...); !isUnknown(r) {
			t.Errorf("%s: %q with exit code %d, want an unknown status", r.called, r.out, r.exit)
		}
		runEnv(t, env, res.Script, append(res.Args, "stop")...).fails(t, "")
	}
	runEnv(t, []string{"OCF_ROOT=" + agents}, "OCF", "Gone", "x", "stop").ok(t)
	run(t, "OCF", "Gone", "x", "stop").ok(t)
}

func TestServiceCheckWithBrokenSystemctl(t *testing.T) {
	ownPrograms(t, "hb_service")
	command(t, "mkdir", "-p", "/run/systemd/system")
	defer func() { _ = os.Remove("/run/systemd/system") }()
	for fault, body := range helperFaults {
		t.Run(fault, func(t *testing.T) {
			tool(t, "systemctl", body)
			if out, _ := execOut("/run/bin/hb_service", "check", "nginx"); !strings.Contains(out, "cannot be checked") {
				t.Errorf("got %q, want an unknown health", out)
			}
		})
	}
}
