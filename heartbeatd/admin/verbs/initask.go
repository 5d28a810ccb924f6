package verbs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/redact"
)

// This file has the questions of hb init. If a setup fails, its answers are stored, so that the next dialogue can offer them.

var errEnded = errors.New("interrupted; nothing was written")

// prompt asks until take accepts the answer. An empty answer means preset, and "none" means no answer at all.
func (i *initializing) prompt(ctx context.Context, a *setup.Answers, question, preset string, take func(string) error) error {
	optional := preset != ""
	preset = cmp.Or(i.earlier[question], preset)
	for before := *a; ; *a = before {
		hint := " [" + preset + "]"
		switch preset {
		case "":
			hint = ""
		case "none":
			hint = " [Enter for none]"
		}
		line, ok := i.Ask(ctx, question+hint+": ")
		if !ok {
			i.Printf("")
			return errEnded
		}
		if line = cmp.Or(strings.TrimSpace(line), preset); typed.IsNone(line) && optional {
			i.remember(question, typed.None)
			return nil
		}
		err := take(line)
		if err == nil {
			i.remember(question, line)
			return nil
		}
		i.Printf("%s", redact.Text(err.Error()))
	}
}

// eachWord applies take to every word of an answer.
func eachWord(take func(string) error) func(string) error {
	return func(line string) error {
		for _, word := range strings.Fields(line) {
			if err := take(word); err != nil {
				return err
			}
		}
		return nil
	}
}

// ask puts the questions that stand for an option, if it has any.
func (i *initializing) ask(ctx context.Context, a *setup.Answers, option string) error {
	if len(a.Nodes) == 1 && (option == "fence" || option == "witness") {
		return nil
	}
	switch option {
	case "node":
		return i.askNodes(ctx, a)
	case "vip":
		_ = a.SetAddress("none") // The operator has been asked, so the cluster may begin without a group.
		return i.prompt(ctx, a, "Virtual IP with its prefix length, such as 192.0.2.10/24", "none", a.SetAddress)
	case "service":
		return i.prompt(ctx, a, "Services (systemd units or resource scripts) in start order, such as postgresql", "none", eachWord(a.AddService))
	case "drbd":
		return i.askDisk(ctx, a)
	case "replication":
		return i.askReplication(ctx, a)
	case "gateway":
		return i.askGateway(ctx, a)
	case "fence":
		return i.askDevices(ctx, a)
	case "witness":
		return i.prompt(ctx, a, "Witness host (tie-breaker)", "none", a.SetWitness)
	case "alert":
		if i.site.Mailer {
			return i.prompt(ctx, a, "Mail address or program for alerts, or none for the system log", "root", a.AddAlert)
		}
		i.Printf("This machine cannot send mail. Without an alert program, alerts go to the system log.")
		return i.prompt(ctx, a, "Program for alerts", "none", a.AddAlert)
	}
	return nil
}

func (i *initializing) askNodes(ctx context.Context, a *setup.Answers) error {
	preset := ""
	if nets := i.ownNetworks(); len(nets) > 0 {
		preset = i.Local + "=" + nets[0].Addr().String()
	}
	for len(a.Nodes) < 2 {
		question := "Preferred node, which has the data, as NAME=ADDRESS"
		if len(a.Nodes) > 0 {
			question, preset = "Standby node, as NAME=ADDRESS", "none"
		}
		if err := i.prompt(ctx, a, question, preset, eachWord(func(s string) error { return a.AddNode(i.withAddress(ctx, s)) })); err != nil || preset == "none" {
			return err
		}
	}
	return nil
}

// withAddress completes the name of a node with the address to which it resolves.
func (i *initializing) withAddress(ctx context.Context, node string) string {
	if _, err := netip.ParseAddr(node); err == nil || strings.Contains(node, "=") {
		return node
	}
	found := slices.DeleteFunc(i.Here.LookUp(ctx, node[strings.Index(node, "@")+1:]), netip.Addr.IsLoopback)
	if slices.ContainsFunc(found, netip.Addr.Is4) {
		found = slices.DeleteFunc(found, netip.Addr.Is6)
	}
	if len(found) == 1 {
		node += "=" + found[0].String()
		i.Printf("Using %s.", node)
	}
	return node
}

