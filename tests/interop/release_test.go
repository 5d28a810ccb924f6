package interop

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// release is the image of the last release. tests/upgrade.sh installs it.
func release(t *testing.T) *lab.Image {
	t.Helper()
	root := os.Getenv("HB_RELEASE")
	if root == "" {
		t.Skip("HB_RELEASE names no earlier release")
	}
	if why := pair.Missing(); why != "" {
		t.Skip(why)
	}
	return &lab.Image{Name: "release", Root: root}
}

// TestRelease: a node of an earlier release and one of today are one cluster, whichever starts
// first, and neither finds fault with the other. What the earlier one left on its disk is read.
func TestRelease(t *testing.T) {
	t.Parallel()
	old := release(t)
	for _, first := range []int{0, 1} {
		for is := range 2 {
			t.Run(fmt.Sprintf("node%d is %s, node%d starts first", is+1, old.Name, first+1), func(t *testing.T) {
				t.Parallel()
				p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}})
				n := p.Nodes[is]
				p.Cut(n)
				n.SetImage(old)
				p.Start(p.Nodes[first], p.Nodes[1-first])
				p.Expect(pair.Home, bootLimit)
				for _, n := range p.Nodes {
					var out string
					err := testkit.Wait(bootLimit, "the files are compared", func() bool { // The groups can start before that.
						out = n.Run("hb_mon", "-1").Out
						return !strings.HasPrefix(out, "BUSY:")
					})
					if err != nil || !strings.Contains(out, "OK:") {
						t.Errorf("hb_mon of %s (%s):\n%s", n.Name(), n.Image().Name, out)
					}
				}
				move := func(f func(string) error, class string, want pair.Place) {
					t.Helper()
					settle(p)
					p.Must(f(class))
					p.Expect(want, moveLimit)
				}
				move(p.A.Standby, "all", pair.AllB)
				move(p.A.Takeover, "local", pair.Home)
				move(p.A.Takeover, "foreign", pair.AllA)
				move(p.A.Standby, "foreign", pair.Home)
				faultless(t, p.Nodes, time.Time{})
				away := []pair.Place{pair.AllB, pair.AllA}
				for i, n := range p.Nodes {
					settle(p)
					p.Stop(n)
					p.Expect(away[i], takeoverLimit)
					p.Start(n)
					p.Expect(pair.Home, returnLimit)
				}
				for i, n := range p.Nodes {
					settle(p)
					p.Cut(n)
					p.Expect(away[i], takeoverLimit)
					p.Start(n)
					p.Expect(pair.Home, returnLimit)
				}
				settle(p)
				p.Stop(n)
				p.Cut(n)
				img, err := pair.Image("ours")
				p.Must(err)
				n.SetImage(img)
				since := time.Now()
				p.Start(n)
				p.Expect(pair.Home, returnLimit)
				settle(p)
				faultless(t, []*lab.Node{n}, since)
			})
		}
	}
}

