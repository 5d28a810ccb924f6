package drbd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	drbdconf "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/status/drbddiff"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
)

// This file finds what works now but would change or fail at the next boot or connection. Only drbdd reports enough for that.

// settingsEvery is the shortest time between two comparisons with drbd.conf while they find nothing.
const settingsEvery = 9 * time.Second

// difference is one between drbd.conf and what runs.
type difference struct{ kind, subject, text, remedy string }

const adjustNeeded = "drbd_adjust_needed"

// watchSettings examines the readings of Run. It has its own goroutine, because drbd.conf may be on a disk that hangs.
func (w *Watch) watchSettings(ctx context.Context) {
	var reported []problem.Trouble
	for {
		var running []control.Resource
		select {
		case running = <-w.readings:
		case <-ctx.Done():
			return
		}
		list := slices.Concat(keyTroubles(w.o.Node, running, time.Now()), waitTroubles(w.o.Node, running), fileTroubles(w.o.Node, running),
			storeTroubles(w.o.Node, w.o.Backups, running))
		for _, d := range differences(w.o.Node, drbdenv.MainFile(), w.uses, running) {
			list = append(list, problem.Trouble{Kind: d.kind, Subject: d.subject, Text: d.text}.Advise(problem.InBrackets, d.remedy))
		}
		if !slices.Equal(list, reported) {
			reported = list
			w.o.Post(cluster.HostTroubles{Source: "drbd settings", List: list})
		}
		pause := settingsEvery
		if len(list) > 0 {
			pause = mirrorSoon
		}
		pace.Sleep(ctx, pause)
	}
}

// Unapplied returns the findings of hb_check about the differences between this host's drbd.conf and its drbdd.
func Unapplied(ctx context.Context, c *config.Config) (found config.Findings) {
	answer, err := askDrbdd(ctx)
	if err != nil || c.Resources == nil {
		return nil
	}
	var uses []Use
	for _, g := range c.Resources.Groups {
		uses = append(uses, Uses(resource.FromConfig(g))...)
	}
	for _, d := range differences(c.HA.Node, drbdenv.MainFile(), uses, answer.Resources) {
		found = append(found, config.Finding{Level: config.Warn, Stage: config.StageCheck, Text: d.text, Remedy: d.remedy})
	}
	return found
}

func differences(node, file string, uses []Use, running []control.Resource) (list []difference) {
	if _, err := os.Stat(kernelProc); len(running) == 0 && (len(uses) > 0 || err == nil) {
		return nil // The groups report that their mirrors are down, or the kernel has the mirrors.
	}
	if _, err := os.Stat(file); err != nil { // The resources were set up from another file.
		return nil
	}
	conf, found := drbdenv.Load(file, nil, drbdenv.System())
	if len(found.AtLeast(drbdconf.Error)) > 0 {
		if len(running) == 0 {
			return nil // This node may not use DRBD.
		}
		return []difference{{adjustNeeded, file, fmt.Sprintf("%s on %s has errors, so drbdadm cannot manage the mirrors", file, node), `"drbdadm dump" shows them`}}
	}
	add := func(name, text string) {
		list = append(list, difference{adjustNeeded, name, fmt.Sprintf("drbd.conf is not applied on %s: %s %s", node, name, text), fmt.Sprintf(`run "drbdadm adjust %s" on %s`, name, node)})
	}
	for _, r := range conf.Resources {
		switch i := slices.IndexFunc(running, func(s control.Resource) bool { return s.View.Name == r.Name }); {
		case r.Ignored || r.Me == nil:
		case i >= 0 && r.Me.Kind == drbdconf.On && !r.Me.Has(drbdenv.Hostname()):
			list = append(list, difference{"host_name_changed", running[i].Host, fmt.Sprintf("drbd.conf has no section for the new host name of %s, so %s would not start again", node, r.Name),
				fmt.Sprintf(`run "hostnamectl set-hostname %s" on %s`, running[i].Host, node)})
		case i >= 0:
			if names := drbddiff.Unapplied(conf, r, running[i]); len(names) > 0 {
				add(r.Name, "runs with other settings for "+strings.Join(names, ", "))
			}
		case !r.Stacked && !slices.ContainsFunc(uses, func(u Use) bool { return u.resource != "all" && u.Covers(r.Name) }):
			add(r.Name, "is not up") // A mirror that a group names is reported with that group.
		}
	}
	for _, s := range running {
		if name := s.View.Name; conf.Resource(name) == nil && !isBeingAdded(name) {
			list = append(list, difference{adjustNeeded, name, fmt.Sprintf("%s is up on %s, but drbd.conf no longer has it", name, node),
				fmt.Sprintf(`restore it, or run "drbdsetup down %s" on %s`, name, node)})
		}
	}
	return list
}

// isBeingAdded reports whether hb add is still filling a mirror, for which it uses a file of its own. That becomes a
// link shortly before drbd.conf gets the mirror.
func isBeingAdded(resource string) bool {
	info, err := os.Lstat("/run/hb_init/" + resource + ".conf")
	return err == nil && (info.Mode().IsRegular() || time.Since(info.ModTime()).Abs() < time.Minute)
}

// keyTroubles reports the certificates of a node once, although all its mirrors use them.
func keyTroubles(node string, running []control.Resource, now time.Time) (list []problem.Trouble) {
	for _, r := range running {
		switch c := r.Certificates; {
		case c.Problem != "":
			return []problem.Trouble{{Kind: "tls_keys_unusable", Subject: node,
				Text: fmt.Sprintf("mirror %s could not reconnect on %s: %s", r.View.Name, node, c.Problem)}}
		case !c.Expires.IsZero() && c.Expires.Sub(now) < tlskeys.ExpiryWarning:
			list = []problem.Trouble{{Kind: "tls_certificate_expiring", Subject: node,
				Text: fmt.Sprintf("the TLS certificate in %s on %s expires on %s (renew it, or the mirrors cannot reconnect)", c.File, node, c.Expires.UTC().Format(time.DateOnly))}}
		}
	}
	return list
}
