package tools

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/getopt"
)

var timelineOptions = getopt.Table{
	{Letter: 's', Name: "since", Value: "SINCE", Help: `show events since 2h, 3d or "2026-12-18 14:00" [7d; with FILE: all]`},
	{Name: "peer", Value: "HOST", Of: "all|NODE", Help: "also read the log of HOST, or of all nodes in ha.cf, over ssh"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var timelineUsageText = `usage: hb timeline [-s SINCE] [--peer HOST|all] [FILE...]
Summarizes the cluster's logs: which node or service failed, what was stopped and started where, and how long each
outage lasted. Without FILE, it reads the daemon's event record, the logs named in ha.cf, and the syslog files.
It reads logs of heartbeatd and of Heartbeat 3.0.6. If FILE is -, it reads standard input.

` + timelineOptions.Help(22) + `
Exit code: 0 events were found; 1 no events were found; 2 usage error, or a log cannot be read.
`

// Exit codes of hb_timeline.
const (
	timelineStory = 0
	timelineNone  = 1
)

// usualSince is how far back the logs of this machine are read.
const usualSince = 7 * 24 * time.Hour

// HbTimeline is hb_timeline [-s SINCE] [--peer HOST] [FILE...]. dir is the directory of the configuration, state that of the record.
// It returns the exit code.
func HbTimeline(args []string, dir, state string, stdin io.Reader, stdout, stderr io.Writer) int {
	var since time.Time
	var peers []string
	p := timelineOptions.Command("hb timeline", timelineUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Short == 's':
			var err error
			if since, err = parseSince(o.Arg, time.Now()); err != nil {
				return p.Refuse("%v", err)
			}
		case o.Long == "peer":
			peers = append(peers, o.Arg)
		}
	}
	if p.Done {
		return p.Exit
	}
	files := p.Operands()
	if since.IsZero() && len(files) == 0 {
		since = time.Now().Add(-usualSince)
	}
	l, c := logsOf(dir, state, since)
	var err error
	if len(files) > 0 {
		err = l.Files(files, stdin)
	} else {
		err = l.Usual(c.HA)
	}
	if err != nil && len(peers) == 0 {
		return p.Refuse("%v", err)
	}
	if len(peers) > 0 {
		if err := readPeers(l, c, peers, isPerson(stdin), stderr); err != nil {
			return p.Refuse("%v", err)
		}
	}
	for _, text := range l.Omitted {
		_, _ = fmt.Fprintf(stderr, "hb timeline: %s\n", text)
	}
	all, ahead := l.Story()
	if len(all) == 0 {
		_, _ = fmt.Fprintf(stderr, "hb timeline: no events found in %s\n", strings.Join(l.Read, ", "))
		return timelineNone
	}
	for _, n := range slices.Sorted(maps.Keys(ahead)) {
		_, _ = fmt.Fprintf(stdout, "the clock of %s is %s; its times are corrected\n", n, aheadText(ahead[n]))
	}
	nameGroups(all, c.Resources)
	var story strings.Builder // the logs of scripts and of other releases may contain secrets
	if err = timeline.Print(&story, all); err == nil {
		_, err = io.WriteString(stdout, c.Secrets().Lines(story.String()))
	}
	if err != nil {
		return p.Refuse("%v", err)
	}
	if n := l.Records[0].Node; !slices.ContainsFunc(l.Records, func(r timeline.Record) bool { return r.Node != n }) {
		_, _ = fmt.Fprintf(stdout, "These are only the events that %s logged; use --peer=all to include the other nodes.\n", n)
	}
	return timelineStory
}

// nameGroups gives each step the name of its group, unless several groups have its resource.
func nameGroups(all []*timeline.Episode, file *config.Haresources) {
	if file == nil {
		return
	}
	names := map[[2]string]string{}
	for _, g := range file.Groups {
		for _, r := range g.Resources {
			key := [2]string{strings.TrimSuffix(r.Script, ".service"), strings.Join(r.Args, " ")}
			if other, seen := names[key]; seen && other != g.Name {
				names[key] = ""
			} else {
				names[key] = g.Name
			}
		}
	}
	for _, e := range all {
		for i, s := range e.Steps {
			e.Steps[i].Group = names[[2]string{s.Resource, s.Args}]
		}
	}
}

// readPeers goes on when one of several nodes does not answer.
func readPeers(l *Logs, c *config.Config, peers []string, person bool, stderr io.Writer) error {
	if slices.Contains(peers, "all") {
		peers = nil
	}
	hosts, err := otherNodes(c, peers)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
	defer stop()
	shell := remote.Open(person)
	defer shell.Close()
	for _, h := range hosts {
		if err := l.Of(ctx, shell, h, c.HA); err != nil {
			_, _ = fmt.Fprintf(stderr, "hb timeline: %v\n", err)
		}
	}
	if len(l.Read) == 0 {
		return fmt.Errorf("no log could be read")
	}
	return nil
}

// parseSince reads 2h, 3d, or a day with or without a time.
func parseSince(s string, now time.Time) (time.Time, error) {
	if d, ok := typed.Time(s); ok && d > 0 {
		return now.Add(-d), nil
	}
	for _, form := range []string{"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02"} {
		if t, err := time.ParseInLocation(form, s, time.Local); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("-s %q is not a valid time; use 2h, 3d or \"%s\"", s, now.Format("2006-01-02 15:04"))
}

func aheadText(d time.Duration) string {
	if d < 0 {
		return (-d).Round(time.Second).String() + " behind"
	}
	return d.Round(time.Second).String() + " ahead"
}
