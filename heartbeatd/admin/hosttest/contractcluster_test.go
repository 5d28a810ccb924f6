package hosttest

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
)

// This file is the part of TestContract in which heartbeat runs the unit on the mirror.

const groupID = "serv-a/drbddisk::r0"

func (c contract) runningCluster() {
	set := files.Set{
		config.HACfName:        "keepalive 500ms\nwarntime 5\ndeadtime 10\ninitdead 60\nbcast eth0\nbcast eth1\nauto_failback off\nnode serv-a\nnode serv-b\n",
		config.AuthkeysName:    "auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n",
		config.HaresourcesName: "serv-a drbddisk::r0 Filesystem::/dev/drbd0::/srv/db::ext4 192.0.2.10/24 db\n",
		config.ExtName:         "same /etc/db\n",
	}
	for _, h := range c.both() {
		c.ok(h.WritePrivate(c.ctx, "/etc/drbd.conf", "global { usage-count no; }\n"+mirror.Conf))
		c.ok(h.WriteConfig(c.ctx, nil, set))
		c.refuses("reload a heartbeat that is not running", h.Reload(c.ctx))
		c.ok(h.Systemctl(c.ctx, host.BeginStart, heartbeatUnit))
	}
	c.awaitGroup("per-node running serv-a")
	c.restoreFiles()
	c.refusedReloads(set)
	c.ok(c.b.Switchover(c.ctx, host.Switchover{Groups: "foreign", Force: true}))
	c.awaitGroup("per-node running serv-b")

	perGroup := edited(set, config.ExtName, "same", "failover per-group\nsame")
	c.reload(c.a, set, perGroup)
	c.awaitGroup("per-node running serv-b")
	c.reload(c.b, set, perGroup)
	c.awaitGroup("per-group running serv-b")
	c.ok(c.b.Switchover(c.ctx, host.Switchover{Groups: groupID, Away: true, Force: true}))
	c.awaitGroup("per-group running serv-a")

	c.editedGroup(perGroup)
	for _, h := range []host.Host{c.b, c.a} {
		c.ok(h.Systemctl(c.ctx, host.Stop, heartbeatUnit))
	}
}

func edited(set files.Set, name, old, next string) files.Set {
	set = maps.Clone(set)
	set[name] = strings.ReplaceAll(set[name], old, next)
	return set
}

func (c contract) reload(h host.Host, old, next files.Set) {
	c.t.Helper()
	c.ok(h.WriteConfig(c.ctx, old, next))
	c.ok(h.Reload(c.ctx))
	c.eventually("true", func() string {
		use, _ := h.InUse(c.ctx)
		return fmt.Sprint(maps.Equal(use.Loaded, next))
	})
}

// awaitGroup compares the policy, the group's state and its owner on both nodes, when no transition is under way.
func (c contract) awaitGroup(want string) {
	c.t.Helper()
	for _, h := range c.both() {
		c.eventually(want, func() string {
			v, err := h.View(c.ctx)
			if err != nil || !v.Stable || v.Standby != "" || len(v.Nodes) != 2 || !v.Nodes[0].Stable || !v.Nodes[1].Stable {
				return fmt.Sprintf("%v %+v", err, v.Nodes)
			}
			return v.Failover + " " + v.Groups[0].State + " " + v.Groups[0].Owner
		})
	}
}

// eventually gives only real machines time.
func (c contract) eventually(want string, ask func() string) {
	c.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		got := ask()
		if got == want {
			return
		}
		if !*onMachines || time.Now().After(end) {
			c.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func (c contract) restoreFiles() {
	paths := []string{"/etc/db/kept", "/etc/db/added"}
	for _, h := range c.both() {
		c.ok(h.WritePrivate(c.ctx, paths[0], "first\n"))
		saved, err := h.SaveFiles(c.ctx, paths)
		c.ok(err)
		c.is("the saved files", len(saved), 1)
		for _, name := range paths {
			c.ok(h.WritePrivate(c.ctx, name, "second\n"))
		}
		c.ok(h.RestoreFiles(c.ctx, paths, saved))
		found, err := h.ReadFiles(c.ctx, "/etc/db/*")
		c.ok(err)
		c.is("the restored files", found, map[string]string{paths[0]: "first\n"})
	}
}

func (c contract) refusedReloads(set files.Set) {
	for want, next := range map[string]files.Set{
		"is the address of serv-b": edited(set, config.HaresourcesName, "192.0.2.10", "192.0.2.12"),
		"no longer has key 1":      edited(set, config.AuthkeysName, "0123", "3210"),
		"keeps none of the links":  edited(set, config.HACfName, "keepalive", "udpport 695\nkeepalive"),
	} {
		preview, err := c.a.PlanReload(c.ctx, next)
		c.ok(err)
		c.is(preview.Refusal+" has "+want, strings.Contains(preview.Refusal, want), true)
		c.refuses("replace a file that has been edited meanwhile", c.a.WriteConfig(c.ctx, next, set))
		c.ok(c.a.WriteConfig(c.ctx, set, next))
		c.refuses("a reload that "+want, c.a.Reload(c.ctx))
		c.ok(c.a.WriteConfig(c.ctx, next, set))
	}
}

// editedGroup takes the service out of the running group, which keeps its mount.
func (c contract) editedGroup(set files.Set) {
	next := edited(set, config.HaresourcesName, "192.0.2.10/24 db", "192.0.2.20/24")
	preview, err := c.a.PlanReload(c.ctx, next)
	c.ok(err)
	c.is("the steps", preview.Steps, "[stop db stop 192.0.2.10/24 start 192.0.2.20/24]")
	c.reload(c.b, set, next)
	c.is("the unit before its node's reload", c.service(unit), `"unit" running=[db.service] enabled=[]`)
	c.reload(c.a, set, next)
	c.eventually(`"unit" running=[] enabled=[]`, func() string { return c.service(unit) })
	c.await(c.a, "Primary UpToDate Connected "+dataDir)
}
