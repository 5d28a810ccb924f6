package timeline

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file adds what is no failover: the commands of operators, maintenance and backups.

// hb adds these lines to the record of each node. The host of a line is the node that runs the command.
const (
	commandBy = "command by "
	// CommandChanged is followed by one path.
	CommandChanged = "command has changed "
	CommandEnded   = "command has ended"
	CommandFailed  = "command has failed"
)

// CommandBegins returns the first line of a command.
func CommandBegins(account, command string) string { return commandBy + account + ": " + command }

// BackOnPeer returns the line for an outage whose end the node has not logged itself.
func BackOnPeer(group, peer string, outage time.Duration) string {
	return fmt.Sprintf("group %s is back on %s after %s", group, peer, outage)
}

// BackupOnPeer returns the line for a peer's good backup.
func BackupOnPeer(group, peer string) string {
	return "the backup of group " + group + " has succeeded on " + peer
}

// IsOfCommand reports whether hb has written a line.
func IsOfCommand(text string) bool {
	return strings.HasPrefix(text, commandBy) || strings.HasPrefix(text, CommandChanged) || text == CommandEnded || text == CommandFailed
}

var (
	maintenanceOn  = regexp.MustCompile(`^((\S+) is in maintenance(?: \(.*\))?): (?:heartbeat does not start|it neither releases nor takes over groups$)`)
	maintenanceOff = regexp.MustCompile(`^maintenance mode on (\S+) has ended`)
	backedUp       = regexp.MustCompile(`^the backup of group (\S+) has (?:succeeded(?: on (\S+))?$|failed: (.*))`)
	backOnPeer     = regexp.MustCompile(`^group (\S+) is back on (\S+) after (\S+)$`)
)

// Kind says what an Episode is about.
type Kind string

// These are the kinds.
const (
	OfCluster     Kind = "cluster"
	OfCommand     Kind = "command"
	OfMaintenance Kind = "maintenance"
	OfBackup      Kind = "backup"
)

// Command is a verb of hb that has begun its first step.
type Command struct {
	Account string   `json:"account"`
	Node    string   `json:"node"`
	Line    string   `json:"line"`
	Result  string   `json:"result"` // It is done, failed, or unknown.
	Changed []string `json:"changed,omitempty"`

	end time.Time
}

// WithOperators returns the episodes together with the commands, the maintenance and the backups of their records.
// A command takes the place of the reloads and the ResourceManager calls that it has caused.
func WithOperators(records []Record, episodes []*Episode) (all []*Episode) {
	merged := slices.Concat(sideEpisodes(records), episodes)
	slices.SortStableFunc(merged, func(a, b *Episode) int { return a.At.Compare(b.At) })
	var command *Episode
	for _, e := range merged {
		during := command != nil && e.At.Sub(command.Command.end) <= atOnce
		switch {
		case e.Kind == OfCommand:
			command = e
		case during && e.isMeans():
			command.absorb(e)
			continue
		case during && (e.Kind == OfMaintenance || strings.Contains(e.Event, " standby ")):
			e.Command = command.Command
		}
		all = append(all, e)
	}
	for _, r := range records {
		addReportedOutage(all, r)
	}
	return all
}

// addReportedOutage gives the line of BackOnPeer to the episode before it, unless the logs have that peer's own steps.
func addReportedOutage(all []*Episode, r Record) {
	m := backOnPeer.FindStringSubmatch(r.Text)
	if m == nil {
		return
	}
	away, err := time.ParseDuration(m[3])
	before, _ := slices.BinarySearchFunc(all, r.At, func(e *Episode, at time.Time) int { return e.At.Compare(at) })
	var cause *Episode
	for _, e := range slices.Backward(all[:before]) {
		if r.At.Sub(e.At) > away+together || err != nil {
			break
		}
		if slices.ContainsFunc(e.Steps, func(s Step) bool { return s.Node == m[2] }) {
			return
		}
		if cause == nil && (e.Kind == OfCluster || e.Kind == OfCommand) {
			cause = e
		}
	}
	if cause != nil {
		cause.reported, cause.Fine = append(cause.reported, Outage{Group: m[1], Away: away}), true
	}
}

// isMeans reports whether an episode is only the way in which a verb does its work.
func (e *Episode) isMeans() bool {
	return e.Cause == "" && len(e.Steps) > 0 || strings.HasPrefix(e.Cause, "heartbeat was reloaded") || strings.HasPrefix(e.Cause, "ResourceManager ")
}

func (e *Episode) absorb(part *Episode) {
	e.Number, e.Fine = cmp.Or(e.Number, part.Number), e.Fine || part.Fine
	e.Notes, e.MoreNotes = append(e.Notes, part.Notes...), e.MoreNotes+part.MoreNotes
	if len(part.Steps) == 0 {
		return
	}
	if !e.Lost {
		e.Lost, e.gone = part.Lost, part.gone
	}
	e.Steps = append(e.Steps, part.Steps...)
	if e.Ended = e.Steps[len(e.Steps)-1].Op == "start"; e.Lost {
		e.Away = max(part.Away, e.Steps[len(e.Steps)-1].ready().Sub(e.gone))
	}
}

func sideEpisodes(records []Record) (list []*Episode) {
	commands, maintained := map[string]*Command{}, map[string]bool{}
	lastBackup := map[string]Record{} // Both nodes record a backup.
	for _, r := range records {
		add := func(kind Kind, cause string) *Episode {
			list = append(list, &Episode{At: r.At, Kind: kind, Cause: cause})
			return list[len(list)-1]
		}
		running := cmp.Or(commands[r.Node], &Command{})
		if rest, begins := strings.CutPrefix(r.Text, commandBy); begins {
			account, line, _ := strings.Cut(rest, ": ")
			commands[r.Node] = &Command{Account: account, Node: r.Node, Line: line, Result: "unknown", end: r.At.Add(together)}
			add(OfCommand, fmt.Sprintf(`%s ran "%s" on %s`, account, line, r.Node)).Command = commands[r.Node]
		} else if name, changed := strings.CutPrefix(r.Text, CommandChanged); changed {
			running.end = r.At.Add(together)
			if !slices.Contains(running.Changed, name) {
				running.Changed = append(running.Changed, name)
			}
		} else if r.Text == CommandEnded {
			running.Result, running.end = "done", r.At
		} else if r.Text == CommandFailed {
			running.Result, running.end = "failed", r.At
		} else if m := maintenanceOn.FindStringSubmatch(r.Text); m != nil && !maintained[m[2]] {
			maintained[m[2]] = true
			add(OfMaintenance, m[1])
		} else if m := maintenanceOff.FindStringSubmatch(r.Text); m != nil {
			if on, known := maintained[m[1]]; on || !known {
				add(OfMaintenance, m[0])
			}
			maintained[m[1]] = false
		} else if m := backedUp.FindStringSubmatch(r.Text); m != nil {
			title := BackupOnPeer(m[1], cmp.Or(m[2], r.Node))
			last := lastBackup[title]
			switch lastBackup[title] = r; {
			case m[3] != "":
				e := add(OfBackup, "the backup of group "+m[1]+" has failed on "+r.Node)
				e.Group, e.Notes = m[1], []string{m[3]}
			case last.Node == r.Node || r.At.Sub(last.At) > together:
				add(OfBackup, title).Group = m[1]
			default:
				delete(lastBackup, title)
			}
		}
	}
	return list
}
