package tools

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var timelineOptions = getopt.Table{
	{Letter: 's', Name: "since", Value: "SINCE", Help: `show events since 2h, 3d or "2026-12-18 14:00" [7d; with FILE: all]`},
	{Name: "peer", Value: "HOST", Of: "all|NODE", Help: "also read the log of HOST, or of all nodes in ha.cf, over ssh"},
	{Name: "json", Help: "print one line of JSON"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var timelineUsageText = `usage: hb timeline [-s SINCE] [--peer HOST|all] [--json] [FILE...]
Summarizes the cluster's logs: who ran which command, which node or service failed, what was stopped and started where,
and how long each outage lasted. Without FILE, it reads the daemon's event record, the logs named in ha.cf, and the syslog files.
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
	asJSON := false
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
		case o.Long == "json":
			asJSON = true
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
	all = timeline.WithOperators(l.Records, all)
	nameGroups(all, resourcesInUse(c))
	if asJSON { // The logs of scripts and of other releases may contain secrets.
		err = json.NewEncoder(stdout).Encode(map[string][]timeline.Event{"events": timeline.Events(all, c.Secrets().Output)})
	} else if len(all) > 0 {
		err = printStory(stdout, l, all, ahead, c.Secrets())
	}
	switch {
	case err != nil:
		return p.Refuse("%v", err)
	case len(all) == 0:
		_, _ = fmt.Fprintf(stderr, "hb timeline: no events found in %s\n", strings.Join(l.Read, ", "))
		return timelineNone
	}
	return timelineStory
}

func printStory(out io.Writer, l *Logs, all []*timeline.Episode, ahead map[string]time.Duration, secrets *redact.Set) error {
	var story strings.Builder
	for _, n := range slices.Sorted(maps.Keys(ahead)) {
		fmt.Fprintf(&story, "the clock of %s is %s; its times are corrected\n", n, aheadText(ahead[n]))
	}
	if err := timeline.Print(&story, all); err != nil {
		return err
	}
	logged := slices.DeleteFunc(slices.Clone(l.Records), func(r timeline.Record) bool { return timeline.IsOfCommand(r.Text) })
	if len(logged) > 0 && !slices.ContainsFunc(logged, func(r timeline.Record) bool { return r.Node != logged[0].Node }) {
		fmt.Fprintf(&story, "These are only the events that %s logged; --peer=all adds the other nodes.\n", logged[0].Node)
	}
	width, _ := host.Display(out)
	_, err := io.WriteString(out, foldStory(secrets.Lines(story.String()), width))
	return err
}

// foldStory continues a long line below the column of the nodes. It divides no word.
func foldStory(story string, width int) string {
	const indent = "               "
	var b strings.Builder
	for line := range strings.Lines(story) {
		for line = strings.TrimSuffix(line, "\n"); len(line) > max(width, 2*len(indent)); {
			end := strings.LastIndexByte(line[:max(width, 2*len(indent))+1], ' ')
			if comma := strings.LastIndex(line[:end+1], ", "); comma > 2*len(indent) {
				end = comma + 1
			} else if end <= len(indent) {
				break
			}
			b.WriteString(line[:end] + "\n")
			line = indent + line[end+1:]
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}

// TimelineNeedsRoot reports whether hb timeline would read more than the event record, or cannot read that.
func TimelineNeedsRoot(args []string, state string) bool {
	p := timelineOptions.Command("", "", args, io.Discard, io.Discard)
	for o := range p.Options {
		if o.Long == "peer" {
			return true
		}
	}
	return len(p.Operands()) > 0 || unix.Access(filepath.Join(state, timeline.RecordName), unix.R_OK) != nil
}

// resourcesInUse asks the daemon if the caller may not read the files.
func resourcesInUse(c *config.Config) *config.Haresources {
	if host.IsRoot() || c.Resources != nil && slices.ContainsFunc(c.Resources.Groups, func(g config.Group) bool { return g.Name != "" }) {
		return c.Resources
	}
	v, _ := ctl.View(context.Background(), config.ControlSocket)
	all := &config.Haresources{}
	for _, g := range v.Groups {
		line, _ := config.ParseHaresources(config.HaresourcesName, []byte(g.Home+" "+strings.Join(g.Resources, " ")+"\n"), []string{g.Home}, config.Env{})
		for _, parsed := range line.Groups {
			parsed.Name = g.Name
			all.Groups = append(all.Groups, parsed)
		}
	}
	return all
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
	if at, _, ok := typed.Moment(s, now); ok {
		return at, nil
	}
	return time.Time{}, fmt.Errorf("-s %q is not a valid time; use 2h, 3d or \"%s\"", s, now.Format("2006-01-02 15:04"))
}

func aheadText(d time.Duration) string {
	if d < 0 {
		return (-d).Round(time.Second).String() + " behind"
	}
	return d.Round(time.Second).String() + " ahead"
}
