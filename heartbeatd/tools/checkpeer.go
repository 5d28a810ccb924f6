package tools

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// clockOff is how far clocks may be apart: logs are still read in the right order.
const clockOff = 2 * time.Second

// Peers compares this node with others, over ssh. hosts are their names; none: all nodes of ha.cf. Each checks its own
// files, too, and with ask its STONITH devices.
func Peers(dir string, hosts []string, ask, person bool) Finder {
	return func(c *config.Config, found config.Findings) (fs config.Findings) {
		if slices.Contains(hosts, "all") {
			hosts = nil
		}
		hosts, err := otherNodes(c, hosts)
		if err != nil {
			return pairFinding(config.Fail, "nodes", err.Error(), "")
		}
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
		defer stop()
		shell := remote.Open(person)
		shell.KeepOpen(nil)
		defer shell.Close()
		names := scriptNames(c)
		here, err := shell.Facts(ctx, "", dir, names, "")
		if err != nil {
			return pairFinding(config.Fail, "nodes", err.Error(), "")
		}
		services := remote.ScanServices(c, dir)
		here.Name, here.Files = c.HA.Node, services.Shared(here.Files)
		check := "--check -j"
		if ask {
			check += " --fence"
		}
		for _, h := range hosts {
			there, err := shell.Facts(ctx, h, dir, names, check)
			if err != nil {
				fs = append(fs, pairFinding(config.Fail, "nodes", err.Error(), "")...)
				continue
			}
			there.Files = services.Shared(there.Files)
			fs = append(fs, pairFindings(c, here, there, h, found)...)
			fs = append(fs, ownerFindings(ctx, c, dir, shell, h, there.Name)...)
			fs = append(fs, serviceFileFindings(ctx, shell, services, there, h)...)
		}
		return fs
	}
}

