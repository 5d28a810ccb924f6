package audit

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/probe"
)

// This file asks the package manager and the kernel about a service.

// Package is an installed package.
type Package struct {
	Names []string // These are its own name and that of its source.
	Files []string // They include directories.
}

// packageOf asks both managers, because a host may have the program of one without its database.
func packageOf(file string) Package {
	for _, name := range []string{file, strings.TrimPrefix(file, "/usr")} { // A package may still list a file of /usr/lib under /lib.
		found, _ := output("dpkg-query", "-S", name)
		for line := range strings.Lines(found) {
			if owner, _, _ := strings.Cut(line, ": "); !strings.Contains(owner, " ") { // Other lines are about diversions.
				names, _ := output("dpkg-query", "-W", "-f", "${Package} ${source:Package}", owner)
				files, _ := output("dpkg-query", "-L", owner)
				return Package{strings.Fields(names), strings.Split(files, "\n")}
			}
		}
		if text, err := output("rpm", "-qf", "--qf", "%{NAME}\n[%{FILENAMES}\n]", name); err == nil {
			lines := strings.Split(text, "\n")
			return Package{lines[:1], lines[1:]}
		}
	}
	return Package{}
}

// Running is what the processes of a service show.
type Running struct {
	Words     []string // These are their arguments.
	Dirs      []string // These are their working directories.
	UIDs      []string
	Listeners []sockets.Listener
}

func inspect(s writes.Service) (r Running) {
	const maxProcesses = 64
	pids, all := writes.Processes(context.Background(), []writes.Service{s})[0], sockets.Listening()
	for _, pid := range pids[:min(len(pids), maxProcesses)] { // Any of them may have ended.
		dir := fmt.Sprint("/proc/", pid)
		words, _ := os.ReadFile(dir + "/cmdline")
		cwd, _ := os.Readlink(dir + "/cwd")
		status, _ := os.ReadFile(dir + "/status")
		_, ids, _ := strings.Cut(string(status), "\nUid:\t")
		uid, _, _ := strings.Cut(ids, "\t")
		r.Words, r.Dirs, r.UIDs = append(r.Words, strings.Split(string(words), "\x00")...), append(r.Dirs, cwd), append(r.UIDs, uid)
		inodes, _ := sockets.Inodes(pid)
		for _, l := range all {
			if inodes[l.Inode] && !slices.Contains(r.Listeners, l) {
				r.Listeners = append(r.Listeners, l)
			}
		}
	}
	return r
}

// greet waits longer at the ports of mail servers, which delay their greeting to detect spam.
func greet(at netip.AddrPort) string {
	limit := time.Second
	if at.Port() == 25 || at.Port() == 587 {
		limit = 8 * time.Second
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", at.String())
	if err != nil {
		return ""
	}
	text, _ := probe.Greet(ctx, c, func(text string) bool {
		_, known := services.FindGreeting(text)
		return known
	})
	return text
}

func identity() (words []string) {
	if name, err := os.Hostname(); err == nil && !strings.HasPrefix(name, "localhost") {
		short, _, _ := strings.Cut(name, ".")
		words = append(words, short)
	}
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			words = append(words, p.Addr().String())
		}
	}
	return words
}
