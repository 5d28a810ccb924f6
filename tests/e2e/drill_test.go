package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// pageServer is a service that is asked for a page; on a node with /run/broken it starts, and says nothing.
const pageServer = `#!/bin/sh
pid=/run/page.pid
runs() { [ -f $pid ] && kill -0 "$(cat $pid)" 2>/dev/null; }
case $1 in
start)
	runs && exit 0
	if [ -e /run/broken ]; then sleep 1000 >/dev/null 2>&1 </dev/null & else %s >/dev/null 2>&1 </dev/null & fi
	echo $! >$pid
	;;
stop) runs && kill "$(cat $pid)"; rm -f $pid ;;
status) if runs; then echo running; else echo stopped; fi ;;
esac
`

// TestDrill moves a web server to the other node and back, measures both, and sends it home if it does not answer there.
func TestDrill(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it has no control socket")
	p := pair.New(t, pair.Config{
		Roles: [2]string{"ours", "ours"}, Failback: "off", Resources: "node1 IPaddr2::192.168.77.100/24/eth0 page\n",
		Files: map[string]string{"resource.d/page": fmt.Sprintf(pageServer, lab.ServerCommand("80"))},
	})
	p.Start(p.A, p.B)
	drill := func(n *lab.Node, want int, says string, args ...string) {
		t.Helper()
		r := n.RunFor(3*time.Minute, append([]string{"hb_drill", "--url=http://192.168.77.100/"}, args...)...)
		p.Step("%s: hb_drill %s: %d\n%s", n.Name(), strings.Join(args, " "), r.Code, r.Out)
		if r.Code != want || !regexp.MustCompile(says).MatchString(r.Out) {
			t.Errorf("hb_drill %q: exit code %d, want %d and %s\n%s", args, r.Code, want, says, r.Out)
		}
	}
	p.Must(testkit.Wait(bootLimit, "the page is served", func() bool { return p.B.Run("hb_drill", "--url=http://192.168.77.100/").Code == 0 }))
	drill(p.A, 1, `^FAIL  IPaddr2::192.168.77.100/24/eth0 already runs on this node; run hb drill on the standby`)
	drill(p.B, 0, `^node1 -> node2: IPaddr2::192.168.77.100/24/eth0 page\nThe checks found nothing that would prevent a switchover. Run hb drill -y to perform it.\n$`)
	drill(p.B, 0, `\noutage: (less than )?[0-9.]+ s \([0-9a-z]+ of [0-9]+ requests failed\); outage when switching back: (less than )?[0-9.]+ s \([0-9a-z]+ of [0-9]+ requests failed\)\n$`, "-y", "--back")
	must(t, p.B, "touch /run/broken")
	drill(p.B, 3, `hb drill: the service still does not answer 2s after the switchover: .*\nhb drill: the group was switched back\n$`, "-y", "--wait=2s")
	p.Must(testkit.Wait(bootLimit, "the page is served at home", func() bool { return p.B.Run("hb_drill", "--url=http://192.168.77.100/").Code == 0 }))
}