// scriptNames are those of all resources, each once.
func scriptNames(c *config.Config) (names []string) {
	if c.Resources == nil {
		return nil
	}
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			names = append(names, r.Script)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func pairFinding(level config.Level, topic, text, remedy string) config.Findings {
	return config.Findings{{Level: level, Stage: config.StageCheck, Pos: config.Pos{File: topic}, Text: text, Remedy: remedy}}
}

// pairFindings is what two nodes tell when they are looked at together. found is known of this one already.
func pairFindings(c *config.Config, here, there *remote.Facts, host string, found config.Findings) (fs config.Findings) {
	add := func(level config.Level, topic, text, remedy string) {
		fs = append(fs, pairFinding(level, topic, text, remedy)...)
	}
	name := there.Name
	switch {
	case name == here.Name:
		add(config.Fail, "names", fmt.Sprintf("%s has the host name %s, the same as this node", host, name), "give each node its own name: hostnamectl set-hostname NAME")
		name = host
	case !slices.Contains(c.HA.Nodes, name):
		add(config.Fail, "names", fmt.Sprintf("%s has the host name %s, which is not a node in ha.cf", host, name), "write node "+name+" in ha.cf, or correct the host name")
	}
	if err := there.Files.Closed(host); err != nil {
		add(config.Fail, "files", err.Error(), "")
	} else {
		fs = append(fs, fileFindings(here, there, host, name)...)
	}
	switch ahead := there.Ahead; {
	case ahead[0] > clockOff:
		add(config.Warn, "clocks", fmt.Sprintf("the clock of %s is %s ahead of this node: merged logs will show events in the wrong order", name, ahead[0].Round(time.Second)), "synchronize both nodes with the same NTP servers")
	case ahead[1] < -clockOff:
		add(config.Warn, "clocks", fmt.Sprintf("the clock of %s is %s behind this node: merged logs will show events in the wrong order", name, (-ahead[1]).Round(time.Second)), "synchronize both nodes with the same NTP servers")
	}
	switch {
	case there.Version == "":
		add(config.Fail, "versions", "heartbeat is not installed on "+name, "install the same version on "+name)
	case there.Version != here.Version:
		add(config.Info, "versions", fmt.Sprintf("%s runs %s, and this node runs %s", name, there.Version, here.Version), "")
	}
	if here.Starts != there.Starts {
		on, off := here.Name, name
		if there.Starts {
			on, off = off, on
		}
		// A node of this release reports it by itself.
		text := audit.NotAtBoot("heartbeat", off)
		if !strings.Contains(there.Check, text) && !slices.ContainsFunc(found, func(f config.Finding) bool { return strings.HasPrefix(f.Text, text) }) {
			add(config.Warn, "boot", text+", but it does on "+on, "on "+off+", run systemctl enable heartbeat (without systemd: update-rc.d heartbeat defaults)")
		}
	}
	fs = append(fs, scriptFindings(here, there, name)...)
	fs = append(fs, ownFindings(there, name, found)...)
	return append(fs, unprovenFrom(there, name)...)
}

func fileFindings(here, there *remote.Facts, host, name string) (fs config.Findings) {
	differ, agree := remote.Compare(here.Files, there.Files)
	if len(agree) > 0 {
		verb := " agree on "
		if len(agree) == 1 {
			verb = " agrees on "
		}
		fs = append(fs, pairFinding(config.OK, "files", strings.Join(agree, ", ")+verb+here.Name+" and "+name, "")...)
	}
	for _, d := range differ {
		level, text := config.Fail, ""
		if !slices.Contains([]string{config.HACfName, config.AuthkeysName, config.HaresourcesName}, d.Name) {
			level = config.Warn
		}
		switch {
		case d.Missing:
			text = fmt.Sprintf("%s has no %s", name, d.Name)
		case d.Only:
			text = fmt.Sprintf("%s has a file %s, and %s has none", name, d.Name, here.Name)
		case d.Exposed:
			level, text = config.Warn, fmt.Sprintf("%s has secrets, and more users can read it on %s than on %s", d.Name, name, here.Name)
		case d.Name == config.AuthkeysName:
			text = fmt.Sprintf("authkeys has different keys on %s: the nodes reject each other's messages", name)
		default:
			text = d.Name + " differs: " + firstChange(d.Changes, here.Name, name)
		}
		remedy := copyRemedy(there, host)
		if !d.Mended() {
			remedy = "copy the file to the node that lacks it, or remove it"
		}
		fs = append(fs, pairFinding(level, "files", text, remedy)...)
	}
	return fs
}

// copyCommand returns the command that copies this node's files to host. hb apply needs heartbeatd on all nodes.
func copyCommand(there *remote.Facts, host string, options ...string) string {
	if !there.HasHeartbeatd() {
		return strings.Join(slices.Concat([]string{"ha_propagate"}, options, []string{host}), " ")
	}
	return strings.Join(append([]string{"hb apply"}, options...), " ")
}

func copyRemedy(there *remote.Facts, host string) string {
	if !there.HasHeartbeatd() {
		return "run " + copyCommand(there, host) + " if this node has the correct files; otherwise copy them from " + host
	}
	return "run hb apply on the node that has the correct files"
}

// firstChange tells the first difference, and how many lines follow it.
func firstChange(changes []remote.Change, here, there string) string {
	c, told := changes[0], 1
	text := fmt.Sprintf("%s has %q", there, wording.OneLine(c.Text))
	switch {
	case c.Comes:
		text = fmt.Sprintf("%s lacks %q", there, wording.OneLine(c.Text))
	case len(changes) > 1 && changes[1].Comes && changes[1].Text == c.Text && strings.Contains(c.Text, redact.Mark):
		told = 2
		text = fmt.Sprintf("%s and %s have different secrets in the line %s", there, here, wording.OneLine(c.Text))
	case len(changes) > 1 && changes[1].Comes:
		told = 2
		text += fmt.Sprintf(", but %s has %q", here, wording.OneLine(changes[1].Text))
	default:
		text += ", but " + here + " does not"
	}
	if more := len(changes) - told; more > 0 {
		text += "; " + plural(more, "other line") + " differ"
		if more == 1 {
			text += "s"
		}
	}
	return text
}

// scriptFindings compares what stands behind the names of haresources. A missing script is told by the node's own
// check, where it has one.
func scriptFindings(here, there *remote.Facts, name string) (fs config.Findings) {
	for i, a := range here.Scripts {
		b := there.Scripts[i]
		if b.Path == "" && a.Path != "" && there.Check == "" {
			fs = append(fs, pairFinding(config.Fail, "scripts", fmt.Sprintf("%s has no script or service named %s, so a failover to it would fail", name, a.Name), "install the service on that node, or copy "+a.Path)...)
		}
		for _, at := range []struct{ node, remedy string }{{here.Name, a.Boot}, {name, b.Boot}} {
			if at.remedy != "" {
				fs = append(fs, pairFinding(config.Fail, "boot", fmt.Sprintf("%s starts %s at boot, even if its group runs on another node", at.node, a.Name), "on "+at.node+", run "+at.remedy)...)
			}
		}
	}
	return fs
}

// withoutRepeatedBoot drops a node's own warning about a service that starts at boot if scriptFindings reports it as a failure.
func withoutRepeatedBoot(found config.Findings, thisNode string) config.Findings {
	failures := map[string]bool{}
	for _, f := range found {
		if f.Level == config.Fail && f.Pos.File == "boot" {
			failures[f.Remedy] = true
		}
	}
	return slices.DeleteFunc(found, func(f config.Finding) bool {
		node, _, ofPeer := strings.Cut(f.Pos.File, ":")
		if !ofPeer {
			node = thisNode
		}
		return f.Level == config.Warn && failures["on "+node+", run "+strings.TrimSuffix(f.Remedy, ".service")]
	})
}

// peerFindings returns the result of a node's own check. Warnings on stderr may surround its line of JSON.
func peerFindings(there *remote.Facts) []checkFinding {
	for line := range strings.Lines(there.Check) {
		var result checkResult
		if json.Unmarshal([]byte(line), &result) == nil && result.Findings != nil {
			return result.Findings
		}
	}
	return nil
}

// ownFindings are those of the other node's own check that this one does not have as well.
func ownFindings(there *remote.Facts, name string, found config.Findings) (fs config.Findings) {
	levels := map[string]config.Level{"INFO": config.Info, "WARN": config.Warn, "FAIL": config.Fail}
	for _, p := range peerFindings(there) {
		level, shown := levels[p.Level]
		place := p.Place[strings.LastIndexByte(p.Place, '/')+1:]
		if level == config.Info {
			shown = shown && slices.Contains(topicsOfOneNode, place)
		}
		if shown && !slices.ContainsFunc(found, func(f config.Finding) bool { return f.Text == p.Text }) {
			fs = append(fs, config.Finding{Level: level, Stage: config.StageCheck, Pos: config.Pos{File: name + ":" + place}, Text: p.Text, Remedy: p.Remedy})
		}
	}
	return fs
}

// topicsOfOneNode are the places of the advice that may apply to the peer alone.
var topicsOfOneNode = []string{daemonsTopic, addressesTopic, certificatesTopic, config.FaultsTopic}

// unprovenFrom are devices that the daemon of the other node never saw working.
func unprovenFrom(there *remote.Facts, name string) (fs config.Findings) {
	var v cluster.View
	if json.Unmarshal(there.View, &v) != nil {
		return nil // it does not run
	}
	for _, d := range v.FenceDevices {
		if d.State == cluster.FenceUnproven && d.At.IsZero() && !(fence.Device{Type: d.Type}).Person() {
			fs = append(fs, pairFinding(config.Warn, "fencing", fmt.Sprintf("%s has never been tested successfully from %s", d.Name(), name), "run hb check --fence on "+name)...)
		}
	}
	return fs
}
