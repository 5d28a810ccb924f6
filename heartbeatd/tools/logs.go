package tools

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/infile"
)

// syslogFiles are where the distributions have what goes to a facility of syslog.
var syslogFiles = []string{"/var/log/syslog", "/var/log/messages", "/var/log/daemon.log", "/var/log/kern.log"}

// Logs are what is read for a story.
type Logs struct {
	Node    string // this one, in lower case
	Record  string // the file that the daemon keeps
	Since   time.Time
	Records []timeline.Record
	Read    []string // files
	Omitted []string // sentences about what exceeded a limit and is missing from Records
}

// Files reads log files; "-" is standard input. Lines that do not say of which node they are belong to the one that most others
// of their file are of, else to this one.
func (l *Logs) Files(files []string, stdin io.Reader) error {
	for _, name := range files {
		if err := l.file(name, stdin); err != nil {
			return err
		}
		l.Read = append(l.Read, name)
	}
	return nil
}

func (l *Logs) file(name string, in io.Reader) error {
	if name != "-" {
		f, err := infile.Open(name, maxLog)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		in = f
		if info, err := f.Stat(); err == nil && info.Mode()&fs.ModeDevice != 0 {
			in = infile.Limit(f, infile.Config) // A terminal may be meant, but not /dev/urandom or a disk.
		}
	}
	if strings.HasSuffix(name, ".gz") {
		z, err := gzip.NewReader(in)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		in = z
	}
	if err := l.read(in, name, "", time.Local); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// existing are those of the files that are there.
func existing(files ...string) []string {
	return slices.DeleteFunc(files, func(f string) bool {
		st, err := os.Stat(f)
		return err != nil || !st.Mode().IsRegular()
	})
}

// Usual reads the record, the logs that ha.cf names, and those of syslog, with the ones that were rotated last.
func (l *Logs) Usual(ha *config.HA) error {
	there := existing(l.usual(ha)...)
	if open := slices.DeleteFunc(slices.Clone(there), func(f string) bool { return unix.Access(f, unix.R_OK) != nil }); len(open) > 0 {
		there = open // who is not root gets the story of the rest
	}
	if len(there) == 0 {
		return errors.New("no log found: ha.cf names no existing logfile, and syslog has no file in /var/log; try: journalctl -o short-iso | hb timeline -")
	}
	return l.Files(there, nil)
}

// usual has the files that tell most in front: their order of lines counts.
func (l *Logs) usual(ha *config.HA) (files []string) {
	all := []string{l.Record, ha.Log.DebugFile, ha.Log.LogFile}
	if ha.Log.Facility != "" {
		all = append(all, syslogFiles...)
	}
	for _, f := range all {
		if f != "" && !slices.Contains(files, f) {
			files = append(files, f+".1", f)
		}
	}
	return files
}

// Of reads the same files of another node.
func (l *Logs) Of(ctx context.Context, shell *remote.Shell, host string, ha *config.HA) error {
	var script strings.Builder
	script.WriteString("say name; uname -n\nsay zone; date +%z\n")
	fragments := shellescape.Quote(strings.Join(timeline.Fragments(), "\n"))
	for _, f := range l.usual(ha) {
		// One line more than the limit shows that older lines are missing. The empty line shows that the log exists.
		fmt.Fprintf(&script, "say log; [ ! -r %[1]s ] || { grep -a -E '%[2]s' %[1]s | grep -a -F -e %[3]s | tail -n %[4]d; echo; }\n",
			shellescape.Quote(f), bytes.Join(ofCluster, []byte("|")), fragments, maxLogLines+1)
	}
	parts, err := shell.Run(ctx, host, script.String())
	if err != nil {
		return err
	}
	name, _ := parts.Find("name")
	zone, _ := parts.Find("zone")
	loc := time.Local
	if t, err := time.Parse("-0700", strings.TrimSpace(string(zone))); err == nil && t.Format("-0700") != time.Now().Format("-0700") {
		_, offset := t.Zone()
		loc = time.FixedZone("", offset)
	}
	parts = slices.DeleteFunc(parts, func(p remote.Part) bool { return p.Name != "log" || len(p.Text) == 0 })
	if len(parts) == 0 {
		return fmt.Errorf("%s: no log found, neither the logfile of ha.cf nor a syslog file", host)
	}
	l.Read = append(l.Read, "the log of "+host)
	for _, p := range parts {
		if err := l.read(bytes.NewReader(p.Text), "a log of "+host, strings.ToLower(strings.TrimSpace(string(name))), loc); err != nil {
			return err
		}
	}
	return nil
}

// read takes the lines of one file. node is whose it is, if that is known; loc is the time zone there.
func (l *Logs) read(in io.Reader, name, node string, loc *time.Location) error {
	s, err := scanLog(in)
	if err != nil {
		return err
	}
	found := make([]timeline.Record, 0, len(s.lines))
	count := map[string]int{}
	for _, rec := range timeline.ParseFile(s.lines, time.Now(), loc) {
		switch {
		case rec.At.Before(l.Since):
			s.dropped = false // The dropped lines are even older.
		default:
			rec.At = rec.At.Local()
			found = append(found, rec)
			count[rec.Node]++
		}
	}
	if s.overlong > 0 {
		l.Omitted = append(l.Omitted, fmt.Sprintf("%s: left out %s of more than %s", name, plural(s.overlong, "line"), infile.Size(maxLogLine)))
	}
	if s.dropped {
		l.omitBefore(name, found)
	}
	delete(count, "")
	if node == "" {
		node = l.Node
		for n, c := range count {
			if c > count[node] || c == count[node] && n < node {
				node = n
			}
		}
	}
	for i := range found {
		if found[i].Node == "" {
			found[i].Node = node
		}
	}
	if len(l.Records) > 0 {
		found = timeline.Merge(l.Records, found)
	}
	if extra := len(found) - 2*maxLogLines; extra > 0 { // The logs of two nodes always fit.
		slices.SortStableFunc(found, func(a, b timeline.Record) int { return a.At.Compare(b.At) })
		found = slices.Delete(found, 0, extra)
		l.omitBefore("the logs up to "+name, found)
	}
	l.Records = found
	return nil
}

// omitBefore notes that the lines before the kept ones are missing.
func (l *Logs) omitBefore(name string, kept []timeline.Record) {
	what := "the older events"
	if len(kept) > 0 {
		what = "the events before " + kept[0].At.Format(time.DateTime)
	}
	l.Omitted = append(l.Omitted, fmt.Sprintf("%s: too many events, so only the last ones were read; %s are left out", name, what))
}

// Story puts all that was read into one order. It says whose clocks were wrong.
func (l *Logs) Story() (all []*timeline.Episode, ahead map[string]time.Duration) {
	ref := l.Node
	if !slices.ContainsFunc(l.Records, func(r timeline.Record) bool { return r.Node == ref }) && len(l.Records) > 0 {
		ref = l.Records[0].Node
	}
	for i := range l.Records {
		if l.Records[i].Node != ref { // its numbers mean other things here
			l.Records[i].Decision = timeline.Decision{}
		}
	}
	ahead = timeline.Align(l.Records, ref)
	return timeline.Episodes(l.Records), ahead
}

// logsOf begins with the configuration in dir.
func logsOf(dir, state string, since time.Time) (*Logs, *config.Config) {
	env := sysenv.Env(dir)
	c, _ := config.Load(sysenv.Files(dir), env)
	if c.HA == nil {
		c.HA = &config.HA{}
	}
	return &Logs{Node: strings.ToLower(env.Hostname), Record: filepath.Join(state, timeline.RecordName), Since: since}, c
}

// UsualStory is that of this machine, for hb_sim: all of the record, or without one what hb_timeline finds in the logs.
func UsualStory(dir, state string) (all []*timeline.Episode, err error) {
	l, c := logsOf(filepath.Clean(dir), state, time.Time{})
	if kept := existing(l.Record+".1", l.Record); len(kept) > 0 {
		err = l.Files(kept, nil)
	} else {
		l.Since = time.Now().Add(-usualSince)
		err = l.Usual(c.HA)
	}
	if err != nil {
		return nil, err
	}
	all, _ = l.Story()
	return all, nil
}
