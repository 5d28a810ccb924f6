package tools

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/internal/install"
	"example.org/classicha.git/internal/running"
	"example.org/classicha.git/internal/screen"
)

// daemonsTopic is the place of hb_check's findings about the running daemons.
const daemonsTopic = "daemons"

// localDaemons returns the daemons of the node whose heartbeatd has this control socket.
func localDaemons(socket string) (list []running.Daemon) {
	if d, ok := running.Find("heartbeatd", socket); ok {
		list = append(list, d)
	}
	if socket != config.ControlSocket { // The drbdd of this host may belong to another node.
		return list
	}
	if d, ok := running.Find("drbdd", control.Path()); ok {
		list = append(list, d)
	}
	return list
}

// pendingRestart describes a daemon whose version differs from that of its program on disk. It is advice and changes
// no severity or exit code, because upgrade scripts wait for OK before they restart a daemon.
type pendingRestart struct {
	Daemon    string `json:"daemon"`
	Running   string `json:"running"`
	Installed string `json:"installed"`
	Remedy    string `json:"remedy"`
}

func (r pendingRestart) text(node string) string {
	return fmt.Sprintf("%s runs %s %s, but %s is installed", node, r.Daemon, r.Running, r.Installed)
}

func pendingRestarts(daemons []running.Daemon) (list []pendingRestart) {
	for _, d := range daemons {
		if runs, installed, differ := d.Versions(); differ {
			list = append(list, pendingRestart{Daemon: d.Name, Running: runs, Installed: installed})
		}
	}
	return list
}

// withRemedies returns a copy of the list with the advice for a node in this state. The view is empty if it is unknown.
func withRemedies(list []pendingRestart, v cluster.View) []pendingRestart {
	idle := v.Holds == "none" && v.Stable && !v.Maintenance && !slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool { return g.Owner == v.Node })
	list = slices.Clone(list)
	for i, p := range list {
		r := running.Restart{Daemon: p.Daemon, Systemd: install.Systemd(), Idle: idle}
		list[i].Remedy = r.Advice() + "; see Upgrade in how-to/install.md"
	}
	return list
}

// restartCache limits how often a continuous display runs the programs for their versions.
type restartCache struct {
	list    []pendingRestart
	expires time.Time
}

func (c *restartCache) get(socket string) []pendingRestart {
	if time.Now().After(c.expires) {
		c.list = pendingRestarts(localDaemons(socket))
		c.expires = time.Now().Add(5 * time.Second)
	}
	return c.list
}

// restartLines are the last lines of hb_mon's text. A width of 0 does not fold them.
func restartLines(list []pendingRestart, v cluster.View, width int) (lines []screen.Line) {
	for _, r := range withRemedies(list, v) {
		// Monitoring scripts take the word "standby" in this text for a problem, so it names the equivalent command.
		remedy := strings.Replace(r.Remedy, running.Switchover, "run hb takeover on the peer", 1)
		lines = append(lines, nil)
		for _, part := range fold("Restart pending: "+r.text(v.Node)+"; "+remedy, width) {
			lines = append(lines, screen.Text(part, screen.Cyan))
		}
	}
	return lines
}

// withRestarts adds a member to the daemon's line of JSON. Decoding and encoding the line would change the members of
// a daemon that has another version.
func withRestarts(line []byte, list []pendingRestart) []byte {
	members, isObject := bytes.CutSuffix(bytes.TrimSpace(line), []byte("}"))
	value, err := json.Marshal(list)
	if len(list) == 0 || !isObject || err != nil {
		return line
	}
	return fmt.Appendf(nil, "%s,\"pending_restarts\":%s}\n", members, value)
}

// daemonFindings is hb_check's advice about the daemons of a node.
func daemonFindings(node, socket string, daemons []running.Daemon) (found config.Findings) {
	v, _ := ctl.View(context.Background(), socket)
	found = slices.Concat(silenceFindings(v), versionFindings(v), certificateFindings(node, socket, time.Now()))
	for _, r := range withRemedies(pendingRestarts(daemons), v) {
		found = append(found, pairFinding(config.Info, daemonsTopic, r.text(node), r.Remedy)...)
	}
	for _, d := range daemons {
		if d.Name != "drbdd" {
			continue
		}
		if threads, _ := flusher.Exposed(d.PID); len(threads) > 0 {
			found = append(found, pairFinding(config.Info, daemonsTopic,
				"drbdd on "+node+" runs without PR_SET_IO_FLUSHER, so its devices may hang when memory is low",
				"drbdd needs Linux 5.6 or later and the capability CAP_SYS_RESOURCE; it logs the cause when it starts")...)
		}
	}
	return found
}
