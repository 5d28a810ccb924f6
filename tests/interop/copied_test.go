package interop

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// original is the /etc/ha.d of the package heartbeat, as somebody copies it.
func original(t *testing.T) map[string]string {
	t.Helper()
	out := map[string]string{}
	const dir = "/etc/ha.d"
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		out[strings.TrimPrefix(path, dir+"/")] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestCopiedDirectory: the machine that replaced a real one got all of its /etc/ha.d, with
// the scripts that took over in the original (rc.d/status calls mach_down). The daemon takes
// over once; the owner returns in the middle of it, and has its address alone afterwards.
// In the second run the original's commands stand in /usr/share/heartbeat too.
func TestCopiedDirectory(t *testing.T) {
	t.Parallel()
	for name, commands := range map[string]bool{"scripts": false, "scripts and commands": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pair.ForRoles(t, pair.Roles([2]string{"real", "ours"}), func(t *testing.T, r [2]string) {
				cfg := pair.Config{Roles: r, Deadtime: "1500ms", Files: original(t),
					Resources: "node1 IPaddr::192.168.77.100/24/eth0 LabRsc::a\n"}
				if commands {
					dir := t.TempDir()
					if out, err := exec.Command("cp", "-a", "/usr/share/heartbeat/.", dir).CombinedOutput(); err != nil {
						t.Fatalf("%v: %s", err, out)
					}
					cfg.Binds = map[string]string{dir: "/usr/share/heartbeat"}
				}
				p := pair.New(t, cfg)
				has := func(n *lab.Node) bool {
					return n.Up() && strings.Contains(n.Run("ip", "-4", "addr", "show", "dev", "eth0").Out, "192.168.77.100/")
				}
				p.Start(p.A, p.B)
				p.Expect(pair.Home, bootLimit)
				p.Cut(p.A)
				p.Must(testkit.Wait(returnLimit, "node2 has the address", func() bool { return has(p.B) }))
				p.Start(p.A)
				p.Expect(pair.Home, 2*returnLimit) // the original's scripts are slow
				settle(p)
				p.Stays(pair.Home, 3*time.Second)
				if !has(p.A) || has(p.B) {
					t.Errorf("the address: node1 %v, node2 %v; want node1 alone", has(p.A), has(p.B))
				}
			})
		})
	}
}

// TestCopiedCommands: scripts and people call the commands of the original by their paths, beside a
// real node, also while that one dies. Whatever is typed, each group runs once, where it belongs.
func TestCopiedCommands(t *testing.T) {
	t.Parallel()
	pair.ForRoles(t, roles(), func(t *testing.T, r [2]string) {
		p := pair.New(t, pair.Config{Roles: r, Files: original(t)})
		me, peer, mine, its, all := p.A, p.B, "LabRsc::a", "LabRsc::b", pair.AllA
		if r[1] == "ours" {
			me, peer, mine, its, all = p.B, p.A, its, mine, pair.AllB
		}
		const share = "/usr/share/heartbeat/"
		run := func(n *lab.Node, code int, command string) string {
			t.Helper()
			r := n.RunFor(30*time.Second, "sh", "-c", share+command)
			if r.Code != code {
				t.Errorf("%s: %s: exit code %d, want %d\n%s", n.Name(), command, r.Code, code, r.Out)
			}
			return r.Out
		}
		p.Start(p.A, p.B)
		p.Expect(pair.Home, bootLimit)
		settle(p)

		p.Step("what belongs to a living node stays there")
		run(me, 0, "mach_down "+peer.Name())
		run(me, 0, "req_resource "+its)
		run(me, 0, "req_resource "+mine)
		if out := run(me, 1, "ResourceManager takegroup "+its); !strings.Contains(out, "is owned by "+peer.Name()) {
			t.Errorf("takegroup does not say whose it is:\n%s", out)
		}
		p.Stays(pair.Home, time.Second)
		for _, verb := range []string{"listkeys node1", "listkeys node2", "listkeys '.*'"} {
			if a, b := run(me, 0, "ResourceManager "+verb), run(peer, 0, "ResourceManager "+verb); a != b {
				t.Errorf("%s: %q, the original %q", verb, a, b)
			}
		}
		run(me, 0, "ResourceManager status "+mine)
		run(me, 3, "ResourceManager status "+its)
		run(peer, 3, "ResourceManager status "+mine)

		p.Step("a group is stopped and started in its place")
		run(me, 0, "ResourceManager givegroup "+mine)
		run(me, 3, "ResourceManager status "+mine)
		run(me, 0, "ResourceManager takegroup "+mine)
		p.Expect(pair.Home, moveLimit)
		settle(p)

		p.Step("all at once when the other dies")
		before := starts(me, its)
		p.Cut(peer)
		busy := "for i in 1 2 3 4 5 6 7 8; do " + share + "mach_down " + peer.Name() + "; " + share + "req_resource " + its + "; " +
			share + "ResourceManager takegroup " + its + "; sleep 0.3; done; true"
		if r := me.RunFor(60*time.Second, "sh", "-c", busy); r.Code != 0 {
			t.Errorf("%d\n%s", r.Code, r.Out)
		}
		p.Expect(all, takeoverLimit)
		if n := starts(me, its) - before; n != 1 {
			t.Errorf("%s was started %d times for one death", its, n)
		}
		p.Start(peer)
		p.Expect(pair.Home, returnLimit)

		p.Step("a move is ordered twice, and somebody pulls at it")
		settle(p)
		run(peer, 0, "hb_standby all && { out=$("+share+"hb_standby all 2>&1) || echo \"$out\" | grep 'under way'; }")
		run(me, 0, "mach_down "+peer.Name()+"; "+share+"req_resource "+its)
		p.Expect(all, moveLimit)
		settle(p)
		older := me.Image().Root + "/usr/lib/heartbeat/" // where Heartbeat 2 had its commands
		if out := me.Run(older+"mach_down", peer.Name()); out.Code != 0 {
			t.Errorf("%d %s", out.Code, out.Out)
		}
		if out := me.Run(older+"hb_standby", "foreign"); out.Code != 0 {
			t.Errorf("%d %s", out.Code, out.Out)
		}
		p.Expect(pair.Home, moveLimit)
		settle(p)
		p.Stays(pair.Home, time.Second)
	})
}

// starts counts the starts of a LabRsc on a node.
func starts(n *lab.Node, word string) int {
	calls, _ := os.ReadFile(n.LogPath("labrsc"))
	return strings.Count(string(calls), " "+strings.TrimPrefix(word, "LabRsc::")+" start\n")
}
