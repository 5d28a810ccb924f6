package daemon

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// meet is a script that begins to start or stop only when as many others are at it as there shall
// be, and notes how many there are.
const meet = `#!/bin/sh
cd DIR || exit 1
case $2 in
start | stop)
	: >"at-$1"
	n=0
	while set -- "$1" "$2" at-*; [ $# -lt 6 ] && [ ! -e "met-$2" ] && [ -e together ] && [ $n -lt 500 ]; do sleep 0.01; n=$((n + 1)); done
	: >"met-$2"
	sleep 0.02
	set -- "$1" "$2" at-*
	echo "$2 $(($# - 2)) $1" >>meetings
	[ "$2" = stop ] && rm -f "up-$1" || : >"up-$1"
	rm "at-$1"
	;;
status) [ -e "up-$1" ] && echo running || echo stopped ;;
esac
`

// Groups are started and stopped one after the other in the order of haresources, or with
// groups_at_once that many at a time, and not more.
func TestGroupsAtOnce(t *testing.T) {
	for atOnce, extra := range map[int]string{1: "", 4: "groups_at_once 4\n"} {
		t.Run(fmt.Sprint(atOnce), func(t *testing.T) {
			n := newTestNode(t, mediatest.NewHub(1), "node1")
			n.rewriteNow("ha.cf", func(s string) string { return strings.Replace(s, "node node1 node2", "node node1", 1) })
			n.write("resource.d/Meet", strings.ReplaceAll(meet, "DIR", n.dir), 0o755)
			lines, want := "", []string{}
			for i := range 9 {
				lines += fmt.Sprintf("node1 Meet::%d Rsc::r%d\n", i, i)
				want = append(want, fmt.Sprint("start 1 ", i))
			}
			n.write("haresources", lines, 0o644)
			if extra != "" {
				n.write("haext.cf", extra, 0o644)
				if err := os.WriteFile(n.dir+"/together", nil, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			n.boot(options{})
			n.until("all groups", func() bool {
				v, err := ctl.View(context.Background(), n.paths.control())
				return err == nil && v.Stable && len(v.Groups) == 9 && !slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.State != "running" })
			})
			n.d.signalled(syscall.SIGTERM)
			n.end()
			got := n.meetings()
			for _, op := range []string{"start", "stop"} {
				most := 0
				for _, m := range got {
					var at int
					if _, err := fmt.Sscanf(m, op+" %d", &at); err == nil {
						most = max(most, at)
					}
				}
				if most != atOnce {
					t.Errorf("at most %d %ss at a time, want %d: %q", most, op, atOnce, got)
				}
			}
			if atOnce == 1 && !slices.Equal(got[:9], want) {
				t.Errorf("order of the starts: %q", got)
			}
			if log := n.log(); strings.Count(log, "Acquiring resource group") != 9 || strings.Contains(log, "ERROR") {
				t.Errorf("log:\n%s", log)
			}
		})
	}
}

func (n *testNode) meetings() []string {
	b, err := os.ReadFile(n.dir + "/meetings")
	if err != nil {
		n.t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(b)), "\n")
}
