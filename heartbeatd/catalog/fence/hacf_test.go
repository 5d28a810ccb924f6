package fence_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// env is a node with the plugin of one board, and an agent that says that it has no plugs. The files of
// parameters are called after the node whose board they are for.
func env(self string) config.Env {
	return config.Env{
		Hostname: self,
		StonithNames: func(typ string) []string {
			if typ == "external/ipmi" {
				return strings.Fields("hostname ipaddr userid passwd interface")
			}
			return nil
		},
		FenceAgent: func(string) fence.Ability { return fence.Ability{} },
		ReadFile: func(path string) ([]byte, error) {
			if owner, ok := strings.CutPrefix(path, "/boards/"); ok {
				return []byte(owner + " ip-" + owner + " admin secret lan\n"), nil
			}
			return nil, os.ErrNotExist
		},
	}
}

// ways are lines of ha.cf for the board of owner; user is another node.
var ways = []func(owner, user string) string{
	func(o, _ string) string {
		return "stonith_host * external/ipmi " + o + " ip-" + o + " admin secret lan"
	},
	func(o, _ string) string { return "stonith_host * external/ipmi ipaddr=ip-" + o + " hostname=" + o },
	func(o, u string) string {
		return "stonith_host " + u + " fence_ipmilan pcmk_host_list=" + o + " ip=ip-" + o
	},
	func(o, _ string) string { return "stonith external/ipmi /boards/" + o },
	// In a cluster of two this says whose board it is; in a larger one the file is refused.
	func(o, u string) string { return "stonith_host " + u + " fence_ipmilan ip=ip-" + o },
	// These do not say it: the file is refused.
	func(o, _ string) string { return "stonith_host * fence_ipmilan ip=ip-" + o },
	func(o, _ string) string {
		return "stonith_host " + o + " external/ipmi ipaddr=ip-" + o + " hostname=" + o
	},
}

// A board for each node, written in any way, in every order of lines, as each node reads its ha.cf: whatever is dead,
// no node resets itself or one that lives.
func TestEveryOrderOfLines(t *testing.T) {
	for _, nodes := range [][]string{{"serv-a", "serv-b"}, {"serv-a", "serv-b", "serv-c"}} {
		resets, refused := 0, 0
		for choice := range pow(len(ways), len(nodes)) {
			lines := []string{"node " + strings.Join(nodes, " ")}
			for i, owner := range nodes {
				lines = append(lines, ways[choice%len(ways)](owner, nodes[(i+1)%len(nodes)]))
				choice /= len(ways)
			}
			orders(lines, func(lines []string) {
				for _, self := range nodes {
					r, ok := look(t, self, nodes, lines)
					if resets += r; !ok {
						refused++
					}
				}
			})
		}
		if resets == 0 || refused == 0 {
			t.Errorf("%d nodes: %d resets, %d files refused: the test tries nothing", len(nodes), resets, refused)
		}
	}
}

// look reads the file as self does, and counts the devices that reset a dead node from there.
func look(t *testing.T, self string, nodes, lines []string) (resets int, ok bool) {
	t.Helper()
	text := "logfacility local0\nbcast eth0\nauto_failback on\n" + strings.Join(lines, "\n") + "\n"
	ha, found := config.ParseHA("/etc/ha.d/ha.cf", []byte(text), env(self))
	if found.Refused() {
		return 0, false
	}
	var devices []fence.Device
	for _, s := range ha.Stonith {
		devices = append(devices, s.Device)
	}
	for _, dead := range nodes {
		for _, i := range ha.Members().Ladder(dead, devices) {
			resets++
			if hit := fmt.Sprint(devices[i].Params); dead == self || !strings.Contains(hit, "ip-"+dead) {
				t.Fatalf("%s resets %s for %s, with\n%s", self, hit, dead, text)
			}
		}
	}
	return resets, true
}

func pow(base, n int) int {
	out := 1
	for range n {
		out *= base
	}
	return out
}

// orders calls f with the lines in every order.
func orders(lines []string, f func([]string)) {
	var fill func(done, rest []string)
	fill = func(done, rest []string) {
		if len(rest) == 0 {
			f(done)
		}
		for i := range rest {
			fill(append(slices.Clone(done), rest[i]), slices.Delete(slices.Clone(rest), i, i+1))
		}
	}
	fill(nil, lines)
}
