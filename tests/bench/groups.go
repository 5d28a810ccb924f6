//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// ownScript is a resource script as short as they get. Its state is a file.
const ownScript = `#!/bin/sh
f=/run/own-$1
case $2 in
start) : >"$f" ;;
stop) rm -f "$f" ;;
status) [ -f "$f" ] && echo running || echo stopped ;;
esac
`

// besideSlow has one more group, which comes first and takes 60 s to start. It is not waited for.
const besideSlow = "scripts beside a slow one"

// manyGroups measures the take-over of a node that had many groups, from the word that it is dead
// to the end of the last script.
func (p *plan) manyGroups() error {
	fmt.Printf("\nTake-over of %d groups, medians of %d\n", p.groups, p.few())
	tab := newTable("", "ms")
	for _, prog := range p.programs {
		h, ok := prog.(heartbeat)
		if !ok {
			continue
		}
		for _, kind := range []string{"addresses", "scripts", "scripts that wait 50 ms", besideSlow} {
			progress("groups: %s, %s, %d power cuts", h.name(), kind, p.few())
			var all []time.Duration
			for range p.few() {
				d, err := takeMany(h, kind, p.groups, p.ext)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", h.name(), kind, err)
				}
				all = append(all, d)
			}
			figures.RecordTimes(all, "groups", kind, h.name())
			tab.row(h.name()+", "+kind, spread(all, func(d time.Duration) time.Duration { return d }))
		}
	}
	tab.print()
	return nil
}

func takeMany(h heartbeat, kind string, groups int, ext string) (time.Duration, error) {
	o := h.options(slow)
	var lines strings.Builder
	if kind == besideSlow {
		lines.WriteString("node1 Slow::slow\n")
		o.Files["resource.d/Slow"] = strings.Replace(ownScript, "start) ", `start) [ "$(uname -n)" = node1 ] || sleep 60; `, 1)
	}
	for i := range groups {
		if kind == "addresses" {
			fmt.Fprintf(&lines, "node1 IPaddr2::10.99.%d.%d/16/eth0\n", i/250, i%250+1)
		} else {
			fmt.Fprintf(&lines, "node1 Own::%d\n", i)
		}
	}
	o.Files["haresources"] = lines.String()
	o.Files["resource.d/Own"] = ownScript
	if strings.Contains(kind, "wait") {
		o.Files["resource.d/Own"] = strings.Replace(ownScript, "start) ", "start) sleep 0.05; ", 1)
	}
	if ext != "" && h.name() == "ours" {
		o.Files["haext.cf"] = ext + "\n"
	}
	l, err := lab.New(o)
	if err != nil {
		return 0, err
	}
	defer l.Close()
	for _, n := range l.Nodes {
		if err := h.start(n); err != nil {
			return 0, err
		}
	}
	if err := testkit.Wait(3*time.Minute, "both nodes settled", func() bool {
		return h.ready(l) && l.Nodes[0].Holding() != "none"
	}); err != nil {
		return 0, logged(l, err)
	}
	at, err := l.Nodes[0].PowerCut()
	if err != nil {
		return 0, err
	}
	dead, err := l.Nodes[1].WaitLog(at, h.deadText(l.Nodes[0]), 10*time.Second)
	if err != nil {
		return 0, err
	}
	if kind != "addresses" {
		end, err := lastStart(l.Nodes[1], groups)
		return end.Sub(dead.Time), err
	}
	end, err := l.Nodes[1].WaitLog(at, "mach_down takeover complete for node", 3*time.Minute)
	return end.Time.Sub(dead.Time), err
}

// lastStart waits until so many of the quick scripts have started, and returns when the last one did.
func lastStart(n *lab.Node, count int) (time.Time, error) {
	var stamps []string
	if err := testkit.Wait(3*time.Minute, "all groups run", func() bool {
		stamps = strings.Fields(n.Run("sh", "-c", "sleep 1; stat -c %.6Y /run/own-[0-9]* 2>/dev/null | tr -d .").Out)
		return len(stamps) == count
	}); err != nil {
		return time.Time{}, err
	}
	micros, err := strconv.ParseInt(slices.Max(stamps), 10, 64)
	return time.UnixMicro(micros), err
}
