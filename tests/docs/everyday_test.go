package docs

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/manual"
	"example.org/classicha.git/tests/lab/pair"
)

// webServer stands for Apache: a script in resource.d that leaves its process number where Debian's does.
const webServer = `#!/bin/sh
pid=/run/apache2/apache2.pid
runs() { [ -f $pid ] && kill -0 "$(cat $pid)" 2>/dev/null; }
case $1 in
start)
	runs && exit 0
	mkdir -p /run/apache2
	%s >/dev/null 2>&1 </dev/null &
	echo $! >$pid
	;;
stop)
	runs && kill "$(cat $pid)"
	rm -f $pid
	;;
status) if runs; then echo running; else echo stopped; fi ;;
esac
`

// connectWithSSH starts sshd on serv-b, and gives serv-a a /run/bin/ssh that can log in there.
func connectWithSSH(t *testing.T, a, b *lab.Node) {
	t.Helper()
	run(t, a, manual.Block{Lines: []string{
		"mkdir /run/bin; ssh-keygen -q -t ed25519 -N '' -f /run/key",
		`printf '#!/bin/sh\nexec /usr/bin/ssh -i /run/key -o HostName=192.0.2.12 -o UserKnownHostsFile=/run/known -o StrictHostKeyChecking=accept-new "$@"\n' >/run/bin/ssh`,
		"chmod 755 /run/bin/ssh",
	}})
	run(t, b, manual.Block{Lines: []string{
		"mkdir -p -m 755 /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /run/key",
		"echo '" + a.Run("cat", "/run/key.pub").Out + "' >/run/authorized",
		`/usr/sbin/sshd -f /dev/null -h /run/key -o AuthorizedKeysFile=/run/authorized -o StrictModes=no -o "SetEnv=PATH=$PATH"`,
	}})
}

// TestEverydayGuide follows testdata/classic/operate.md on a cluster as first-cluster.md beside it makes it.
func TestEverydayGuide(t *testing.T) {
	t.Parallel()
	if why := pair.Missing(); why != "" {
		t.Skip(why)
	}
	image, err := pair.Image("ours")
	if err != nil {
		t.Fatal(err)
	}
	l, err := lab.New(lab.Options{
		Nodes: []lab.NodeSpec{{Name: "serv-a", Host: 11, Image: image}, {Name: "serv-b", Host: 12, Image: image}}, Segments: guideNetworks, Logf: t.Logf,
		Files: map[string]string{
			"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 2\ninitdead 4\nbcast eth0 eth1\nauto_failback off\nnode serv-a serv-b\n",
			"haresources": "serv-a 192.0.2.10/24/eth0\n",
			"haext.cf":    "monitor all\n",
			"authkeys":    "auth 1\n1 sha1 the-old-secret\n",

			"resource.d/apache2": fmt.Sprintf(webServer, lab.ServerCommand("80")),
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	nodes := map[string]*lab.Node{"serv-a": l.Nodes[0], "serv-b": l.Nodes[1]}
	for _, n := range l.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	connectWithSSH(t, l.Nodes[0], l.Nodes[1])
	well := manual.Block{Watch: true, Lines: []string{"hb_mon -1"}, Shown: []string{"OK: "}}
	answers := manual.Block{Watch: true, Lines: []string{"curl -sf http://127.0.0.1/ && echo it answers"}, Shown: []string{"it answers"}}
	renaming := false
	for _, b := range blocks(t, classicScenarios+"operate.md") {
		switch b.After {
		case "":
		case "the service answers":
			run(t, nodes[b.Nodes[0]], answers)
		default:
			t.Fatalf("line %d: what is to be done for %q?", b.Line, b.After)
		}
		// The stand-in for Apache has no init script in /etc/init.d.
		b.Lines = []string{"PATH=/run/bin:$PATH", strings.ReplaceAll(b.Text(), "/etc/init.d/apache2", "/etc/ha.d/resource.d/apache2")}
		for _, name := range b.Nodes {
			n := nodes[name]
			if n == nil {
				t.Fatalf("line %d: there is no machine %q", b.Line, name)
			}
			run(t, n, b)
		}
		// Nothing of this interrupts the cluster, until a machine is stopped for its new name.
		if renaming = renaming || strings.Contains(b.Text(), "heartbeat stop"); !renaming {
			run(t, nodes["serv-a"], well)
		}
	}
	run(t, nodes["serv-a"], well)
	for _, address := range []string{"192.0.2.10/", "192.0.2.20/"} {
		if out := nodes["serv-a"].Run("ip", "-4", "addr", "show", "dev", "eth0").Out; !strings.Contains(out, address) {
			t.Errorf("serv-a has no %s in the end:\n%s", address, out)
		}
	}
	if out := nodes["serv-a"].Run("hb_mon", "-1").Out; !strings.Contains(out, "serv-c") || strings.Contains(out, "serv-b") {
		t.Errorf("the picture of serv-a has the old name, or lacks the new one:\n%s", out)
	}
}