// TestReleaseAmongThree: the same with three nodes, of which one or two run the last release.
func TestReleaseAmongThree(t *testing.T) {
	t.Parallel()
	old := release(t)
	now, err := pair.Image("ours")
	if err != nil {
		t.Fatal(err)
	}
	for _, images := range [][]*lab.Image{{old, now, now}, {now, old, now}, {old, old, now}} {
		names := ""
		for _, img := range images {
			names += img.Name + " "
		}
		t.Run(names, func(t *testing.T) {
			t.Parallel()
			opt := lab.Options{Logf: t.Logf, Lines: [][2]string{}, Files: map[string]string{
				"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 1\ninitdead 4\nbcast eth0\nauto_failback on\nnode node1 node2 node3\n",
				"haresources": "node1 LabRsc::a\nnode2 LabRsc::b\nnode3 LabRsc::c\n",
				"authkeys":    "auth 1\n1 sha1 three\n",
			}}
			for i, img := range images {
				opt.Nodes = append(opt.Nodes, lab.NodeSpec{Name: fmt.Sprint("node", i+1), Host: i + 1, Image: img})
			}
			l, err := lab.New(opt)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			places := func(limit time.Duration, what string, want ...string) {
				t.Helper()
				is, since := "", time.Now()
				if err := testkit.Wait(limit, what, func() bool {
					now := ""
					for _, r := range []string{"a", "b", "c"} {
						for _, n := range l.Nodes {
							if n.Runs(r) {
								now += r + n.Name()[4:]
							}
						}
					}
					if now != is {
						is, since = now, time.Now()
					}
					return slices.Contains(want, is) && time.Since(since) > 1500*time.Millisecond
				}); err != nil {
					t.Errorf("%v: %s, want one of %v", err, is, want)
					for _, n := range l.Nodes {
						for _, line := range n.Log() {
							t.Logf("%s %s (%s) %s", line.Time.Format("05.000"), n.Name(), line.By.Name, line.Text)
						}
					}
					t.FailNow()
				}
				t.Logf("%s: %s", what, is)
			}
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			for _, n := range l.Nodes {
				must(n.Start())
			}
			places(bootLimit, "at home", "a1b2c3")
			must(l.Nodes[0].Standby("all"))
			places(moveLimit, "node1 gave its group up", "a2b2c3", "a3b2c3")
			must(l.Nodes[0].Takeover("local"))
			places(moveLimit, "node1 took it back", "a1b2c3")
			faultless(t, l.Nodes, time.Time{})
			for i, away := range [][]string{{"a2b2c3", "a3b2c3"}, {"a1b1c3", "a1b3c3"}, {"a1b2c1", "a1b2c2"}} {
				n := l.Nodes[i]
				must(n.Stop(returnLimit))
				places(takeoverLimit, n.Name()+" was stopped", away...)
				must(n.Start())
				places(returnLimit, n.Name()+" is back", "a1b2c3")
				if _, err := n.PowerCut(); err != nil {
					t.Fatal(err)
				}
				places(takeoverLimit, n.Name()+" has no power", away...)
				must(n.Boot())
				must(n.Start())
				places(returnLimit, n.Name()+" is back", "a1b2c3")
			}
		})
	}
}

// ownAffairs are warnings of a node's own machine and configuration.
var ownAffairs = []string{"No STONITH device", "Shared disks", "Cannot lock", "Cannot protect", "Core dumps", "core_pattern",
	"core_uses_pid", "Initial dead time", "Logging daemon", "No Previous generation", "real-time", "an earlier heartbeat",
	"Heartbeat 3.0.6 supports only two"}

// faultless fails the test if a node has found fault with another since then.
func faultless(t *testing.T, nodes []*lab.Node, since time.Time) {
	t.Helper()
	in := func(text string) func(string) bool { return func(s string) bool { return strings.Contains(text, s) } }
	for _, n := range nodes {
		for _, l := range n.Log() {
			if l.Time.After(since) && slices.ContainsFunc([]string{"WARN:", "ERROR:", "CRIT:"}, in(l.Text)) && !slices.ContainsFunc(ownAffairs, in(l.Text)) {
				t.Errorf("%s (%s): %s", n.Name(), l.By.Name, l.Text)
			}
		}
	}
}

// TestReleaseReplaced: the program is replaced below a running daemon, which goes on with what runs
// here: told to with "heartbeat -r", or started again after it was killed.
func TestReleaseReplaced(t *testing.T) {
	t.Parallel()
	old := release(t)
	for how, script := range map[string]string{
		"reload": "echo \"# changed\" >>/etc/ha.d/ha.cf; /usr/libexec/heartbeat/heartbeat -r",
		"killed": "kill -9 $(cat /var/run/heartbeat.pid); sleep 0.3; /usr/libexec/heartbeat/heartbeat",
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			dir, remove, err := lab.Scratch("hb-release-")
			if err != nil {
				t.Fatal(err)
			}
			defer remove()
			if out, err := exec.Command("cp", "-a", old.Root, dir+"/root").CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Deadtime: "3"})
			p.Cut(p.A)
			p.A.SetImage(&lab.Image{Name: "release", Root: dir + "/root"})
			p.Start(p.A, p.B)
			p.Expect(pair.Home, bootLimit)
			settle(p)
			program := "/usr/libexec/heartbeat/heartbeatd"
			if out, err := exec.Command("sh", "-c", `cp "$1" "$2.new" && mv -f "$2.new" "$2"`, "sh", p.B.Image().Root+program, dir+"/root"+program).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			since := time.Now()
			if r := p.A.Run("sh", "-c", script); r.Code != 0 {
				t.Fatalf("%s: %d %s", script, r.Code, r.Out)
			}
			if _, err := p.A.WaitLog(since, "behaves as Heartbeat 3.0.6", returnLimit); err != nil {
				t.Fatal(err)
			}
			p.Expect(pair.Home, returnLimit)
			settle(p)
			p.Stays(pair.Home, 3*time.Second)
			faultless(t, p.Nodes, since)
		})
	}
}