func (i *initializing) askDisk(ctx context.Context, a *setup.Answers) error {
	if len(a.Nodes) > 2 {
		return nil
	}
	if disks := i.Here.BlankDisks(ctx); len(disks) > 0 {
		i.Printf("These disks of this machine look unused: %s", strings.Join(disks, ", "))
	} else {
		i.Printf("Without a spare disk, give a size such as 10G, and the mirror is kept in a file.")
	}
	disk := ""
	err := i.prompt(ctx, a, "Disk for the DRBD mirror, with the same name on both nodes, such as /dev/sdb", "none", func(s string) error {
		if size, err := storage.ParseSize(s); err == nil {
			a.Size, s = size, setup.DefaultFile(a.Services)
		}
		if strings.Contains(s, ":/") {
			return a.SetDisk(s)
		}
		trial := *a
		if trial.SetDisk(s+":/srv") != nil {
			return fmt.Errorf("%q is not a valid disk; give the path of a block device, or the size of a new file, such as 10G", s)
		}
		disk = s
		return nil
	})
	for err == nil && disk != "" && a.Disk == "" {
		err = i.prompt(ctx, a, "Data directory, which is copied onto the mirror and becomes its mount point", a.DataDir(), func(s string) error { return a.SetDisk(disk + ":" + s) })
	}
	return err
}

func (i *initializing) askReplication(ctx context.Context, a *setup.Answers) error {
	for n := 0; a.Disk != "" && n < len(a.Nodes); {
		node, preset := a.Nodes[n], ""
		if n == 0 {
			preset = i.otherAddress(node.Addr).String()
		} else if first := a.Nodes[0]; first.Replication == first.Addr {
			preset = node.Addr.String()
		}
		err := i.prompt(ctx, a, "Replication address of "+node.Name+", preferably on a direct link", preset, func(s string) error { return a.SetReplication(node.Name + "=" + s) })
		if err != nil || !a.Nodes[0].Replication.IsValid() {
			return err
		}
		if a.Nodes[n].Replication.IsValid() {
			n++
		}
	}
	return nil
}

func (i *initializing) askGateway(ctx context.Context, a *setup.Answers) error {
	if len(a.Nodes) != 2 {
		return nil
	}
	question, preset := "Gateway to ping; losing it causes a failover", "none"
	if gw := i.gatewayOf(a); gw.IsValid() {
		question, preset = question+" (or none)", gw.String()
	}
	err := i.prompt(ctx, a, question, preset, a.SetGateway)
	a.NoGateway = !a.Gateway.IsValid()
	return err
}

func (i *initializing) askDevices(ctx context.Context, a *setup.Answers) error {
	i.Printf("A fence device, such as a BMC, cuts the power of a failed node. Give it as AGENT:PARAMETERS, for example")
	i.Printf("fence_ipmilan:ip=203.0.113.11,lanplus=1,username=admin. Omit the password: it is asked for later, without echo.")
	for _, n := range a.Nodes {
		err := i.prompt(ctx, a, "Fence device that powers off "+n.Name, "none", func(s string) error { return a.AddDevice(n.Name + "=" + strings.TrimPrefix(s, n.Name+"=")) })
		if err != nil || len(a.Devices) == 0 {
			return err
		}
	}
	return nil
}

// askPasswords asks for the passwords that the fence devices lack, so that they need not be on the command line.
func (c *call) askPasswords(ctx context.Context, a *setup.Answers) error {
	for n := 0; c.Interactive() && !c.Yes && n < len(a.Devices); n++ {
		for d := &a.Devices[n]; d.LacksPassword(); {
			password, ok := c.AskSecret(ctx, fmt.Sprintf("Password of the fence device for %s (not shown) [Enter for none]: ", cmp.Or(d.Node, "all nodes")))
			if !ok {
				return errEnded
			}
			if password == "" {
				break
			}
			if err := d.SetPassword(password); err != nil {
				c.Printf("%v", err)
			}
		}
	}
	return nil
}

func (i *initializing) repliesPath() string { return path.Join(i.target, "hb_init.answers") }

// remember leaves out an answer that contains a password, because the prompt would show it.
func (i *initializing) remember(question, answer string) {
	if i.replies != nil && redact.Text(answer) == answer {
		i.replies[question] = answer
	}
}

func (i *initializing) loadReplies(ctx context.Context) {
	i.replies = map[string]string{}
	text, _ := i.Here.ReadText(ctx, i.repliesPath())
	if json.Unmarshal([]byte(text), &i.earlier) != nil {
		i.earlier = nil
	}
}

// saveReplies ignores errors, because the answers are only a convenience.
func (i *initializing) saveReplies(ctx context.Context) {
	if data, err := json.Marshal(i.replies); err == nil && len(i.replies) > 0 && !i.Preview {
		_ = i.Here.WritePrivate(context.WithoutCancel(ctx), i.repliesPath(), string(data))
	}
}

// wantsCorrection offers the dialogue again instead of the files that it has written.
func (i *initializing) wantsCorrection(ctx context.Context, r *initRecord) bool {
	return i.Interactive() && !i.Yes && !r.begun() && len(i.earlier) > 0 && r.Options == i.optionsDigest() &&
		i.Agrees(ctx, "Correct an answer or a password of the last run, and write the files again?")
}
