package tools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/redact"
)

// This file has the questions of hb_init.

var errEnded = errors.New("interrupted; nothing was written")

// prompt asks until take accepts the answer. An empty answer means preset, and "none" means no answer at all.
func (i *initializing) prompt(a *setup.Answers, question, preset string, take func(string) error) error {
	optional := preset != ""
	preset = cmp.Or(i.earlier[question], preset)
	for before := *a; ; *a = before {
		switch preset {
		case "":
			_, _ = fmt.Fprintf(i.stdout, "%s: ", question)
		case "none":
			_, _ = fmt.Fprintf(i.stdout, "%s [Enter for none]: ", question)
		default:
			_, _ = fmt.Fprintf(i.stdout, "%s [%s]: ", question, preset)
		}
		line, ok := readAnswer(i.ctx, i.in)
		if !ok {
			i.say("")
			return errEnded
		}
		if line = cmp.Or(line, preset); line == "none" && optional {
			i.remember(question, line)
			return nil
		}
		err := take(line)
		if err == nil {
			i.remember(question, line)
			return nil
		}
		i.say("%s", redact.Text(err.Error()))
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
func (i *initializing) ask(a *setup.Answers, option string) error {
	if len(a.Nodes) == 1 && (option == "fence" || option == "witness") {
		return nil
	}
	switch option {
	case "node":
		return i.askNodes(a)
	case "vip":
		return i.prompt(a, "Virtual IP with its prefix length, such as 192.0.2.10/24", "none", a.SetAddress)
	case "service":
		return i.prompt(a, "Services (systemd units or resource scripts) in start order, such as postgresql", "none", eachWord(a.AddService))
	case "drbd":
		return i.askDisk(a)
	case "replication":
		return i.askReplication(a)
	case "gateway":
		return i.askGateway(a)
	case "fence":
		return i.askDevices(a)
	case "witness":
		return i.prompt(a, "Witness host (tie-breaker)", "none", a.SetWitness)
	case "alert":
		if hasMailer() {
			return i.prompt(a, "Mail address or program for alerts, or none for the system log", "root", a.AddAlert)
		}
		i.say("This machine cannot send mail. Without an alert program, alerts go to the system log.")
		return i.prompt(a, "Program for alerts", "none", a.AddAlert)
	}
	return nil
}

func (i *initializing) askNodes(a *setup.Answers) error {
	preset := ""
	if nets := ownNetworks(); len(nets) > 0 {
		preset = strings.ToLower(sysenv.Env(i.dir).Hostname) + "=" + nets[0].Addr().String()
	}
	for len(a.Nodes) < 2 {
		question := "Preferred node, which has the data, as NAME=ADDRESS"
		if len(a.Nodes) > 0 {
			question, preset = "Standby node, as NAME=ADDRESS", "none"
		}
		if err := i.prompt(a, question, preset, eachWord(func(s string) error { return a.AddNode(i.withAddress(s)) })); err != nil || preset == "none" {
			return err
		}
	}
	return nil
}

// lookupHost is replaced in tests.
var lookupHost = net.DefaultResolver.LookupNetIP

// withAddress completes the name of a node with the address to which it resolves.
func (i *initializing) withAddress(node string) string {
	if strings.Contains(node, "=") || net.ParseIP(node) != nil {
		return node
	}
	ctx, cancel := context.WithTimeout(i.ctx, 3*time.Second)
	defer cancel()
	found, _ := lookupHost(ctx, "ip4", node[strings.Index(node, "@")+1:])
	if found = slices.DeleteFunc(found, netip.Addr.IsLoopback); len(found) == 1 {
		node += "=" + found[0].Unmap().String()
		i.say("Using %s.", node)
	}
	return node
}

func (i *initializing) askDisk(a *setup.Answers) error {
	if len(a.Nodes) > 2 {
		return nil
	}
	if disks := i.blankDisks(); len(disks) > 0 {
		i.say("These disks of this machine look unused: %s", strings.Join(disks, ", "))
	}
	disk := ""
	err := i.prompt(a, "Disk for the DRBD mirror, with the same name on both nodes, such as /dev/sdb", "none", func(s string) error {
		if strings.Contains(s, ":/") {
			return a.SetDisk(s)
		}
		trial := *a
		if trial.SetDisk(s+":/srv") != nil {
			return fmt.Errorf("%q is not a valid disk; give the path of a block device", s)
		}
		disk = s
		return nil
	})
	for err == nil && disk != "" && a.Disk == "" {
		err = i.prompt(a, "Data directory, which is copied onto the mirror and becomes its mount point", a.DataDir(), func(s string) error { return a.SetDisk(disk + ":" + s) })
	}
	return err
}

func (i *initializing) askReplication(a *setup.Answers) error {
	for n := 0; a.Disk != "" && n < len(a.Nodes); {
		node, preset := a.Nodes[n], ""
		if n == 0 {
			preset = otherAddress(node.Addr).String()
		} else if first := a.Nodes[0]; first.Replication == first.Addr {
			preset = node.Addr.String()
		}
		err := i.prompt(a, "Replication address of "+node.Name+", preferably on a direct link", preset, func(s string) error { return a.SetReplication(node.Name + "=" + s) })
		if err != nil || !a.Nodes[0].Replication.IsValid() {
			return err
		}
		if a.Nodes[n].Replication.IsValid() {
			n++
		}
	}
	return nil
}

// otherAddress returns this machine's address on a second network. It returns addr if there is none, or if addr is not ours.
func otherAddress(addr netip.Addr) netip.Addr {
	other, ours := addr, false
	for _, p := range ownNetworks() {
		ours = ours || p.Addr() == addr
		if other == addr && !p.Contains(addr) {
			other = p.Addr()
		}
	}
	if !ours {
		return addr
	}
	return other
}

func (i *initializing) askGateway(a *setup.Answers) error {
	if len(a.Nodes) != 2 {
		return nil
	}
	question, preset := "Gateway to ping; losing it causes a failover", "none"
	if gw := gatewayOf(a); gw.IsValid() {
		question, preset = question+" (or none)", gw.String()
	}
	err := i.prompt(a, question, preset, a.SetGateway)
	a.NoGateway = !a.Gateway.IsValid()
	return err
}

func (i *initializing) askDevices(a *setup.Answers) error {
	i.say("A fence device, such as a BMC, cuts the power of a failed node. Give it as AGENT:PARAMETERS, for example")
	i.say("fence_ipmilan:ip=203.0.113.11,lanplus=1,username=admin. Omit the password: it is asked for later, without echo.")
	for _, n := range a.Nodes {
		err := i.prompt(a, "Fence device that powers off "+n.Name, "none", func(s string) error { return a.AddDevice(n.Name + "=" + strings.TrimPrefix(s, n.Name+"=")) })
		if err != nil || len(a.Devices) == 0 {
			return err
		}
	}
	return nil
}

// askPasswords asks for the passwords that the fence devices lack, so that they need not be on the command line.
func (i *initializing) askPasswords(a *setup.Answers) error {
	for n := 0; i.person && !i.yes && n < len(a.Devices); n++ {
		for d := &a.Devices[n]; d.LacksPassword(); {
			password, ok := i.readSecret(fmt.Sprintf("Password of the fence device for %s (not shown) [Enter for none]: ", cmp.Or(d.Node, "all nodes")))
			if !ok {
				return errEnded
			}
			if password == "" {
				break
			}
			if err := d.SetPassword(password); err != nil {
				i.say("%v", err)
			}
		}
	}
	return nil
}

// readSecret reads a line from the terminal without echo, and keeps the spaces at its ends.
func (i *initializing) readSecret(question string) (string, bool) {
	fd := int(i.stdin.(*os.File).Fd())
	if normal, err := unix.IoctlGetTermios(fd, unix.TCGETS); err == nil {
		silent := *normal
		silent.Lflag &^= unix.ECHO
		_ = unix.IoctlSetTermios(fd, unix.TCSETS, &silent)
		defer func() { _ = unix.IoctlSetTermios(fd, unix.TCSETS, normal) }()
	}
	_, _ = fmt.Fprint(i.stdout, question)
	defer i.say("")
	line, ok := readLine(i.ctx, i.in)
	return strings.TrimRight(line, "\r\n"), ok
}
