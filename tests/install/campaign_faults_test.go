package install

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// fault is something that happens to a node, or that an operator does there.
type fault struct {
	kind   faultKind
	inject func(*cluster, *node) error
	repair func(*cluster, *node) error // nil if the cluster has to recover by itself
}

type faultKind int

const (
	condition faultKind = iota // lasts until it is repaired, on either node
	incident                   // hits the active node
	loss                       // takes either node out of the cluster; one per schedule, so that a node is left to send alerts
	operation                  // is an operator's command; its repair is repeated until the cluster is OK
)

// killScript and hangScript act on all processes of a service.
var (
	killScript = map[string]string{
		"postgresql": "systemctl kill -s KILL 'postgresql@*'",
		"nginx":      "systemctl kill -s KILL nginx",
		"app":        "kill -KILL $(cat /tmp/app.pid)",
	}
	hangScript = map[string]string{
		"nginx": "systemctl kill -s STOP nginx",
		"app":   "kill -STOP $(cat /tmp/app.pid)",
	}
	configDir = map[string]string{"postgresql": "/etc/postgresql/*/main/conf.d", "nginx": "/etc/nginx/conf.d", "app": "/etc/app/conf.d"}
)

// stopGroup and startGroup do by hand what heartbeat does.
const (
	scripts    = "cd /etc/ha.d/resource.d && "
	filesystem = "./Filesystem /dev/drbd0 " + dataDir + " ext4"
	address    = "./IPaddr2 " + virtualIP + "/24/eth0"
	stopGroup  = scripts + "./OCF heartbeat:anything app stop && systemctl stop nginx postgresql 'postgresql@*' && " + address + " stop && " + filesystem + " stop && ./drbddisk r0 stop"
	startGroup = scripts + "./drbddisk r0 start && " + filesystem + " start && " + address + " start && systemctl start postgresql nginx && ./OCF heartbeat:anything app start"
)

// faults are all faults by name.
var faults = func() map[string]fault {
	fill := func(dir string) fault {
		return fault{condition, shell("cd " + dir + " && { fallocate -l 100M fill; cat /dev/zero >>fill; sync fill; cat /dev/zero >>fill; } 2>/dev/null; df -h ."), shell("rm -f " + dir + "/fill")}
	}
	all := map[string]fault{
		"fill-var":       fill("/var"),
		"fill-run":       fill("/run"),
		"break-fence":    {condition, breakFence(true), breakFence(false)},
		"delete-address": {incident, shell("ip addr flush to " + virtualIP), nil},
		// This is what ext4 does after an I/O error. A plain remount fails while files are open for writing.
		"read-only":  {incident, shell("mountpoint -q " + dataDir + " && mount -o remount,abort " + dataDir), nil},
		"kill-drbdd": {condition, shell("systemctl kill -s KILL --kill-who=main drbdd"), nil},
		// systemd restarts the daemon, unless it is killed during its start or a reload.
		"kill-heartbeatd": {loss, shell("systemctl kill -s KILL --kill-who=main heartbeat"), shell("systemctl start --no-block heartbeat")},
		"power-cut":       {loss, func(_ *cluster, n *node) error { return n.PowerOff() }, func(_ *cluster, n *node) error { return n.PowerOn() }},
		"switchover":      {operation, shell("hb_standby"), nil},
		// A reload without a change would do nothing.
		"reload":      {operation, reload, nil},
		"move-all":    {operation, byHand(stopGroup, startGroup), followUp(stopGroup)},
		"start-twice": {operation, byHand("true", "systemctl start nginx"), followUp("systemctl stop nginx")},
		"move-some":   {operation, byHand("systemctl stop nginx", "systemctl start nginx"), followUp("systemctl stop nginx")},
	}
	for service, kill := range killScript {
		broken := "cd " + configDir[service] + " && "
		all["kill-"+service] = fault{incident, shell(kill), nil}
		all["break-start-"+service] = fault{condition, shell(broken + "echo 'not valid;' >broken.conf"), shell(broken + "rm -f broken.conf")}
	}
	for service, hang := range hangScript {
		all["hang-"+service] = fault{incident, shell(hang), nil}
	}
	for segment := range machines.ProbeNet {
		eth, other := fmt.Sprint("eth", segment), fmt.Sprint("lan", segment)
		all["pull-"+eth] = fault{
			condition,
			func(_ *cluster, n *node) error { return n.PullCable(segment, true) },
			func(_ *cluster, n *node) error { return n.PullCable(segment, false) },
		}
		all["rename-"+eth] = fault{condition, rename(eth, other), rename(other, eth)}
		all["recreate-"+eth] = fault{condition, func(_ *cluster, n *node) error { return n.RecreateInterface(segment) }, nil}
	}
	return all
}()

