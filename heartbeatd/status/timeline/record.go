// Package timeline makes the story of a cluster of its logs: who died, what moved where, how long it was away.
//
// Lines of Heartbeat and of heartbeatd, of syslog and of log files become Records (record.go); the clocks of the nodes are
// compared by what both of them log at the same moment (align.go); and what happens close together is an Episode
// (episode.go). The daemon keeps the lines that matter in a record of its own (entry.go). The package is pure.
package timeline

import (
	"encoding/json"
	"regexp"
	"strings"
	"time"
)

// Record is a line of a log.
type Record struct {
	At      time.Time
	Node    string // "": the line does not say
	Program string // heartbeat, ResourceManager, mach_down, kernel, drbdd, ...
	Process string // its number
	Text    string // without the level in front of it
	Fine    bool   // the time has parts of a second
	Decision
}

var (
	// "Dec 18 14:55:02 serv-a heartbeat: [48]: info: TEXT", and what syslog daemons make of it
	syslogLine = regexp.MustCompile(`^(?:<[0-9]+>)?([A-Z][a-z]{2} [ 0-9][0-9] [0-9:]{8}|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}(?:[.,][0-9]+)?(?:Z|[+-][0-9]{2}:?[0-9]{2})) (\S+) ([^ :]+):? (.*)$`)
	// "2026/12/18_14:55:02  harc(default)[52]:    info: TEXT", of scripts in the log file
	scriptLine = regexp.MustCompile(`^([0-9]{4}/[0-9]{2}/[0-9]{2}_[0-9:]{8}) +([^ :]+):? +(.*)$`)
	// "harc(default)[52]:	2026/12/18_14:55:02 info: TEXT", in the debug file, and "heartbeat[48]: ..." with syslogmsgfmt off
	debugLine = regexp.MustCompile(`^([^ :]+):\s+([0-9]{4}/[0-9]{2}/[0-9]{2}_[0-9:]{8}) (.*)$`)

	yearlessLine  = regexp.MustCompile(`^(?:<[0-9]+>)?[A-Z][a-z]{2} `)
	processNumber = regexp.MustCompile(`\[([0-9]+)\]:? *`)
	levelWord     = regexp.MustCompile(`^(?:EMERG|ALERT|CRIT|ERROR|WARN|WARNING|notice|info|INFO|debug|DEBUG): +`)
)

const scriptStamp = "2006/01/02_15:04:05"

// Parse reads a line. now tells the year, which syslog leaves out; loc is where the machine is.
func Parse(line string, now time.Time, loc *time.Location) (r Record, ok bool) {
	line = strings.TrimRight(line, "\r\n")
	if strings.HasPrefix(line, "{") {
		return parseJSON(line, loc)
	}
	var err error
	if m := scriptLine.FindStringSubmatch(line); m != nil {
		r.At, err = time.ParseInLocation(scriptStamp, m[1], loc)
		r.Program, r.Text = m[2], m[3]
	} else if m := debugLine.FindStringSubmatch(line); m != nil {
		r.At, err = time.ParseInLocation(scriptStamp, m[2], loc)
		r.Program, r.Text = m[1], m[3]
	} else if m := syslogLine.FindStringSubmatch(line); m != nil {
		r.At, r.Fine, err = stamp(m[1], now, loc)
		r.Node, r.Program, r.Text = strings.ToLower(m[2]), m[3], m[4]
	} else {
		return r, false
	}
	for at := processNumber.FindStringSubmatchIndex(r.Text); at != nil && at[0] == 0; at = processNumber.FindStringSubmatchIndex(r.Text) {
		r.Process, r.Text = r.Text[at[2]:at[3]], r.Text[at[1]:]
	}
	if m := processNumber.FindStringSubmatch(r.Program); m != nil && r.Process == "" {
		r.Process = m[1]
	}
	r.Program, _, _ = strings.Cut(r.Program, "(")
	r.Program, _, _ = strings.Cut(r.Program, "[")
	r.Text = strings.TrimPrefix(levelWord.ReplaceAllString(r.Text, ""), "glib: ")
	return r, err == nil
}

// stamp reads the time of syslog, with its year or without.
func stamp(s string, now time.Time, loc *time.Location) (at time.Time, fine bool, err error) {
	if s[0] >= '0' && s[0] <= '9' {
		for _, form := range []string{"2006-01-02T15:04:05.999999999Z07:00", "2006-01-02T15:04:05.999999999Z0700"} {
			if at, err = time.Parse(form, strings.Replace(s, ",", ".", 1)); err == nil {
				return at.In(loc), strings.ContainsAny(s, ".,"), nil
			}
		}
		return at, false, err
	}
	// Read with a year that has a February 29.
	at, err = time.ParseInLocation("2006 Jan _2 15:04:05", "2000 "+s, loc)
	if err != nil {
		return at, false, err
	}
	return lastBefore(at, now.Add(24*time.Hour)), false, nil
}

// parseJSON reads what heartbeatd writes with logformat json, and into its record.
func parseJSON(line string, loc *time.Location) (r Record, ok bool) {
	var j struct {
		Entry
		Script string
	}
	if json.Unmarshal([]byte(line), &j) != nil || j.Time.IsZero() {
		return r, false
	}
	program, _, _ := strings.Cut(j.Entity+j.Script, "(")
	return Record{At: j.Time.In(loc), Node: strings.ToLower(j.Host), Program: program, Text: levelWord.ReplaceAllString(j.Text, ""), Fine: true, Decision: j.Decision}, true
}
