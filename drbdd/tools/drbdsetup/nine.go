package drbdsetup

import (
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/drbdd/wire"
)

// Forms of DRBD 9, which speaks of resources where 8.4 has minors. The usage is that of 8.4, and does not tell of them.

var nineCommands = []*command{
	{name: "wait-connect-resource", object: objResource, opts: waitOpts, run: wait},
	{name: "wait-sync-resource", object: objResource, opts: waitOpts, run: wait},
}

// nineOnly are commands that name a peer by its number, and what to write instead.
var nineOnly = map[string]string{
	"new-peer":                "connect RESOURCE LOCAL REMOTE",
	"new-path":                "connect RESOURCE LOCAL REMOTE",
	"del-peer":                "disconnect LOCAL REMOTE",
	"del-path":                "disconnect LOCAL REMOTE",
	"forget-peer":             "disconnect LOCAL REMOTE",
	"peer-device-options":     "disk-options MINOR",
	"wait-connect-connection": "wait-connect-resource RESOURCE",
	"wait-sync-connection":    "wait-sync-resource RESOURCE",
	"wait-connect-volume":     "wait-connect MINOR",
	"wait-sync-volume":        "wait-sync MINOR",
}

// byName are commands for a minor that take a resource, too. They answer as DRBD 9 does then.
var byName = map[string]func(*tool, *call, control.Resource) error{
	"primary":   changeRole,
	"secondary": changeRole,
	"role": func(t *tool, _ *call, r control.Resource) error {
		t.lines([]string{r.View.Role.String()})
		return nil
	},
	"cstate": func(t *tool, _ *call, r control.Resource) error {
		t.lines([]string{status.CState9(r)})
		return nil
	},
}

// named makes a call one for a resource, if its object is no minor and the daemon has a resource of that name.
func (t *tool) named(c *call) bool {
	run := byName[c.cmd.name]
	if run == nil || strings.Contains(c.object, "/") {
		return false
	}
	a, err := t.call(control.Request{Cmd: "status", Resource: c.object, Minor: -1})
	if err != nil || len(a.Resources) != 1 || a.Resources[0].View.Name != c.object {
		return false
	}
	c.cmd = &command{name: c.cmd.name, peerID: c.cmd.name == "cstate", run: func(t *tool, c *call) error { return run(t, c, a.Resources[0]) }}
	return true
}

// withoutPeerID drops the number of a peer: whichever it is, there is only one.
func withoutPeerID(words []string) []string {
	if len(words) > 0 {
		if _, err := strconv.ParseUint(words[0], 10, 5); err == nil {
			return words[1:]
		}
	}
	return words
}

// changeRole changes each volume. A resource of DRBD 9 is never half promoted, so a promotion that fails is taken back.
func changeRole(t *tool, c *call, r control.Resource) error {
	var promoted []int
	for _, v := range r.View.Volumes {
		c.req.Minor = v.Minor
		if err := change(t, c); err != nil {
			for _, minor := range slices.Backward(promoted) {
				t.finish(change(t, &call{object: c.object, req: control.Request{Cmd: "secondary", Minor: minor}}))
			}
			return err
		}
		if c.req.Cmd == "primary" && v.Role != wire.Primary {
			promoted = append(promoted, v.Minor)
		}
	}
	return nil
}

// laggard is the minor that a wait for a whole resource is about: the first that is not there yet, else the last.
func laggard(cmd string, a control.Answer) int {
	minor := -1
	for _, r := range a.Resources {
		for _, v := range r.View.Volumes {
			minor = v.Minor
			if done, _ := waited(cmd, v.Conn); !done {
				return minor
			}
		}
	}
	return minor
}