// shell runs a script on the node. A failure is only recorded: an earlier fault may have removed
// the script's target, or made the cluster refuse the command.
func shell(script string) func(*cluster, *node) error {
	return func(c *cluster, n *node) error {
		if out, err := n.Try("sh", "-c", "PATH=$PATH:/usr/share/heartbeat; "+script); err != nil {
			c.timeline.add("%s# %s: %v: %s", n.Name(), script, err, out[strings.LastIndex(out, "\n")+1:])
		}
		return nil
	}
}

func rename(from, to string) func(*cluster, *node) error {
	return shell(fmt.Sprintf("ip link set %s down && ip link set %[1]s name %s && ip link set %[2]s up", from, to))
}

func breakFence(broken bool) func(*cluster, *node) error {
	return func(_ *cluster, n *node) error {
		n.fenceBroken.Store(broken)
		return nil
	}
}

// reload changes a harmless setting in the files of both nodes, and reloads first this node and then its peer.
func reload(c *cluster, n *node) error {
	for _, n := range []*node{n, c.peer(n)} {
		// The files are changed from outside, because a node may have no power.
		if err := machines.RunOnHost("sed", "-i", "s/^warntime 2$/warntime 1900ms/; t; s/^warntime .*/warntime 2/", n.Path("/etc/ha.d/ha.cf")); err != nil {
			return err
		}
	}
	_ = shell("systemctl reload heartbeat")(c, n)
	return shell("systemctl reload heartbeat")(c, c.peer(n))
}

// byHand stops something on the node and starts it on its peer while both are in maintenance mode.
func byHand(stop, start string) func(*cluster, *node) error {
	return func(c *cluster, n *node) error {
		for _, n := range c.nodes {
			_ = shell("hb_maint on campaign")(c, n)
		}
		// A careful operator goes on only if each step has worked.
		for _, s := range []struct {
			node   *node
			script string
		}{{n, "! hb_maint"}, {c.peer(n), "! hb_maint"}, {n, stop}, {c.peer(n), start}} {
			if _, err := s.node.Try("sh", "-c", "PATH=$PATH:/usr/share/heartbeat; "+s.script); err != nil {
				c.timeline.add("%s# %s: %v", s.node.Name(), s.script, err)
				break
			}
		}
		for _, n := range c.nodes {
			_ = shell("hb_maint off")(c, n)
		}
		return nil
	}
}

// followUp stops what was started by hand on the peer, if the cluster reports it.
func followUp(stop string) func(*cluster, *node) error {
	return func(c *cluster, n *node) error {
		return shell(`if hb_mon -j | grep -q "runs on $(hostname), which does not own"; then `+stop+"; fi")(c, c.peer(n))
	}
}

// step is a fault, where it happens, and the pause after it.
type step struct {
	fault   string
	standby bool // on the standby, not on the active node
	pause   time.Duration
}

func (s step) String() string {
	if s.standby {
		return s.fault + " on the standby"
	}
	return s.fault
}

// drawSchedule makes the steps of a seed: up to two conditions, and then one or two other faults.
// The pauses range from none to the length of a failover, so faults also hit a cluster in transition.
func drawSchedule(seed int) []step {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	names := slices.Sorted(maps.Keys(faults))
	var steps []step
	draw := func(kinds ...faultKind) {
		choice := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return !slices.Contains(kinds, faults[name].kind) || slices.ContainsFunc(steps, func(s step) bool {
				return s.fault == name || faults[s.fault].kind == loss && faults[name].kind == loss
			})
		})
		s := step{fault: choice[random.IntN(len(choice))], pause: time.Duration(random.IntN(5000)) * time.Millisecond}
		if kind := faults[s.fault].kind; kind == condition || kind == loss {
			s.standby = random.IntN(3) == 0
		}
		steps = append(steps, s)
	}
	for range random.IntN(3) {
		draw(condition)
	}
	for range 1 + random.IntN(2) {
		draw([][]faultKind{{incident}, {operation}, {incident, operation, loss}, {condition, loss}, {loss, operation}}[random.IntN(5)]...)
	}
	return steps
}
